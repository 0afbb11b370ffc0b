// Every root field by every caller, over HTTP and over a WebSocket.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readAuditHead } from '../../support/audit-log.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createObjectsWithEvents } from '../../support/objects.ts';
import { createPerform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';
import { type Call, type CallResult, overHttp, overWebSocket } from './call.ts';
import { callers, matrix } from './matrix.ts';

const kinds = ['Query', 'Mutation', 'Subscription'] as const;
const entries = kinds.flatMap((kind) =>
  Object.entries(matrix[kind]).map(([field, entry]) => ({ kind, field, ...entry })),
);
type Row = (typeof entries)[number];
const documentOf = ({ kind, selection }: Row): string =>
  kind === 'Subscription'
    ? `subscription($after: String) { ${selection} }`
    : `${kind.toLowerCase()} { ${selection} }`;

describe(`permissions (${enginesLabel})`, () => {
  let system: System;
  let after: string;
  /** The last record of what is made here: what follows is of the callers. */
  let begun: number;
  const keys = new Map<string, string>();

  beforeAll(async () => {
    system = await startSystem({
      engines,
      hosts: 1,
      syncClocks: false,
      env: { SKEP_WRONG_KEYS_PER_MINUTE: '1000000' },
    });
    ({ eventCursor: after } = await system.graphql('{ eventCursor }'));
    // So that each subscription has an event after the cursor.
    const cluster = await system.formSwarm();
    const perform = createPerform(system.server.url, system.server.adminKey);
    for (const { caller, key } of callers) {
      const { scoped, ...rest } = key;
      const created = await perform('createApiKey', {
        name: caller,
        ...rest,
        ...(scoped ? { clusters: scoped === 'ONE' ? [cluster] : [] } : {}),
      });
      keys.set(caller, created.payload.key);
    }
    await createObjectsWithEvents(system, cluster, after);
    const declared = await perform('applyFleet', {
      document: `{skepFleet: 1, cluster: ${cluster}, nodes: [{match: {name: '*'}, role: manager}]}`,
    });
    expect(declared).toMatchObject({ state: 'SUCCEEDED' });
    begun = await readAuditHead(system.graphql);
  });
  afterAll(() => system?.stop());

  const variablesOf = ({ kind }: Row) => (kind === 'Subscription' ? { after } : {});
  const request = (call: Call, caller: string, row: Row): Promise<CallResult> =>
    call(system.server, keys.get(caller) ?? '', documentOf(row), variablesOf(row));

  describe.each([
    { way: 'HTTP', call: overHttp },
    { way: 'a WebSocket', call: overWebSocket },
  ])('over $way', ({ call }) => {
    it.each(callers)(
      '$caller may request what the table allows, and nothing else',
      async ({ caller, effectivePermissions }) => {
        for (const row of entries) {
          const may = row.permission === null || effectivePermissions.includes(row.permission);
          const { code, data } = await request(call, caller, row);
          expect({ field: row.field, code }).toEqual({ field: row.field, code: may ? null : 'FORBIDDEN' });
          if (may) expect(data, row.field).toHaveProperty(row.field);
          else expect(data?.[row.field] ?? null, row.field).toBeNull();
        }
      },
    );
  });

  it('each refused field is recorded as DENIED with its caller, and nothing else is', async () => {
    const expected = callers.flatMap(({ caller, effectivePermissions }) =>
      entries
        .filter(({ permission }) => permission && !effectivePermissions.includes(permission))
        .map(({ field }) => `${caller}: ${field}`),
    );
    const denied = await until(async () => {
      const records = await readAuditRecords(system.graphql, { phase: ['DENIED'] });
      return records.length >= 2 * expected.length ? records : null;
    }, 'all that was refused is on record');
    const summaries = denied.map(({ actor, action }) => `${actor.name}: ${action}`);
    // Once over each way.
    expect(summaries.sort()).toEqual([...expected, ...expected].sort());
    for (const record of denied)
      expect(record).toMatchObject({
        actor: { kind: 'API_KEY' },
        outcome: null,
        operationId: null,
        failure: { code: 'FORBIDDEN' },
        requestId: expect.any(String),
        sourceAddress: expect.stringContaining('127.0.0.1'),
      });
    const recorded = await readAuditRecords(system.graphql, { phase: ['INTENT'] });
    const fields = recorded.filter(({ seq }) => seq > begun).map(({ action }) => action);
    expect(
      fields.filter((action) => !['createEnrolment', 'initCluster', 'createApiKey'].includes(action)),
    ).toEqual([]);
  });

  it('every request without a valid key is refused, over HTTP with status 401', async () => {
    const wrong = system.server.adminKey.replace(/.$/, (last) => (last === 'A' ? 'B' : 'A'));
    const perform = createPerform(system.server.url, system.server.adminKey);
    const ended = { role: 'ADMIN', permissions: ['secret:reveal', 'cluster:force'] };
    const expired = await system.withFrozenClock(() =>
      perform('createApiKey', {
        ...ended,
        name: 'expired',
        expiresAt: new Date(Date.now() + 500).toISOString(),
      }),
    );
    const revoked = await perform('createApiKey', { ...ended, name: 'revoked' });
    await perform('revokeApiKey', { id: revoked.payload.apiKey.id });
    await until(
      async () =>
        (await overHttp(system.server, expired.payload.key, '{ viewer { id } }')).code === 'UNAUTHENTICATED',
      'it has expired',
    );
    const invalid = [null, 'x', wrong, expired.payload.key, revoked.payload.key];
    for (const key of invalid)
      for (const row of entries) {
        const http = await overHttp(system.server, key, documentOf(row), variablesOf(row));
        expect({ field: row.field, ...http }).toEqual({
          field: row.field,
          code: 'UNAUTHENTICATED',
          data: null,
        });
      }
    for (const key of invalid)
      expect(await overWebSocket(system.server, key, '{ viewer { id } }')).toEqual({
        code: '4403',
        data: null,
      });
    const response = await fetch(system.server.url, {
      method: 'POST',
      headers: { 'content-type': 'application/json', accept: 'application/json' },
      body: JSON.stringify({ query: '{ viewer { id } }' }),
    });
    expect(response.status).toBe(401);
  });

  it('the viewer can query its own identity', async () => {
    for (const { caller, effectivePermissions, key } of callers) {
      const { viewer } = await system.as(keys.get(caller) ?? '')(
        '{ viewer { name role permissions clusters } }',
      );
      expect(viewer).toMatchObject({ name: caller, role: key.role });
      expect([...viewer.permissions].sort()).toEqual([...effectivePermissions].sort());
      expect(viewer.clusters).toEqual(
        key.scoped === 'ONE' ? [expect.any(String)] : key.scoped === 'NONE' ? [] : null,
      );
    }
  });
});
