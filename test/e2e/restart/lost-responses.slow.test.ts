// An engine accepts a call but its response is lost, or the agent dies before receiving it. The reported
// outcome is the observed one.

import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FaultRule } from '../../../lab/simulated/faults.ts';
import { findCommandsStartedTwice, listJournaledCommands } from '../../support/agent-journal.ts';
import { at } from '../../support/at.ts';
import { findAuditFaults, readExternalChanges } from '../../support/audit-log.ts';
import { lockSqlite, postgresLacks } from '../../support/database.ts';
import { listNodes } from '../../support/docker.ts';
import { readOperation, startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

describe('lost responses, on SIMULATED engines (which drop them on request)', () => {
  let system: System;
  let cluster: string;
  let id: string;
  let manager: string;

  beforeAll(async () => {
    system = await startSystem({
      processes: 'all',
      engines: { kind: 'simulated', version: '20.10', speed: 4 },
      hosts: 2,
    });
    cluster = await system.formSwarm();
    const nodes = await listNodes(at(system.members, 0).host);
    const idOf = (role: string): string => nodes.find(({ Spec }) => Spec.Role === role)?.ID ?? '';
    id = idOf('worker');
    manager = idOf('manager');
  });
  afterAll(() => system?.stop());

  const engine = () => at(system.machines.world?.engines() ?? [], 0);
  const fault = (rule: Omit<FaultRule, 'match'>): void =>
    engine().fault({ match: 'POST /nodes/*/update', times: 1, ...rule });
  const labelOf = async (node = id): Promise<string | undefined> =>
    (await listNodes(at(system.members, 0).host)).find(({ ID }) => ID === node)?.Spec.Labels?.l;
  const label = async (value: string, node = id): Promise<string> =>
    (
      await startOperation(system.graphql, 'updateNodeLabels', {
        cluster,
        nodes: [node],
        set: [{ key: 'l', value }],
      })
    ).id;
  /** Lists the commands that agents received for this value, with their recorded state. */
  const ofLabel = (value: string) =>
    listJournaledCommands(system.members).filter(({ args }) => args?.setLabels?.[0]?.value === value);

  it('reports SUCCEEDED when the change is observed although its response was lost', async () => {
    fault({ kind: 'die', when: 'after' });
    expect(await waitForOperation(system.graphql, await label('taken'))).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(await labelOf()).toBe('taken');
  });

  it('resolves by observation what an agent did before it was killed', async () => {
    const { agent } = at(system.members, 0);
    const known = (await system.graphql('{ hosts { edges { node { id name } } } }')).hosts;
    fault({ kind: 'hang', when: 'after' });
    const operation = await label('unheard');
    await until(async () => (await labelOf()) === 'unheard', 'the engine has taken the change');
    expect(await readOperation(system.graphql, operation)).toMatchObject({ endedAt: null });
    await agent.kill9();
    await agent.start();
    expect(await waitForOperation(system.graphql, operation)).toMatchObject({ state: 'SUCCEEDED' });
    expect(ofLabel('unheard')).toMatchObject([{ outcome: 'UNKNOWN' }]);
    await waitForAgents(system.graphql);
    expect((await system.graphql('{ hosts { edges { node { id name } } } }')).hosts).toEqual(known);
  });

  it('neither reports SUCCEEDED nor retries when the call had no effect and its outcome is unknown', async () => {
    const { agent } = at(system.members, 0);
    // On two nodes, so that both can be waited for at once.
    fault({ kind: 'die', when: 'before' });
    const lost = await label('lost', manager);
    await until(() => ofLabel('lost')[0]?.outcome === 'UNKNOWN', 'the agent has no answer');
    fault({ kind: 'hang', when: 'before' });
    const killed = await label('never taken');
    await until(
      () => ofLabel('never taken')[0]?.outcome === 'NONE' && engine().faultsLeft() === 0,
      'the agent has begun, and the engine has heard it',
    );
    await agent.kill9();
    await agent.start();
    for (const operation of [lost, killed])
      expect(await waitForOperation(system.graphql, operation)).toMatchObject({
        state: 'UNRESOLVED',
        failure: { code: 'OUTCOME_UNKNOWN' },
      });
    expect([await labelOf(), await labelOf(manager)]).toEqual(['unheard', undefined]);
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
  });

  it('delivers the result of a command after a server restart', async () => {
    fault({ kind: 'hold', when: 'after' });
    const operation = await label('slow');
    await until(async () => (await labelOf()) === 'slow', 'the engine has taken the change');
    await system.server.kill9();
    engine().clearFaults();
    await system.server.start();
    expect(await waitForOperation(system.graphql, operation)).toMatchObject({ state: 'SUCCEEDED' });
    expect(ofLabel('slow')).toMatchObject([{ outcome: 'DONE', result: { changed: true } }]);
  });

  it.skipIf(postgresLacks('a file that another program can lock'))(
    'keeps observing after another program held the database lock',
    async () => {
      fault({ kind: 'hold', when: 'before' });
      const operation = await label('observed');
      await until(() => ofLabel('observed')[0]?.outcome === 'NONE', 'the agent has begun');
      // Lock before the engine applies the change, so that the server cannot store its observation.
      const db = await lockSqlite(system.dir);
      try {
        engine().clearFaults();
        await until(() => ofLabel('observed')[0]?.outcome === 'DONE', 'the agent has its answer');
        // A write waits two seconds for the lock, and a few stand before the one that keeps what the agent saw.
        await delay(9_000);
        db.exec('ROLLBACK');
        expect(await waitForOperation(system.graphql, operation)).toMatchObject({ state: 'SUCCEEDED' });
      } finally {
        db.close();
      }
    },
  );

  it('leaves a consistent audit log', async () => {
    expect(await readExternalChanges(system.graphql)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
