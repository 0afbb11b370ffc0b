// A stress test on five managers whose engines are killed, frozen, disconnected and restored while three
// clients demote, promote, remove and rejoin them. Skep must never break the majority, as measured by the
// simulation itself.
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCommandsStartedTwice } from '../../../support/agent-journal.ts';
import { findAuditFaults, readExternalChanges } from '../../../support/audit-log.ts';
import { runConcurrently } from '../../../support/labels.ts';
import { startOperation, waitForOperation } from '../../../support/operations.ts';
import { createRandom } from '../../../support/random.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const random = createRandom();
console.log(`SKEP_TEST_SEED=${random.seed}`);

/** Beyond what roles-concurrent.long.test.ts explains: engines die here, so what is asked of them may not be seen in time. */
const explained =
  /^(BUSY|LAST_MANAGER|WOULD_LOSE_QUORUM|NO_FAULT_TOLERANCE|UNREACHABLE_MANAGER|LAST_ACTIVE_NODE|NODE_NOT_READY|NODE_NOT_FOUND|NOT_FOUND|NO_LEADER|HOST_OFFLINE|ENGINE_UNREACHABLE|ENGINE_TIMEOUT|ENGINE_ERROR|NOT_OBSERVED|OUTCOME_UNKNOWN|CLUSTER_UNREACHABLE|NO_OTHER_AGENT|NOT_IN_RAFT_YET|NODE_IS_MANAGER|NODE_NOT_DOWN|MANAGER_UNREACHABLE|IN_OTHER_SWARM|ALREADY_IN_SWARM|LEAVE_NEEDS_DEMOTION|NOT_IN_SWARM|EXPIRED|INTERRUPTED|DEMOTION_PUT_OFF)$/;

describe('a storm on five managers, on SIMULATED engines', () => {
  let system: System;
  let cluster: string;
  const tally = new Map<string, number>();

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 8 }, hosts: 5 });
    cluster = await system.formSwarm({ managers: 5 });
  });
  afterAll(() => system?.stop());

  /** As it really is, whatever any engine says of it. */
  const truth = () => {
    const found = system.machines.world?.clusters().find(({ id }) => id === cluster);
    const members = (found?.nodes ?? []).filter(({ isRaftMember }) => isRaftMember);
    const reachable = members.filter(({ isReachable }) => isReachable).length;
    return {
      members: members.length,
      reachable,
      tolerates: reachable - (Math.floor(members.length / 2) + 1),
    };
  };

  const change = async (mutation: string, input: Record<string, unknown>): Promise<void> => {
    const { id } = await startOperation(system.graphql, mutation, {
      reason: 'chance',
      waitSeconds: 60,
      ...input,
    });
    const { state, failure, targets, steps } = await waitForOperation(system.graphql, id, 300_000);
    const code: string =
      state === 'SUCCEEDED'
        ? state
        : (targets.find((one: any) => one.failure)?.failure.code ?? failure?.code ?? 'NONE');
    tally.set(`${mutation} ${code}`, (tally.get(`${mutation} ${code}`) ?? 0) + 1);
    if (state !== 'SUCCEEDED' && !explained.test(code))
      throw new Error(`not explained: ${mutation} ${JSON.stringify({ state, failure, targets, steps })}`);
  };

  const performRandomChange = async (): Promise<void> => {
    const { hosts } = await system.graphql(
      '{ hosts(first: 10) { edges { node { id swarm { localState nodeId } } } } }',
    );
    const all: { id: string; swarm: { localState: string; nodeId: string | null } | null }[] =
      hosts.edges.map(({ node }: any) => node);
    const free = all.filter(({ swarm }) => swarm?.localState === 'INACTIVE');
    const one = random.pick(all);
    const kind = random.pick(['demote', 'demote', 'demote two', 'promote', 'promote', 'leave', 'join']);
    if (kind === 'join' || free.length > 1) {
      const [host] = free;
      if (host) await change('joinHosts', { cluster, hosts: [{ host: host.id }], role: 'MANAGER' });
      return;
    }
    if (kind === 'leave') return change('leaveSwarm', { hosts: [one.id] });
    const nodes = (kind === 'demote two' ? [one, random.pick(all)] : [one]).flatMap(({ swarm }) =>
      swarm?.nodeId ? [swarm.nodeId] : [],
    );
    if (nodes.length === 0) return;
    await change(kind === 'promote' ? 'promoteNodes' : 'demoteNodes', { cluster, nodes });
  };

  it('never breaks the majority', { timeout: 400_000 }, async () => {
    let acting = true;
    let looks = 0;
    let lowest = Number.POSITIVE_INFINITY;
    const watch = async (): Promise<void> => {
      while (acting) {
        const { members, tolerates } = truth();
        lowest = Math.min(lowest, tolerates);
        looks += 1;
        expect(members).toBeGreaterThan(0);
        expect(tolerates).toBeGreaterThanOrEqual(0);
        // How often is looked, not a wait for something.
        await delay(20);
      }
    };
    /** Breaks an engine only where the majority bears two such losses, for a demotion may be on its way. */
    const breakThem = async (): Promise<void> => {
      const broken = new Map<Member, () => Promise<void>>();
      /** What is broken counts at once; the world takes seconds to see it. */
      const bears = (): number => {
        const { members, reachable } = truth();
        return members - Math.max(members - reachable, broken.size) - (Math.floor(members / 2) + 1);
      };
      while (acting) {
        await delay(400 + random.below(600));
        const member = random.pick(system.members);
        const mend = broken.get(member) ?? [...broken.values()][0];
        if (mend && (bears() < 1 || random.below(2) === 0)) {
          const mended = [...broken].find(([, how]) => how === mend)?.[0];
          if (mended) broken.delete(mended);
          await mend();
        } else if (!broken.has(member) && bears() >= 2) {
          const { host } = member;
          const [harm, heal] = random.pick([
            [host.kill9, host.start],
            [host.pause, host.resume],
            [host.cut, host.heal],
          ] as const);
          broken.set(member, () => heal.call(host));
          await harm.call(host);
        }
      }
      for (const mend of broken.values()) await mend();
    };
    const others = [watch(), breakThem()];
    await runConcurrently(3, 45, performRandomChange).finally(() => {
      acting = false;
    });
    await Promise.all(others);
    console.log(Object.fromEntries([...tally].sort()), { looks, lowest });
    expect(tally.get('demoteNodes SUCCEEDED') ?? 0).toBeGreaterThan(0);
    await until(
      () => truth().tolerates >= 0 && truth().reachable === truth().members,
      'all are back',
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
