// No secret is stored or returned again: not in the database, the logs, the agents' journals, the audit log,
// events or errors.

import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postGraphQL } from '../../../lab/client.ts';
import { encodeRegistryAuth } from '../../../stack-file/registry.ts';
import { ensureRowsFile } from '../../support/database.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { writeEventsFile } from '../../support/event-rows.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { subscribeSse } from '../../support/sse.ts';
import { type System, startSystem } from '../../support/system.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';

/** Whatever looks like a secret of ours or Docker's, found or not in `secrets`. */
const shapes = [
  /whsec_[\w+/=]{20,}/,
  /SWMTKN-1-[a-z0-9]{50}-[a-z0-9]{25}/,
  /SWMKEY-1-[\w+/]{20,}/,
  /skep_key_[a-z0-9]{8}_[\w-]{43}/,
  /skep_enr_[0-9a-f]{12}\.[\w-]{43}/,
  /skep_ticket_[\w-]{43}/,
  /skep_session_[\w-]{43}/,
];
/** Tokens that somebody wrote where they do not belong. */
const pasted = `SWMTKN-1-${'a'.repeat(50)}-${'b'.repeat(25)}`;

const filesIn = (dir: string): string[] =>
  readdirSync(dir, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

describe(`secrets (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cursor: string;
  const secrets: Record<string, string> = {};
  const responses: unknown[] = [];

  const found = (text: string): string[] => [
    ...Object.entries(secrets)
      .filter(([, secret]) => text.includes(secret))
      .map(([name]) => name),
    ...shapes.filter((shape) => shape.test(text)).map(String),
  ];

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    perform = createPerform(system.server.url, system.server.adminKey);
    ({ eventCursor: cursor } = await system.graphql('{ eventCursor }'));
    secrets['the admin key'] = system.server.adminKey;
  });
  afterAll(() => system?.stop());

  it('each is returned once, by its own mutation, and is correct', async () => {
    const [first, ...others] = system.members;
    if (!first) throw new Error('a host is needed');
    const api = createEngineApi(first.host);
    const initialized = await perform('initCluster', { host: first.hostId, name: 'locked', autolock: true });
    const cluster = initialized.clusterId.id;
    await perform('joinHosts', {
      cluster,
      hosts: others.slice(0, 1).map(({ hostId }) => ({ host: hostId })),
    });
    await perform('joinHosts', {
      cluster,
      hosts: others.slice(1).map(({ hostId }) => ({ host: hostId })),
      role: 'MANAGER',
    });
    const unlock = await perform('revealUnlockKey', { cluster, reason: 'to look at' });
    secrets['the unlock key'] = unlock.payload.unlockKey;
    expect(unlock.payload.unlockKey).toBe((await api.get('/swarm/unlockkey')).UnlockKey);
    for (const role of ['WORKER', 'MANAGER']) {
      const revealToken = async () => {
        const { payload } = await perform('revealJoinToken', { cluster, role, reason: 'to look at' });
        secrets[`a ${role} token ${payload.token.slice(-4)}`] = payload.token;
        return payload.token;
      };
      const old = await revealToken();
      await perform('rotateJoinToken', { cluster, role });
      expect(await revealToken()).not.toBe(old);
    }
    const { JoinTokens } = await api.get('/swarm');
    expect(Object.values(secrets)).toEqual(expect.arrayContaining(Object.values(JoinTokens)));
    const key = await perform('createApiKey', { name: 'another', role: 'ADMIN' });
    secrets['another key'] = key.payload.key;
    const link = await perform('createSignInLink', { reason: 'for a browser' });
    secrets['a ticket'] = link.payload.ticket;
    const enrolment = await perform('createEnrolment', { name: 'never used' });
    secrets['an enrolment'] = enrolment.payload.secret;
    secrets['the address of a webhook'] = 'address-of-a-webhook-that-nobody-may-see';
    const webhook = await perform('createWebhook', {
      name: 'pager',
      url: `http://127.0.0.1:9/${secrets['the address of a webhook']}`,
      alarms: ['NODE_DOWN', 'OPERATION_FAILED'],
    });
    secrets['a secret of a webhook'] = webhook.payload.secret;
    const { id } = webhook.payload.webhook;
    secrets['another secret of it'] = (await perform('rotateWebhookSecret', { id })).payload.secret;
    await perform('updateWebhook', { id, url: `http://127.0.0.1:9/${secrets['the address of a webhook']}2` });
    expect(await perform('testWebhook', { id })).toMatchObject({ failure: { code: 'DELIVERY_FAILED' } });
    secrets['a password for a registry'] = 'password-for-a-registry-that-nobody-may-see';
    const login = {
      registry: 'registry.test',
      username: 'ci',
      password: secrets['a password for a registry'],
    };
    await perform('saveRegistryCredentials', { cluster, ...login });
    secrets['the same as engines get it'] = encodeRegistryAuth('registry.test', {
      username: 'ci',
      password: login.password,
    });
    await perform('createService', {
      cluster,
      name: 'private',
      image: 'registry.test/app:1',
      waitSeconds: 1,
    });
    // A command line is read by others and kept by the shell.
    expect(enrolment.payload.command).not.toContain(enrolment.payload.secret);
    expect(Object.values(secrets).every((secret) => secret.length > 30)).toBe(true);
    await perform('updateNodeLabels', { nodes: [first.host.hostname], set: [{ key: 'k', value: 'v' }] });
    await perform('leaveSwarm', { hosts: [first.hostId], dryRun: true });
  });

  it('one that a user put into the wrong field is redacted', async () => {
    const done = await perform('renameCluster', { cluster: pasted, name: 'x', reason: `it was ${pasted}` });
    responses.push(done, await perform.error('createApiKey', { name: pasted, role: pasted }));
    for (const query of [
      `{ ${pasted} }`,
      `{ cluster(id: "${pasted}") { ${pasted.replaceAll('-', '_')} } }`,
      `{ "${pasted}`,
    ])
      responses.push((await postGraphQL(system.server.url, system.server.adminKey, query)).body);
    responses.push(
      (await postGraphQL(system.server.url, `${system.server.adminKey}x`, '{ viewer { id } }')).body,
    );
    await fetch(`${system.server.url}?query=${encodeURIComponent(`{ cluster(id: "${pasted}") { id } }`)}`, {
      headers: { authorization: `Bearer ${system.server.adminKey}` },
    });
    expect(found(JSON.stringify(responses))).toEqual([]);
    const [intent] = await readAuditRecords(system.graphql, { operation: done.id });
    expect(intent?.reason).toMatch(/^it was SWMTKN-1-\[redacted\]$/);
  });

  it('the API never returns one again: not in the audit log, operations, hosts, clusters or events', async () => {
    const history = await readAuditRecords(system.graphql);
    const response = await system.graphql(
      `{ operations(first: 100) { edges { node { id action reason failure { message hint } steps { name detail } targets { id name failure { message } } warnings { message } auditRecords { input reason } } } }
         hosts { edges { node { id name engineFailure swarm { error } engine { labels } } } }
         clusters { id name spec joinTokens { role fingerprint rotatedAt revealedAt } watcher { trouble } }
         apiKeys { id name } enrolments { id hostName } }`,
    );
    const streams = ['nodeChanged', 'hostChanged', 'clusterChanged', 'operationChanged', 'auditRecorded'].map(
      (field) =>
        subscribeSse(
          system.server.url,
          system.server.adminKey,
          `subscription($after: String) { ${field}(after: $after) { ${
            field === 'auditRecorded'
              ? 'record { seq input reason changes { path old new } failure { message } }'
              : field === 'operationChanged'
                ? 'operation { reason failure { message } targets { name } } changes { path old new }'
                : 'changes { path old new }'
          } } }`,
          { after: cursor },
        ),
    );
    await until(() => streams.every(({ received }) => received.length > 0), 'every stream tells');
    await streams[4]?.next(({ record }) => record.seq === history.at(-1)?.seq, 'the last record');
    expect(found(JSON.stringify([history, response, streams.map(({ received }) => received)]))).toEqual([]);
    for (const stream of streams) stream.stop();
    expect(response.clusters[0].joinTokens).toMatchObject([
      { fingerprint: expect.any(String), rotatedAt: expect.any(String), revealedAt: expect.any(String) },
      { fingerprint: expect.any(String), rotatedAt: expect.any(String), revealedAt: expect.any(String) },
    ]);
  });

  it('no file of the server or an agent contains one, except for the line of the first start', async () => {
    const rows = await ensureRowsFile(system.dir);
    await writeEventsFile(system.dir);
    const files = filesIn(system.dir);
    const names = files.map((file) => relative(system.dir, file));
    expect(names).toEqual(expect.arrayContaining(['server.log', `data/${rows}`]));
    expect(names.filter((name) => name.startsWith('agent-')).length).toBeGreaterThan(3);
    const texts = files.map((file) => ({
      name: relative(system.dir, file),
      text: readFileSync(file, 'latin1').replace(
        `scripts, is shown only now:\n\n  ${system.server.adminKey}\n`,
        '',
      ),
    }));
    // What is not secret is found: the files are the right ones.
    expect(texts.some(({ name, text }) => name.startsWith('data/') && text.includes('to look at'))).toBe(
      true,
    );
    expect(texts.some(({ name, text }) => name.startsWith('agent-') && text.includes('JoinSwarm'))).toBe(
      true,
    );
    const leaks = texts
      .map(({ name, text }) => ({ name, secrets: found(text) }))
      .filter(({ secrets: leaked }) => leaked.length > 0);
    expect(leaks).toEqual([]);
  });
});
