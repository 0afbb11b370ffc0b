// `skep enrolment` lists and revokes install commands, and agents print why they are refused.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startAgent } from '../../lab/processes.ts';
import { at } from '../support/at.ts';
import { queryDatabase } from '../support/database.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { createAgentKey, enrolFakeAgent } from '../support/fake-agent.ts';
import { createPerform } from '../support/perform.ts';
import { extractReleaseProgram, releases } from '../support/releases.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

let system: System;
let skep: CliRunner;
let cluster: string;

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5' }, hosts: 1 });
  skep = createAdminCli(system);
  cluster = await system.formSwarm();
});
afterAll(() => system?.stop());

const getId = (line: string): string => /skep_enr_(\w+)/.exec(line)?.[1] ?? '';
/** Returns the options that run `skep` with a new key. */
const withNewKey = async (name: string, input: object) => {
  const perform = createPerform(system.server.url, system.server.adminKey);
  return { env: { SKEP_KEY: (await perform('createApiKey', { name, ...input })).payload.key } };
};

it('lists open lines, and the others with --all', async () => {
  const { out: line, err } = await skep('host add pool --hosts 5');
  const id = getId(line);
  expect(line).toMatch(/^\(curl .* sh\n$/);
  expect(err).toContain(`skep enrolment revoke ${id}\n`);
  expect((await skep('enrolment ls')).out).toMatch(
    new RegExp(`^ID +NAME .*\\n${id} +pool +Open +first admin .* 5\\n$`),
  );

  expect(await skep('enrollment revoke pool')).toEqual({ code: 0, out: `${id}\n`, err: '' });
  expect((await skep('enrolment ls -q')).out).toBe('');
  expect(JSON.parse((await skep('enrolment ls --all --format json')).out)).toMatchObject([
    { id, state: 'REVOKED', hosts: [] },
    { state: 'USED', hosts: [{ name: at(system.members, 0).host.hostname }] },
  ]);
  expect(await skep('enrolment revoke pool')).toMatchObject({
    code: 0,
    err: expect.stringContaining('already revoked'),
  });
});

it('revokes the lines in a file, and a secret that is pasted as an argument', async () => {
  const create = async (command: string): Promise<string> => (await skep(`host ${command}`)).out;
  const [first, second, secret] = await Promise.all([create('add'), create('add'), create('enrol')]);
  const input = `#cloud-config\nruncmd:\n  - ${first}  - ${second}  - ${first}`;
  expect(await skep(`enrolment revoke ${secret.trim()} --from-file -`, { input })).toEqual({
    code: 0,
    out: [secret, first, second].map((line) => `${getId(line)}\n`).join(''),
    err: '',
  });
});

it('shows in the audit log which line added a host', async () => {
  const lines = JSON.parse((await skep('enrolment ls --all --format json')).out);
  const { id, hosts } = lines.find(({ state }: any) => state === 'USED');
  expect((await skep('audit --action enrolHost')).out).toContain(`${hosts[0].name},${id}`);
});

it('says what to do if nothing matches', async () => {
  expect(await skep('enrolment revoke')).toMatchObject({ code: 2 });
  expect(await skep("enrolment revoke ''")).toMatchObject({
    code: 2,
    err: expect.stringContaining('install command is empty'),
  });
  expect(await skep('enrolment revoke --from-file -', { input: 'hunter2' })).toMatchObject({
    code: 2,
    err: expect.stringMatching(/Standard input contains no install command/),
  });
  expect((await skep('enrolment revoke nosuch')).err).toContain('skep enrolment ls --all');
});

it.each(['this version', ...releases])('the agent of %s logs that its line is revoked', async (release) => {
  const enrolment = (await skep('host enrol')).out.trim();
  await skep(`enrolment revoke ${getId(enrolment)}`);
  const agent = await startAgent({
    dir: system.dir,
    host: at(system.members, 0).host,
    server: system.server.agentUrl,
    enrolment,
    env: { SKEP_AGENT_STATE: join(system.dir, `refused-${getId(enrolment)}`) },
    ...(releases.includes(release) && { entry: extractReleaseProgram(release, 'agent.cjs', system.dir) }),
  });
  onTestFinished(() => agent.kill9());
  await until(
    () => readFileSync(agent.logPath, 'utf8').includes(`secret is revoked (enrolment ${getId(enrolment)})`),
    'the agent logs the cause',
  );
});

it('tells only the holder of a secret that it is used up or expired', async () => {
  const create = async (): Promise<string> => (await skep('host enrol')).out.trim();
  const [used, expired] = [await create(), await create()];
  await enrolFakeAgent(system.server.agentUrl, createAgentKey(), used, { engineId: null });
  await queryDatabase(
    system.dir,
    'UPDATE "Enrolment" SET "expiresAt" = ? WHERE "id" = ?',
    new Date(0).toISOString(),
    getId(expired),
  );
  const mistyped = expired.replace(/\.(.)/, (_, first) => (first === 'A' ? '.B' : '.A'));
  for (const [index, [enrolment, cause]] of (
    [
      [used, `used up (enrolment ${getId(used)})`],
      [expired, `expired (enrolment ${getId(expired)})`],
      [mistyped, 'unknown, used or expired'],
    ] as const
  ).entries()) {
    const agent = await startAgent({
      dir: system.dir,
      host: at(system.members, 0).host,
      server: system.server.agentUrl,
      enrolment,
      env: { SKEP_AGENT_STATE: join(system.dir, `ended-${index}`) },
    });
    onTestFinished(() => agent.kill9());
    await until(
      () => readFileSync(agent.logPath, 'utf8').includes(`enrolment secret is ${cause}`),
      `the agent logs: ${cause}`,
    );
    await agent.kill9();
  }
});

it('rotates a token or unlock key for a caller that may not read it', async () => {
  const engine = createEngineApi(at(system.members, 0).host);
  const admin = await withNewKey('admin', { role: 'ADMIN' });
  const reader = await withNewKey('reader', {
    role: 'VIEWER',
    permissions: ['secret:rotate', 'secret:reveal'],
  });
  for (const [caller, role, field, permission] of [
    [admin, 'worker', 'Worker', 'secret:reveal'],
    [reader, 'manager', 'Manager', 'node:promote'],
  ] as const) {
    const before = (await engine.get('/swarm')).JoinTokens[field];
    expect(await skep(`swarm join-token --rotate ${role}`, caller)).toEqual({
      code: 0,
      out: `Successfully rotated ${role} join token.\n\n`,
      err: expect.stringMatching(`^The ${role} token was rotated, but .* not shown: .*${permission}\nHint: `),
    });
    expect((await engine.get('/swarm')).JoinTokens[field]).not.toBe(before);
    expect((await skep(`swarm join-token ${role}`, caller)).code).toBe(5);
    expect(await skep(`swarm join-token --rotate -q ${role}`, caller)).toMatchObject({ code: 1, out: '' });
  }
  expect((await skep('swarm join-token --rotate -q worker', reader)).out).toMatch(/^SWMTKN-/);

  await skep('swarm update --autolock');
  expect(await skep('swarm unlock-key --rotate', admin)).toEqual({
    code: 0,
    out: 'Successfully rotated manager unlock key.\n\n',
    err: expect.stringMatching(/unlock key was rotated, but .* not shown: .*secret:reveal/),
  });
  expect((await skep('swarm unlock-key --rotate -q', reader)).out).toMatch(/^SWMKEY-/);
});

it('tells an admin of one cluster which permission is missing', async () => {
  const scoped = await withNewKey('scoped', { role: 'ADMIN', clusters: [cluster] });
  const id = getId((await skep('host add')).out);
  for (const command of ['ls', 'ls --all --format json', `revoke ${id}`])
    expect(await skep(`enrolment ${command}`, scoped)).toEqual({
      code: 5,
      out: '',
      err: expect.stringContaining('host:enrol for all clusters'),
    });
});

it('prints the command that revokes the open line of a host in a swarm', async () => {
  const { hostname } = at(system.members, 0).host;
  const lines = JSON.parse((await skep('enrolment ls --all --format json')).out);
  const { id } = lines.find(({ hosts }: any) => hosts[0]?.name === hostname);
  // The system adds each host with a line of its own, which is used up.
  await queryDatabase(
    system.dir,
    'UPDATE "Enrolment" SET "usedAt" = NULL, "hostsLeft" = 1, "expiresAt" = ? WHERE "id" = ?',
    '2999-01-01T00:00:00.000Z',
    id,
  );
  const { code, out, err } = await skep(`host revoke ${hostname} --dry-run --format json`);
  expect(code).toBe(0);
  expect(err).toMatch(/still open.*\(OPEN_ENROLMENTS\)\n.*\(JOIN_TOKEN_KNOWN\)\n/);
  expect(err).toContain(`skep enrolment revoke ${id}\n`);
  // Callers that are limited to the cluster can read the operation.
  expect(out).not.toContain(id);
});

it('does not find a host outside a swarm for an admin of one cluster', async () => {
  const secret = (await skep('host enrol outsider')).out.trim();
  await enrolFakeAgent(system.server.agentUrl, createAgentKey(), secret, { engineId: null });
  const scoped = await withNewKey('joiner', { role: 'ADMIN', clusters: [cluster] });
  expect((await skep('swarm join --host outsider', scoped)).err).toContain('There is no host outsider');
});
