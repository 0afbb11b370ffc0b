// The audit log records the safety checks that a caller listed, and those that failed and were overridden.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { createSignedInAccount } from '../../support/credentials.ts';
import { cliClient, requestToken } from '../../support/oauth.ts';
import { verifyOffline } from '../../support/offline-verifier.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { createAdminCli } from '../../support/skep.ts';
import { subscribeSse } from '../../support/sse.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

let system: System;
let perform: Perform;
let cluster: string;
let hostnames: string[];
let startCursor: string;

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 3 });
  cluster = await system.formSwarm({ managers: 3 });
  perform = createPerform(system.server.url, system.server.adminKey);
  hostnames = system.members.map(({ host }) => host.hostname);
  startCursor = (await system.graphql('{ eventCursor }')).eventCursor;
});
afterAll(() => system?.stop());

/** Returns the matching records, oldest first. */
const readRecords = async (
  filter: object,
  fields = 'phase input summary overriddenChecks',
): Promise<any[]> => {
  const { auditLog } = await system.graphql(
    `query($filter: AuditFilter) { auditLog(filter: $filter, first: 100) { edges { node { ${fields} } } } }`,
    { filter },
  );
  return auditLog.edges.map(({ node }: any) => node).reverse();
};
const listActions = async (filter: object): Promise<string[]> =>
  (await readRecords(filter, 'action')).map(({ action }) => action);
const download = async (query: string): Promise<string> => {
  const url = system.server.url.replace('/graphql', `/audit/export?${query}`);
  return (await fetch(url, { headers: { authorization: `Bearer ${system.server.adminKey}` } })).text();
};

it('claims no override for a check that passed', async () => {
  const nodes = hostnames.slice(0, 2);
  const input = { nodes, availability: 'PAUSE', override: ['LAST_ACTIVE_NODE'], reason: 'habit' };
  const { id } = await perform('setNodeAvailability', input);
  expect(await readRecords({ operation: id })).toMatchObject([
    { input: { override: ['LAST_ACTIVE_NODE'] } },
    { input: null, summary: `paused ${nodes.join(' and ')}`, overriddenChecks: [] },
  ]);
});

it('claims no override for a request that another check refused', async () => {
  const override = ['NO_FAULT_TOLERANCE'];
  const operation = await perform('decommissionNodes', { nodes: [hostnames[2]], override, reason: 'sold' });
  expect(operation).toMatchObject({
    state: 'REFUSED',
    guards: [{ guard: 'NO_FAULT_TOLERANCE' }, { guard: 'LAST_ACTIVE_NODE' }],
  });
  expect(await readRecords({ operation: operation.id })).toMatchObject([
    { input: { override } },
    { input: null, summary: `tried to decommission ${hostnames[2]} (refused)`, overriddenChecks: [] },
  ]);
});

it('records a listed check with the intent, and only an overridden one with the outcome', async () => {
  const nodes = [at(hostnames, 2)];
  const override = ['NO_FAULT_TOLERANCE', 'LOCAL_DATA'];
  // The record of a token has its client in the input too.
  const cookie = await createSignedInAccount(system.server, 'olga', 'ADMIN');
  const asOlga = createPerform(system.server.url, await requestToken(system.server, cookie, cliClient));
  const { id, state } = await asOlga('demoteNodes', { nodes, override, reason: 'accept' });
  expect(state).toBe('SUCCEEDED');
  expect(await download('format=ndjson')).toContain('NO_FAULT_TOLERANCE');
  expect(await readRecords({ operation: id })).toEqual([
    {
      phase: 'INTENT',
      input: { oauthClient: 'skep-cli', nodes, override },
      summary: `sent a request to demote ${nodes[0]} to worker (asked to override NO_FAULT_TOLERANCE, LOCAL_DATA)`,
      overriddenChecks: [],
    },
    {
      phase: 'OUTCOME',
      input: { oauthClient: 'skep-cli', overriddenChecks: ['NO_FAULT_TOLERANCE'] },
      summary: `demoted ${nodes[0]} to worker (overrode the safety check NO_FAULT_TOLERANCE)`,
      overriddenChecks: ['NO_FAULT_TOLERANCE'],
    },
  ]);
});

it('keeps the listed checks of a large request that is stored in a shortened form', async () => {
  const nodes = Array.from({ length: 400 }, (_, index) => `${'absent'.repeat(10)}-${index}`);
  const { id } = await perform('drainNodes', { nodes, override: ['HOSTS_SKEP'], reason: 'all' });
  const records = await readRecords({ operation: id });
  expect(records[0].input.nodes.length).toBeLessThan(nodes.length);
  expect(records).toMatchObject([
    { input: { override: ['HOSTS_SKEP'] }, summary: expect.stringContaining('asked to override HOSTS_SKEP') },
    { overriddenChecks: [] },
  ]);
});

it('records an override for a large request, and for the step that needed it', async () => {
  const nodes = hostnames.map((name, index) => ({
    match: { name },
    role: index < 2 ? 'manager' : 'worker',
    availability: 'drain',
  }));
  const document = JSON.stringify({ skepFleet: 1, cluster, nodes }) + ' '.repeat(20_000);
  const override = ['LAST_ACTIVE_NODE', 'HOSTS_SKEP', 'CLOCK_DIFFERENCE'];
  const { id, state, failure } = await perform('applyFleet', { document, override, reason: 'closed' });
  expect({ state, failure }).toEqual({ state: 'SUCCEEDED', failure: null });
  expect(await readRecords({ operation: id, phase: ['INTENT'] })).toMatchObject([{ input: { override } }]);
  const fields = 'operationId parentOperationId';
  expect(await readRecords({ overriddenChecks: ['LAST_ACTIVE_NODE'] }, fields)).toMatchObject([
    { parentOperationId: id },
    { operationId: id },
  ]);
});

it('finds overrides with the filter, also in a subscription', async () => {
  const all = ['demoteNodes', 'drainNodes', 'applyFleet'];
  expect(await listActions({ hasOverride: true })).toEqual(all);
  expect(await listActions({ overriddenChecks: ['LAST_ACTIVE_NODE', 'NO_FAULT_TOLERANCE'] })).toEqual(all);
  expect(await listActions({ hasOverride: true, node: hostnames[2], action: 'demoteNodes' })).toHaveLength(1);
  expect(await listActions({ overriddenChecks: ['LOCAL_DATA', 'CLOCK_DIFFERENCE'] })).toEqual([]);
  expect(await readRecords({ hasOverride: false, action: 'demoteNodes' }, 'phase')).toEqual([
    { phase: 'INTENT' },
  ]);
  for (const [filter, expected] of [
    ['hasOverride: true', all],
    ['overriddenChecks: ["LAST_ACTIVE_NODE"]', all.slice(1)],
  ] as const) {
    const stream = subscribeSse(
      system.server.url,
      system.server.adminKey,
      `subscription { auditRecorded(after: "${startCursor}", filter: { ${filter} }) { record { action } } }`,
    );
    const listReceived = () => stream.received.map(({ record }) => record.action);
    await until(() => listReceived().includes('applyFleet'), 'the last override has arrived');
    stream.stop();
    expect(listReceived()).toEqual(expected);
  }
});

it('lists overrides in skep audit', async () => {
  const skep = createAdminCli(system);
  expect((await skep('audit --summary --overridden-check no-fault-tolerance')).out).toMatch(
    /^\S+ {2}olga demoted .* \(overrode the safety check NO_FAULT_TOLERANCE; role .*\): "accept"\n$/,
  );
  const lines = (await skep('audit --records --overridden')).out.trim().split('\n');
  expect(lines).toHaveLength(4);
  expect(lines.slice(0, 2)).toEqual([
    expect.stringMatching(/OUTCOME +REASON +OVERRIDDEN$/),
    expect.stringMatching(/demoteNodes .* accept +NO_FAULT_TOLERANCE$/),
  ]);
});

it('exports overrides in a column of the CSV, and filters both formats', async () => {
  const csv = (await download('format=csv&overriddenChecks=NO_FAULT_TOLERANCE')).trim().split('\n');
  expect(csv).toEqual([
    'seq,at,phase,action,outcome,actorKind,actorId,actorName,clusterId,targetsJson,reason,inputJson,changesJson,failureJson,durationMs,requestId,sourceAddress,operationId,previousHash,hash,overriddenChecks,summary',
    expect.stringMatching(/,OUTCOME,demoteNodes,.*,NO_FAULT_TOLERANCE,"?demoted .*overrode/),
  ]);
  expect(await download('format=ndjson&hasOverride=true')).toContain('{"kind":"end","records":3}');
  expect(await download('overriddenChecks=NO_SUCH')).toContain('BAD_USER_INPUT');
});

it('covers an override with the hash, and can seal its record', async () => {
  const text = await download('format=ndjson');
  const verify = async (content: string): Promise<number> => {
    const file = join(system.dir, 'export.ndjson');
    writeFileSync(file, content);
    return (await verifyOffline([file])).code;
  };
  expect(await verify(text)).toBe(0);
  expect(await verify(text.replace('[\\"NO_FAULT_TOLERANCE\\"]', '[]'))).toBe(1);
  const before = new Date(system.now().getTime() + 1_000).toISOString();
  expect(await perform('sealAudit', { before })).toMatchObject({ state: 'SUCCEEDED' });
  expect(await listActions({ hasOverride: true })).toEqual([]);
  expect((await system.graphql('{ verifyAudit { ok } }')).verifyAudit.ok).toBe(true);
});
