// A revoked enrolment adds no more hosts, and the revocation names those that it added.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { readAudit } from '../../support/audit-log.ts';
import { queryDatabase } from '../../support/database.ts';
import { createAgentKey, enrolFakeAgent } from '../../support/fake-agent.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-'));
const failpoints = join(folder, 'failpoints');
let system: System;
let perform: Perform;
let cluster: string;

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5' },
    hosts: 2,
    processes: 'server',
    env: { SKEP_FAILPOINTS: `file:${failpoints}` },
  });
  perform = createPerform(system.server.url, system.server.adminKey);
  cluster = await system.formSwarm({ managers: 1 });
});
afterAll(async () => {
  await system?.stop();
  rmSync(folder, { recursive: true });
});

const createLine = async (input: object = {}, as = perform): Promise<{ id: string; secret: string }> => {
  const { payload } = await as('createEnrolment', { hosts: 5, minutes: 60, ...input });
  return { id: payload.enrolment.id, secret: payload.secret };
};
const enrol = (secret: string, hostname = 'stranger', key = createAgentKey()) =>
  enrolFakeAgent(system.server.agentUrl, key, secret, { hostname, engineId: null });
const findLine = async (id: string) => {
  const { enrolments } = await system.graphql(
    '{ enrolments { id state revokedAt hostsLeft createdBy { kind name } hosts { name status } } }',
  );
  return enrolments.find((enrolment: { id: string }) => enrolment.id === id);
};
const listOpenIds = async (): Promise<string[]> =>
  (await system.graphql('{ enrolments(onlyOpen: true) { id } }')).enrolments.map(({ id }: any) => id);

/** Starts `work` and holds the server at a failpoint. @returns a function that releases it and awaits the work. */
const pauseAt = async <T>(name: string, work: () => Promise<T>): Promise<() => Promise<T>> => {
  const countHits = (): number => readFileSync(system.server.logPath, 'utf8').split(`"${name}"`).length;
  const before = countHits();
  writeFileSync(failpoints, `${name}=pause`);
  onTestFinished(() => writeFileSync(failpoints, ''));
  const result = work();
  await until(() => countHits() > before, `the server is at ${name}`);
  return () => {
    writeFileSync(failpoints, '');
    return result;
  };
};

it('refuses new hosts, names the earlier ones and records the reason', async () => {
  const { id, secret } = await createLine();
  const key = await enrol(secret, 'first');
  await enrol(secret, 'second');
  const warnings = [
    { code: 'HOSTS_REMAIN', message: expect.stringMatching(/first, second.*skep host revoke/) },
  ];

  expect(await perform('revokeEnrolment', { id, dryRun: true })).toMatchObject({ warnings });
  expect(await findLine(id)).toMatchObject({
    state: 'OPEN',
    hostsLeft: 3,
    createdBy: { kind: 'API_KEY', name: 'first admin' },
  });
  expect(await listOpenIds()).toContain(id);

  expect(await perform('revokeEnrolment', { id, reason: 'leaked' })).toMatchObject({
    state: 'SUCCEEDED',
    warnings,
  });
  await expect(enrol(secret)).rejects.toThrow('NOT_FOUND');
  await expect(enrol(secret, 'first', key)).rejects.toThrow('NOT_FOUND');
  const revoked = await findLine(id);
  expect(revoked).toMatchObject({
    state: 'REVOKED',
    hostsLeft: 0,
    hosts: [{ name: 'first' }, { name: 'second' }],
  });
  expect(await listOpenIds()).not.toContain(id);
  const { auditLog } = await system.graphql(
    '{ auditLog(filter: { action: "revokeEnrolment" }, first: 10) { edges { node { phase outcome reason } } } }',
  );
  expect(auditLog.edges).toHaveLength(2);
  expect(auditLog.edges).toContainEqual({ node: { phase: 'INTENT', outcome: null, reason: 'leaked' } });
  expect(auditLog.edges).toContainEqual({ node: expect.objectContaining({ outcome: 'SUCCEEDED' }) });

  expect(await perform('revokeEnrolment', { id })).toMatchObject({
    state: 'SUCCEEDED',
    warnings: [{ code: 'NOTHING_CHANGED' }, ...warnings],
  });
  expect(await findLine(id)).toEqual(revoked);
});

it('suggests rotating the token for a host that joined a swarm, which stays connected', async () => {
  const { hostname } = at(system.members, 1).host;
  const { targets, warnings } = await perform('revokeEnrolment', { id: hostname });
  expect(warnings).toMatchObject([
    { code: 'HOSTS_REMAIN' },
    {
      code: 'JOIN_TOKEN_KNOWN',
      message: expect.stringMatching(/token: skep swarm join-token --rotate worker$/),
    },
  ]);
  expect((await findLine(targets[0].id)).hosts).toEqual([{ name: hostname, status: 'CONNECTED' }]);
});

it('finds a line by a prefix or by its name, and prefers the open one', async () => {
  const [older, newer] = [await createLine({ name: 'pool' }), await createLine({ name: 'pool' })];
  const revoke = (id: string) => perform('revokeEnrolment', { id });
  expect((await revoke('pool')).failure).toMatchObject({
    code: 'AMBIGUOUS_REFERENCE',
    message: expect.stringContaining(older.id),
  });
  expect((await revoke(newer.id.slice(0, 3))).failure).toMatchObject({
    code: 'NOT_FOUND',
    message: expect.stringContaining('at least 4 characters'),
  });
  expect((await revoke(newer.id.slice(0, 8))).targets).toMatchObject([{ id: newer.id }]);
  expect((await revoke('pool')).targets).toMatchObject([{ id: older.id }]);
});

it('stores and returns no secret that was sent as the id', async () => {
  const { secret } = await createLine();
  const refused = await perform('revokeEnrolment', { id: secret });
  expect(refused.failure.code).toBe('NOT_FOUND');
  const stored = await Promise.all(
    ['Operation', 'AuditRecord', 'AuditName', 'Event'].map((table) =>
      queryDatabase(system.dir, `SELECT * FROM "${table}"`),
    ),
  );
  expect(JSON.stringify([refused, stored]).toLowerCase()).not.toContain(secret.split('.')[1]?.toLowerCase());
});

it('refuses a host that is in the middle of enrolling', async () => {
  const { id, secret } = await createLine();
  const resume = await pauseAt('enrolment.beforeSpend', () => enrol(secret));
  await perform('revokeEnrolment', { id });
  await expect(resume()).rejects.toThrow('NOT_FOUND');
  expect((await findLine(id)).hosts).toEqual([]);
});

it('names a host that enrolled while the revocation ran', async () => {
  const { id, secret } = await createLine();
  const resume = await pauseAt('operation.judged', () => perform('revokeEnrolment', { id }));
  await enrol(secret, 'latecomer');
  expect((await resume()).warnings).toMatchObject([
    { code: 'HOSTS_REMAIN', message: expect.stringContaining('latecomer') },
  ]);
});

it('does not lock out the address of an agent that keeps trying a revoked line', async () => {
  const { id, secret } = await createLine();
  await perform('revokeEnrolment', { id });
  for (let n = 0; n < 25; n += 1) await expect(enrol(secret)).rejects.toThrow('NOT_FOUND');
  await enrol((await createLine()).secret, 'neighbour');
});

it('shows nothing to an admin of one cluster, and refuses alike whether a line exists or not', async () => {
  const { id } = await createLine();
  const { payload } = await perform('createApiKey', { name: 'scoped', role: 'ADMIN', clusters: [cluster] });
  const scoped = createPerform(system.server.url, payload.key);
  expect(await system.as(payload.key)('{ enrolments(onlyOpen: true) { id } }')).toEqual({ enrolments: [] });
  const { failure } = await scoped('revokeEnrolment', { id });
  expect(failure).toMatchObject({
    code: 'FORBIDDEN',
    message: expect.stringContaining('host:enrol for all clusters'),
  });
  expect((await scoped('revokeEnrolment', { id: 'nosuch' })).failure).toEqual(failure);
  expect(await listOpenIds()).toContain(id);
});

it('names the open lines of a key that is revoked, except to an admin of one cluster', async () => {
  const { payload } = await perform('createApiKey', { name: 'terraform', role: 'ADMIN' });
  const terraform = createPerform(system.server.url, payload.key);
  const open = await createLine({ name: 'web' }, terraform);
  await perform('revokeEnrolment', { id: (await createLine({}, terraform)).id });
  const { id } = payload.apiKey;
  await perform('updateApiKey', { id, grants: [{ role: 'VIEWER', clusters: [cluster] }] });

  const local = await perform('createApiKey', { name: 'local', role: 'ADMIN', clusters: [cluster] });
  const asLocal = createPerform(system.server.url, local.payload.key);
  expect((await asLocal('revokeApiKey', { id, dryRun: true })).warnings).toMatchObject([
    { code: 'OPEN_ENROLMENTS', message: expect.not.stringContaining(open.id) },
  ]);
  expect((await perform('revokeApiKey', { id })).warnings).toMatchObject([
    {
      code: 'OPEN_ENROLMENTS',
      message: expect.stringContaining(
        `hosts: ${open.id} (web). To revoke it, run: skep enrolment revoke ${open.id}`,
      ),
    },
  ]);
  expect(await findLine(open.id)).toMatchObject({ state: 'OPEN', createdBy: { name: 'terraform' } });
});

it('warns that a revoked host can return while its line is open', async () => {
  const { id, secret } = await createLine();
  const [first, second] = [await enrol(secret, 'returns'), await enrol(secret, 'stays-out')];
  const warnings = [
    { code: 'OPEN_ENROLMENTS', message: expect.stringMatching(`returns .*: skep enrolment revoke ${id}$`) },
  ];
  expect(await perform('revokeHost', { id: first.host, dryRun: true })).toMatchObject({ warnings });
  const { payload } = await perform('createApiKey', {
    name: 'updater',
    role: 'VIEWER',
    permissions: ['host:update'],
  });
  const updater = createPerform(system.server.url, payload.key);
  expect((await updater('revokeHost', { id: first.host, dryRun: true })).warnings).toMatchObject([
    { code: 'OPEN_ENROLMENTS', message: expect.not.stringContaining(id) },
  ]);
  expect(await perform('revokeHost', { id: first.host })).toMatchObject({ state: 'SUCCEEDED', warnings });
  await perform('revokeEnrolment', { id });
  expect((await perform('revokeHost', { id: second.host })).warnings).toEqual([]);
});

it('warns that a revoked host stays in its swarm and may know the join tokens', async () => {
  for (const [index, rotation] of ['manager && .* worker', 'worker'].entries())
    expect(
      (await perform('revokeHost', { id: at(system.members, index).hostId, dryRun: true })).warnings,
    ).toMatchObject([
      {
        code: 'JOIN_TOKEN_KNOWN',
        message: expect.stringMatching(
          `is still in a swarm.*remove its node.*: skep swarm join-token --rotate ${rotation}$`,
        ),
      },
    ]);
});

it('finishes a revocation after a crash, and finds hosts whose line is not stored', async () => {
  const { id, secret } = await createLine();
  await enrol(secret, 'old-1');
  await enrol(secret, 'old-2');
  const open = await createLine();
  const { host } = await enrol(open.secret, 'old-3');
  const resume = await pauseAt('audit.beforeOutcome', () =>
    perform('revokeEnrolment', { id }).catch(() => null),
  );
  await system.server.kill9();
  await resume();
  // The migration leaves hosts like this if their audit records are in sealed files.
  await queryDatabase(system.dir, 'UPDATE "Host" SET "enrolmentId" = NULL');
  await system.server.start();

  await until(
    async () => (await readAudit(system.graphql, { action: 'revokeEnrolment', target: id })).length === 2,
    'the revocation has its outcome',
  );
  await expect(enrol(secret)).rejects.toThrow('NOT_FOUND');
  expect(await findLine(id)).toMatchObject({
    state: 'REVOKED',
    hosts: [{ name: 'old-1' }, { name: 'old-2' }],
  });
  expect((await perform('revokeHost', { id: host, dryRun: true })).warnings).toMatchObject([
    { message: expect.stringContaining(`skep enrolment revoke ${open.id}`) },
  ]);
});
