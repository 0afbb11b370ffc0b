// Asks the auditor's questions of docs/nodes/audit.md, and runs its script that feeds a log system.
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { readAudit } from '../../support/audit-log.ts';
import { createSignedInAccount, performInSession } from '../../support/credentials.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import {
  createManualShell,
  type ManualShell,
  prepare,
  readBashExamples,
} from '../../support/manual-shell.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { subscribeSse } from '../../support/sse.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

let system: System;
let shell: ManualShell;
let admin: Perform;

const createKey = async (creator: Perform, name: string, role = 'OWNER') => {
  const { payload } = await creator('createApiKey', { name, role });
  return { id: payload.apiKey.id as string, perform: createPerform(system.server.url, payload.key) };
};

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, prefix: 'web-' });
  shell = createManualShell(system);
  admin = createPerform(system.server.url, system.server.adminKey);
  const cluster = await system.formSwarm();
  const cookie = await createSignedInAccount(system.server, 'alice', 'OWNER');
  await performInSession(system.server, cookie, 'drainNodes', { nodes: ['web-3'], reason: 'new disks' });
  const { payload } = await performInSession(system.server, cookie, 'createApiKey', {
    name: 'ci',
    role: 'OWNER',
  });
  const ci = createPerform(system.server.url, payload.key);
  const deploy = await createKey(ci, 'deploy');
  await deploy.perform('promoteNodes', { nodes: ['web-3'], reason: 'second site' });
  await deploy.perform('revealJoinToken', { cluster, role: 'WORKER' });
  await admin('revokeApiKey', { id: deploy.id });
  await admin('setNodeAvailability', {
    nodes: ['web-1', 'web-2'],
    availability: 'PAUSE',
    override: ['LAST_ACTIVE_NODE'],
    reason: 'freeze',
  });
  await admin('rotateJoinToken', { cluster, role: 'MANAGER' });
  await admin('drainNodes', { nodes: ['nosuch'] });
  await (await createKey(admin, 'guest', 'VIEWER')).perform('drainNodes', { nodes: ['web-2'] }).catch(String);
  const api = createEngineApi(at(system.members, 0).host);
  const { Spec, Version } = await api.get('/swarm');
  await api.post(`/swarm/update?version=${Version.Index}&rotateManagerToken=true`, Spec);
  await until(
    async () => (await readAudit(system.graphql, { action: 'swarmChanged' })).length > 0,
    'the change is recorded',
  );
});
afterAll(() => system?.stop());

const page = readFileSync(new URL('../../../docs/nodes/audit.md', import.meta.url), 'utf8');
const commands = [...page.matchAll(/^\| (.+\?) \| `(skep .+?)` \|/gm)].map(
  ([, question = '', command = '']) => [question, command],
);

/** Each pattern stands for one line, after the heading of a table. */
const answers: Record<string, RegExp[]> = {
  'Who drained this node, and why?': [/alice +drained web-3 +new disks/],
  'Who promoted this node?': [/deploy +promoted web-3/],
  'Which node joined with which token?': [
    /created the swarm.*manager$/,
    /joined web-. .* [\da-f]{12}$/,
    /joined web-. .* [\da-f]{12}$/,
  ],
  'Who read a join token?': [/deploy .*INTENT/, /deploy .*worker of .*SECRET_READ/, /deploy .*SUCCEEDED/],
  'Who rotated the manager token?': [/first admin +rotateJoinToken/, /outside Skep +swarmChanged/],
  'What changed outside Skep?': [/swarmChanged/],
  'Who overrode a safety check?': [/first admin .*freeze +LAST_ACTIVE_NODE/],
  'What was refused or denied?': [/first admin +drainNodes +nosuch .*REFUSED/, /guest +drainNodes .*DENIED/],
};

it('has ten commands, and a script for the eleventh question', () => {
  expect(commands.map(([question]) => question)).toEqual(expect.arrayContaining(Object.keys(answers)));
  expect(commands).toHaveLength(10);
});

it.each(commands)('%s', async (question, command) => {
  const output = await prepare(shell, command);
  const lines = output.trim().split('\n').slice(1);
  if (question === 'Is the log complete?') return expect(output).toContain('complete and unchanged');
  if (question !== 'What did one person do?')
    return expect(lines.map((line) => line.trimEnd())).toEqual(
      answers[question]?.map((pattern) => expect.stringMatching(pattern)),
    );
  const actions = new Set(lines.map((line) => line.split(/ +/).slice(2, 4).join(' ')));
  expect([...actions]).toEqual([
    'alice signIn',
    'alice drainNodes',
    'alice createApiKey',
    'ci createApiKey',
    'deploy promoteNodes',
    'deploy revealJoinToken',
  ]);
});

it('follows a key that is created while the subscription is open', async () => {
  const creator = await createKey(admin, 'creator');
  const { url, adminKey } = system.server;
  const filter = '{ actor: "creator", includeCreatedKeys: true, phase: [OUTCOME] }';
  const events = subscribeSse(
    url,
    adminKey,
    `subscription { auditRecorded(filter: ${filter}) { record { actor { name } } } }`,
  );
  await until(events.isOpen, 'the subscription is open');
  const { perform } = await createKey(creator.perform, 'later');
  await admin('createEnrolment', {});
  await perform('createEnrolment', {});
  await until(() => events.received.length >= 2, 'two records have arrived');
  events.stop();
  expect(events.received.map(({ record }) => record.actor.name)).toEqual(['creator', 'later']);
});

it('feeds each record to a log system once, and fails instead of leaving a gap', async () => {
  const [, script] = at(readBashExamples('docs/nodes/audit.md'), 0);
  const feed = (env = `KEY=${system.server.adminKey}`) =>
    shell.paste(`${env}\n${script.replace('https://skep.example.org', new URL(system.server.url).origin)}`);
  const readFed = async (): Promise<{ seq: number; summary: string }[]> =>
    JSON.parse(await prepare(shell, 'jq -s . audit/*'));
  const succeeded = { code: 0, output: '' };

  expect(await feed()).toEqual(succeeded);
  expect(await feed('KEY=wrong')).toMatchObject({
    code: 1,
    output: expect.stringContaining('UNAUTHENTICATED'),
  });
  await admin('renameHost', { id: at(system.members, 1).hostId, name: 'renamed' });
  expect(await Promise.all([feed(), feed()])).toEqual([succeeded, succeeded]);
  const fed = await readFed();
  expect(fed.map(({ seq }) => seq)).toEqual((await readAudit(system.graphql)).map(({ seq }) => seq));
  expect(fed.map(({ summary }) => summary)).toContainEqual(expect.stringMatching(/^renamed /));

  await admin('createEnrolment', {});
  const before = system.now().toISOString();
  expect((await admin('sealAudit', { before, reason: 'archive' })).state).toBe('SUCCEEDED');
  const { code, output } = await feed();
  expect([code, output]).toEqual([1, expect.stringContaining('CURSOR_TOO_OLD')]);
  expect(await readFed()).toEqual(fed);
  const afterSeq = Number(/afterSeq=(\d+)/.exec(output)?.[1]);
  expect(await feed(`rm audit/*\nKEY=${system.server.adminKey} AFTER_SEQ=${afterSeq}`)).toEqual(succeeded);
  expect(at(await readFed(), 0).seq).toBe(afterSeq + 1);
});
