// Promise 1: nothing is done that was not first recorded, durably.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readLog } from '../../lab/processes.ts';
import { at } from '../support/at.ts';
import { findAuditFaults } from '../support/audit-log.ts';
import { blockAuditWrites, queryDatabase } from '../support/database.ts';
import { startOperation, waitForOperation } from '../support/operations.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe('the record comes first, on SIMULATED engines (which log the calls that they receive)', () => {
  let system: System;
  let cluster: string;
  let perform: Perform;

  beforeAll(async () => {
    system = await startSystem({
      processes: 'server',
      engines: { kind: 'simulated', version: '28.5', speed: 4 },
      hosts: 1,
    });
    cluster = await system.formSwarm();
    perform = createPerform(system.server.url, system.server.adminKey);
  });
  afterAll(() => system?.stop());

  const engine = () => at(system.machines.world?.engines() ?? [], 0);
  const written = () =>
    engine()
      .calls()
      .filter(({ method }) => method !== 'GET');
  const label = async (value: string) => ({
    cluster,
    nodes: [(await system.graphql('{ nodes { edges { node { id } } } }')).nodes.edges[0].node.id],
    set: [{ key: 'l', value }],
  });

  it('no record, no action: the engine receives nothing, reads continue, and it recovers by itself', async () => {
    const input = await label('unrecorded');
    const lengthBefore = written().length;
    const recordAgain = await blockAuditWrites(system.dir);
    try {
      expect(await perform.error('updateNodeLabels', input)).toMatchObject({ code: 'AUDIT_UNAVAILABLE' });
      // It would be refused, which is not recorded either.
      const demoted = { cluster, nodes: input.nodes };
      expect(await perform.error('demoteNodes', demoted)).toMatchObject({ code: 'AUDIT_UNAVAILABLE' });
      expect(
        (await system.graphql('{ nodes { edges { node { labels { key } } } } }')).nodes.edges,
      ).toHaveLength(1);
      expect(written()).toHaveLength(lengthBefore);
    } finally {
      await recordAgain();
    }
    expect(await perform('updateNodeLabels', await label('recorded'))).toMatchObject({ state: 'SUCCEEDED' });
    expect(written().length).toBeGreaterThan(lengthBefore);
  });

  it('an intent is on disk before the engine is called, even if the server dies right then', async () => {
    engine().fault({ match: 'POST /nodes/*/update', times: 1, kind: 'hold', when: 'before' });
    const { id } = await startOperation(system.graphql, 'updateNodeLabels', await label('first recorded'));
    await until(() => engine().faultsLeft() === 0, 'the engine has heard it');
    await system.server.kill9();
    engine().clearFaults();
    const records = 'SELECT "phase" FROM "AuditRecord" WHERE "operationId" = ? ORDER BY "seq"';
    expect(await queryDatabase(system.dir, records, id)).toEqual([{ phase: 'INTENT' }]);
    await system.server.start();
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('no intent, no outcome', async () => {
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});

it('no record, no secret: a token is not read while the database rejects records, on a SIMULATED engine', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-failpoints-'));
  const failpoints = join(folder, 'failpoints');
  const system = await startSystem({
    processes: 'server',
    engines: { kind: 'simulated', version: '28.5', speed: 4 },
    hosts: 1,
    env: { SKEP_FAILPOINTS: `file:${failpoints}` },
  });
  try {
    const cluster = await system.formSwarm();
    writeFileSync(failpoints, 'operation.judged=pause');
    const { revealJoinToken } = await system.graphql(
      'mutation($input: RevealJoinTokenInput!) { revealJoinToken(input: $input) { operation { id } } }',
      { input: { cluster, role: 'WORKER', waitSeconds: 0 } },
    );
    const { id } = revealJoinToken.operation;
    const stateOf = async () =>
      (await system.graphql(`{ operation(id: "${id}") { state } }`)).operation.state;
    await until(async () => (await stateOf()) === 'RUNNING', 'it is judged');
    const recordAgain = await blockAuditWrites(system.dir);
    try {
      writeFileSync(failpoints, '');
      const log = join(system.dir, 'server.log');
      await until(() => readLog(log).includes('an outcome could not be recorded'), 'it was tried');
    } finally {
      await recordAgain();
    }
    expect(await waitForOperation(system.graphql, id)).toMatchObject({
      state: 'FAILED',
      failure: { code: 'AUDIT_UNAVAILABLE' },
    });
  } finally {
    await system.stop();
    rmSync(folder, { recursive: true });
  }
});
