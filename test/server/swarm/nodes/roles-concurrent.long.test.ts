// Five concurrent clients demote, promote, drain, leave, remove and rejoin three managers. The quorum is
// never lost, every operation ends, and every refusal or failure is one of those explained here.
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callEngine } from '../../../../lab/engines/engine-http.ts';
import { findCommandsStartedTwice } from '../../../support/agent-journal.ts';
import { findAuditFaults, readExternalChanges } from '../../../support/audit-log.ts';
import type { EngineNode } from '../../../support/docker.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { runConcurrently } from '../../../support/labels.ts';
import { startOperation, waitForOperation } from '../../../support/operations.ts';
import { createRandom } from '../../../support/random.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const random = createRandom();
console.log(`SKEP_TEST_SEED=${random.seed}`);
const jobs = Number(process.env.SKEP_TEST_JOBS ?? 40);

/** What may come of it but success, by mutation, and why that is right with four others at work. */
const explained: Record<string, RegExp> = {
  // The rule: the last one, the majority, the tolerance, a dead manager. BUSY: another held the managers for too long.
  demoteNodes:
    /^(BUSY|LAST_MANAGER|WOULD_LOSE_QUORUM|NO_FAULT_TOLERANCE|UNREACHABLE_MANAGER|NODE_NOT_FOUND|NOT_FOUND)$/,
  // Down since its host left; its way into the raft group is gone (20.10); removed meanwhile.
  promoteNodes: /^(BUSY|NODE_NOT_READY|JOIN_ADDRESS_GONE|NODE_NOT_FOUND|NOT_FOUND)$/,
  setNodeAvailability: /^(BUSY|LAST_ACTIVE_NODE|CONCURRENT_DRAIN|NODE_NOT_FOUND|NOT_FOUND)$/,
  drainNodes: /^(BUSY|LAST_ACTIVE_NODE|CONCURRENT_DRAIN|NODE_NOT_FOUND|NOT_FOUND)$/,
  // NOT_IN_SWARM: another let it leave and a third brought it back while this waited.
  leaveSwarm:
    /^(BUSY|LAST_MANAGER|WOULD_LOSE_QUORUM|NO_FAULT_TOLERANCE|UNREACHABLE_MANAGER|LAST_ACTIVE_NODE|NOT_IN_SWARM)$/,
  // Another client brought the host back and demoted it while this waited, so the join promotes it.
  joinHosts: /^(BUSY|NODE_NOT_READY|JOIN_ADDRESS_GONE)$/,
  removeNodes: /^(BUSY|NODE_IS_MANAGER|NODE_NOT_DOWN|NODE_NOT_FOUND|NOT_FOUND)$/,
};

describe(`five concurrent clients, including leaves and joins, on ${enginesLabel}`, () => {
  let system: System;
  let cluster: string;

  /** How often which mutation ended how: a run in which chance asked for no leave proves little. */
  const tally = new Map<string, number>();
  const change = async (mutation: string, input: Record<string, unknown>): Promise<string> => {
    const { id } = await startOperation(system.graphql, mutation, {
      reason: 'chance',
      waitSeconds: 90,
      ...input,
    });
    const { state, failure, targets, steps } = await waitForOperation(system.graphql, id, 240_000);
    const code: string =
      state === 'SUCCEEDED' ? state : (targets.find((one: any) => one.failure)?.failure.code ?? failure.code);
    tally.set(`${mutation} ${code}`, (tally.get(`${mutation} ${code}`) ?? 0) + 1);
    if (state !== 'SUCCEEDED' && !explained[mutation]?.test(code))
      throw new Error(`not explained: ${mutation} ${JSON.stringify({ state, failure, targets, steps })}`);
    return state;
  };

  /** The cluster as each engine sees it that speaks for it now. */
  const views = async (): Promise<EngineNode[][]> => {
    const responses = await Promise.all(
      system.members.map(({ host }) => callEngine(host.socketPath, { path: '/nodes' }).catch(() => null)),
    );
    return responses.flatMap((response) => (response?.status === 200 ? [JSON.parse(response.text)] : []));
  };

  const nodes = async (): Promise<{ id: string; state: string; host: string | null }[]> => {
    const response = await system.graphql(
      'query($id: ID!) { cluster(id: $id) { nodes(first: 1000) { edges { node { id status { state } host { id } } } } } }',
      { id: cluster },
    );
    return response.cluster.nodes.edges.map(({ node }: any) => ({
      id: node.id,
      state: node.status.state,
      host: node.host?.id ?? null,
    }));
  };

  const localState = async ({ hostId }: Member): Promise<string> =>
    (await system.graphql('query($id: ID!) { host(id: $id) { swarm { localState } } }', { id: hostId })).host
      .swarm.localState;

  const overrides = (): string[] => (random.below(2) === 0 ? ['NO_FAULT_TOLERANCE', 'CONCURRENT_DRAIN'] : []);

  const leave = async (): Promise<void> => {
    await change('leaveSwarm', {
      hosts: [random.pick(system.members).hostId],
      override: ['NO_FAULT_TOLERANCE'],
    });
  };
  /** Whoever has left comes back as a manager, and its old node goes. */
  const bringBack = async (): Promise<void> => {
    for (const member of system.members)
      if ((await localState(member)) === 'INACTIVE')
        await change('joinHosts', { cluster, hosts: [{ host: member.hostId }], role: 'MANAGER' });
    for (const { id, state } of await nodes())
      if (state === 'DOWN') await change('removeNodes', { cluster, nodes: [id] });
  };

  const performRandomChange = async (number: number): Promise<void> => {
    const of = async () => [random.pick(await nodes()).id];
    const kind = number < 2 ? 'leave' : number === 2 ? 'demote' : random.pick(kinds);
    if (kind === 'leave') await leave();
    else if (kind === 'bring back') await bringBack();
    else if (kind === 'demote')
      await change('demoteNodes', { cluster, nodes: await of(), override: overrides() });
    else if (kind === 'demote two') {
      const [one, other] = (await nodes()).map(({ id }) => id);
      await change('demoteNodes', { cluster, nodes: [one, other ?? one], override: overrides() });
    } else if (kind === 'promote') await change('promoteNodes', { cluster, nodes: await of() });
    else if (kind === 'drain')
      await change('drainNodes', { cluster, nodes: await of(), override: overrides(), deadlineSeconds: 60 });
    else
      await change('setNodeAvailability', {
        cluster,
        nodes: await of(),
        availability: kind,
        override: overrides(),
      });
  };
  const kinds = [
    'leave',
    'bring back',
    'bring back',
    'demote',
    'demote two',
    'promote',
    'promote',
    'drain',
    'DRAIN',
    'ACTIVE',
    'ACTIVE',
  ];

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    cluster = await system.formSwarm({ managers: 3 });
    // So that a node that left is Down after 2 seconds, not 15.
    const { id } = await startOperation(system.graphql, 'updateCluster', {
      cluster,
      heartbeatPeriodSeconds: 1,
    });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
  });
  afterAll(() => system?.stop());

  it('never lose the quorum', { timeout: 480_000 }, async () => {
    let acting = true;
    let longestMs = 0;
    const watch = async (): Promise<void> => {
      let since = performance.now();
      while (acting) {
        const observed = await views();
        if (observed.some((all) => all.some(({ ManagerStatus }) => ManagerStatus?.Leader)))
          since = performance.now();
        longestMs = Math.max(longestMs, performance.now() - since);
        for (const all of observed) {
          const managers = all.filter(({ ManagerStatus }) => ManagerStatus);
          const reachable = managers.filter(
            ({ ManagerStatus }) => ManagerStatus?.Reachability === 'reachable',
          );
          expect(managers.filter(({ ManagerStatus }) => ManagerStatus?.Leader).length).toBeLessThanOrEqual(1);
          // No engine dies here: who answers has a majority, unless a leader was found this moment.
          if (managers.some(({ ManagerStatus }) => ManagerStatus?.Leader) && managers.length > 0)
            expect(reachable.length).toBeGreaterThan(0);
        }
        // This is the sampling interval, not a wait for a condition.
        await delay(100);
      }
    };
    const watching = watch();
    await runConcurrently(5, jobs, performRandomChange).finally(() => {
      acting = false;
    });
    await watching;
    console.log(`without a leader for at most ${Math.round(longestMs)} ms`);
    console.log(Object.fromEntries([...tally].sort()));
    for (const mutation of ['demoteNodes', 'leaveSwarm', 'joinHosts', 'removeNodes'])
      expect(tally.get(`${mutation} SUCCEEDED`) ?? 0, mutation).toBeGreaterThan(0);
    // An election takes less; a lost quorum never ends by itself.
    expect(longestMs).toBeLessThan(30_000);
    const view = await until(async () => {
      const observed = await views();
      const leaders = new Set(
        observed.flatMap((all) =>
          all.filter(({ ManagerStatus }) => ManagerStatus?.Leader).map(({ ID }) => ID),
        ),
      );
      return leaders.size === 1 ? observed[0] : null;
    }, 'one leader, whomever is asked');
    expect(view.some(({ Spec }) => Spec.Role === 'manager')).toBe(true);
    // A new leader calls every node unknown until it has come to it (up to some seconds).
    await until(
      async () =>
        (await views())[0]?.some(
          ({ Spec, Status }) => Spec.Availability === 'active' && Status.State === 'ready',
        ),
      'an active node is Ready',
      60_000,
    );
    const { operations } = await system.graphql(
      '{ operations(filter: { open: true }) { edges { node { id } } } }',
    );
    expect(operations.edges).toEqual([]);
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
    expect(await readExternalChanges(system.graphql)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
