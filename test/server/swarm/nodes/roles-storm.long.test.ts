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

/** Engines die in this test, so it allows timeouts and unknown outcomes that roles-concurrent.long.test.ts does not. */
const expectedFailureCodes =
  /^(BUSY|LAST_MANAGER|WOULD_LOSE_QUORUM|NO_FAULT_TOLERANCE|UNREACHABLE_MANAGER|LAST_ACTIVE_NODE|NODE_NOT_READY|NODE_NOT_FOUND|NOT_FOUND|NO_LEADER|HOST_OFFLINE|ENGINE_UNREACHABLE|ENGINE_TIMEOUT|ENGINE_ERROR|NOT_OBSERVED|OUTCOME_UNKNOWN|CLUSTER_UNREACHABLE|NO_OTHER_AGENT|NOT_IN_RAFT_YET|NODE_IS_MANAGER|NODE_NOT_DOWN|MANAGER_UNREACHABLE|IN_OTHER_SWARM|ALREADY_IN_SWARM|LEAVE_NEEDS_DEMOTION|NOT_IN_SWARM|EXPIRED|INTERRUPTED|DEMOTION_PUT_OFF)$/;

describe('a storm on five managers, on SIMULATED engines', () => {
  let system: System;
  let cluster: string;
  const outcomeCounts = new Map<string, number>();

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 8 }, hosts: 5 });
    cluster = await system.formSwarm({ managers: 5 });
  });
  afterAll(() => system?.stop());

  /** Reads the simulation itself, because an engine may report stale state. */
  const readQuorum = () => {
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
        : (targets.find((target: any) => target.failure)?.failure.code ?? failure?.code ?? 'NONE');
    outcomeCounts.set(`${mutation} ${code}`, (outcomeCounts.get(`${mutation} ${code}`) ?? 0) + 1);
    if (state !== 'SUCCEEDED' && !expectedFailureCodes.test(code))
      throw new Error(
        `unexpected failure: ${mutation} ${JSON.stringify({ state, failure, targets, steps })}`,
      );
  };

  const performRandomChange = async (): Promise<void> => {
    const { hosts } = await system.graphql(
      '{ hosts(first: 10) { edges { node { id swarm { localState nodeId } } } } }',
    );
    const all: { id: string; swarm: { localState: string; nodeId: string | null } | null }[] =
      hosts.edges.map(({ node }: any) => node);
    const free = all.filter(({ swarm }) => swarm?.localState === 'INACTIVE');
    const picked = random.pick(all);
    const kind = random.pick(['demote', 'demote', 'demote two', 'promote', 'promote', 'leave', 'join']);
    if (kind === 'join' || free.length > 1) {
      const [host] = free;
      if (host) await change('joinHosts', { cluster, hosts: [{ host: host.id }], role: 'MANAGER' });
      return;
    }
    if (kind === 'leave') return change('leaveSwarm', { hosts: [picked.id] });
    const nodes = (kind === 'demote two' ? [picked, random.pick(all)] : [picked]).flatMap(({ swarm }) =>
      swarm?.nodeId ? [swarm.nodeId] : [],
    );
    if (nodes.length === 0) return;
    await change(kind === 'promote' ? 'promoteNodes' : 'demoteNodes', { cluster, nodes });
  };

  it('never breaks the majority', { timeout: 400_000 }, async () => {
    let isRunning = true;
    let sampleCount = 0;
    let minTolerance = Number.POSITIVE_INFINITY;
    const sampleQuorum = async (): Promise<void> => {
      while (isRunning) {
        const { members, tolerates } = readQuorum();
        minTolerance = Math.min(minTolerance, tolerates);
        sampleCount += 1;
        expect(members).toBeGreaterThan(0);
        expect(tolerates).toBeGreaterThanOrEqual(0);
        // This is the sampling interval, not a wait for a condition.
        await delay(20);
      }
    };
    /** Breaks an engine only while the cluster tolerates two failures, because a demotion may be in progress. */
    const injectFaults = async (): Promise<void> => {
      const broken = new Map<Member, () => Promise<void>>();
      /** Counts broken engines at once, because the simulation takes seconds to mark them as unreachable. */
      const getFaultTolerance = (): number => {
        const { members, reachable } = readQuorum();
        return members - Math.max(members - reachable, broken.size) - (Math.floor(members / 2) + 1);
      };
      while (isRunning) {
        await delay(400 + random.below(600));
        const member = random.pick(system.members);
        const [firstBroken = member] = broken.keys();
        const memberToRepair = broken.has(member) ? member : firstBroken;
        const repair = broken.get(memberToRepair);
        if (repair && (getFaultTolerance() < 1 || random.below(2) === 0)) {
          broken.delete(memberToRepair);
          await repair();
        } else if (!broken.has(member) && getFaultTolerance() >= 2) {
          const { host } = member;
          const [inject, heal] = random.pick([
            [host.kill9, host.start],
            [host.pause, host.resume],
            [host.cut, host.heal],
          ] as const);
          broken.set(member, () => heal.call(host));
          await inject.call(host);
        }
      }
      for (const repair of broken.values()) await repair();
    };
    const backgroundTasks = [sampleQuorum(), injectFaults()];
    await runConcurrently(3, 45, performRandomChange).finally(() => {
      isRunning = false;
    });
    await Promise.all(backgroundTasks);
    console.log(Object.fromEntries([...outcomeCounts].sort()), { sampleCount, minTolerance });
    expect(outcomeCounts.get('demoteNodes SUCCEEDED') ?? 0).toBeGreaterThan(0);
    await until(
      () => readQuorum().tolerates >= 0 && readQuorum().reachable === readQuorum().members,
      'all managers are reachable',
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
