// Tests the choice of the next node against a model: whatever fails and recovers, the concurrency limit and
// quorum hold.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  causesOutage,
  getFaultToleranceWarnings,
  getWaitReason,
  isNodeUnavailable,
  sortForMaintenance,
  validateFaultTolerance,
} from '../../../../../server/features/machines/maintenance/rules.ts';
import type { NodeObservation } from '../../../../../server/swarm/clusters/observe/observation.ts';

type Model = { id: string; isManager: boolean; up: boolean; drained: boolean };

const observed = (nodes: readonly Model[], leader: string | undefined): NodeObservation[] =>
  nodes.map(({ id, isManager, up, drained }) => ({
    id,
    hostname: id,
    role: isManager ? 'MANAGER' : 'WORKER',
    observedRole: isManager ? 'MANAGER' : 'WORKER',
    managerStatus: isManager
      ? { leader: id === leader, reachability: up ? 'REACHABLE' : 'UNREACHABLE', address: `${id}:2377` }
      : null,
    availability: drained ? 'DRAIN' : 'ACTIVE',
    status: { state: up ? 'READY' : 'DOWN', message: '', address: id },
    labels: {},
    engineLabels: {},
    platform: { os: 'linux', architecture: 'x86_64' },
    resources: { cpus: 1, memoryBytes: 1 },
    engineVersion: '28.5',
    plugins: [],
    tlsInfo: null,
    joinedAt: '',
    updatedAt: '',
    version: 1,
  }));

const cluster = (managers: number, workers: number): Model[] => [
  ...Array.from({ length: managers }, (_, at) => ({
    id: `m${at}`,
    isManager: true,
    up: true,
    drained: false,
  })),
  ...Array.from({ length: workers }, (_, at) => ({
    id: `w${at}`,
    isManager: false,
    up: true,
    drained: false,
  })),
];
const leaderOf = (nodes: readonly Model[]) => nodes.find(({ isManager, up }) => isManager && up)?.id;
const hasQuorum = (nodes: readonly Model[]): boolean => {
  const managers = nodes.filter(({ isManager }) => isManager);
  return managers.filter(({ up }) => up).length >= Math.floor(managers.length / 2) + 1;
};

it('workers go first and the leader last, and unavailable nodes before others of their role', () => {
  const nodes = cluster(3, 3).map((node) => ({ ...node, drained: node.id === 'w2' || node.id === 'm2' }));
  expect(sortForMaintenance(observed(nodes, 'm0')).map(({ id }) => id)).toEqual([
    'w2',
    'w0',
    'w1',
    'm2',
    'm1',
    'm0',
  ]);
});

it('a manager of one or two causes an outage, one of three is taken with a warning, one of five freely', () => {
  for (const [managers, isOutage, warnings] of [
    [1, true, 0],
    [2, true, 0],
    [3, false, 1],
    [5, false, 0],
  ] as const) {
    const nodes = observed(cluster(managers, 1), 'm0');
    const [first] = nodes;
    if (!first) throw new Error('no node');
    expect(causesOutage(nodes, first)).toBe(isOutage);
    expect(validateFaultTolerance(nodes, first)).toEqual([]);
    expect(getFaultToleranceWarnings(nodes, nodes)).toHaveLength(warnings);
    expect(nodes.slice(managers).some((node) => causesOutage(nodes, node))).toBe(false);
  }
});

it('while another manager is missing a healthy one is guarded, and the missing one is not', () => {
  for (const managers of [3, 5]) {
    const down = cluster(managers, 1).map((node) => ({ ...node, up: node.id !== 'm2' }));
    const nodes = observed(down, 'm0');
    const guards = (id: string) =>
      nodes.filter((node) => node.id === id).map((node) => validateFaultTolerance(nodes, node));
    expect(guards('m1')).toMatchObject([
      [{ guard: 'NO_FAULT_TOLERANCE', message: expect.stringContaining('m2') }],
    ]);
    expect([guards('m2'), guards('w0')]).toEqual([[[]], [[]]]);
  }
});

it('reports which node it waits for, and why', () => {
  const nodes = cluster(3, 2);
  const at = (id: string, all = observed(nodes, 'm0')) => {
    const found = all.find((node) => node.id === id);
    if (!found) throw new Error(`no ${id}`);
    return found;
  };
  const selection = new Set(nodes.map(({ id }) => id));
  const wait = (id: string, working: string[], all = observed(nodes, 'm0'), maxUnavailable = 5) =>
    getWaitReason(all, at(id, all), { selection, working: new Set(working), maxUnavailable });
  expect(wait('w0', [])).toBeNull();
  expect(wait('w0', ['w1'], undefined, 1)).toEqual({
    detail: 'w1 of the selection is in maintenance, drained or not Ready; at most 1 may be',
    summary: 'w1 is unavailable',
  });
  expect(wait('m1', ['m2'])).toBe('manager m2 is in maintenance; managers go one at a time');
  expect(wait('m1', [], observed(nodes, undefined))).toMatch(/^the managers have no leader/);
  const oneDown = nodes.map((node) => ({ ...node, up: node.id !== 'm2' }));
  expect(wait('m1', [], observed(oneDown, 'm0'))).toBe(
    'without m1, only 1 of 3 managers would be reachable; 2 are needed',
  );
  expect(wait('m2', [], observed(oneDown, 'm0'))).toBeNull();
});

it('never exceeds the limit and never loses quorum, whatever else fails and recovers', async () => {
  const event = fc.record({
    kind: fc.constantFrom('take', 'take', 'restart', 'finish', 'dies', 'returns', 'drainedByHand'),
    which: fc.nat(20),
  });
  await fc.assert(
    fc.property(
      fc.constantFrom(3, 5, 7),
      fc.nat(3),
      fc.integer({ min: 1, max: 4 }),
      fc.nat(1_023),
      fc.array(event, { maxLength: 60 }),
      (managers, workers, maxUnavailable, mask, events) => {
        const nodes = cluster(managers, workers);
        const selection = new Set(nodes.filter((_, at) => (mask >> at) % 2 === 1).map(({ id }) => id));
        const working = new Set<string>();
        for (const { kind, which } of events) {
          const node = nodes[which % nodes.length];
          if (!node) continue;
          const ours = [...nodes.filter(({ id }) => working.has(id))];
          if (kind === 'take') {
            const observation = observed(nodes, leaderOf(nodes));
            // In any order: the rule does not lean on whose turn it is.
            const next = observation.find(
              ({ id }) => id === node.id && selection.has(id) && !working.has(id),
            );
            if (!next || getWaitReason(observation, next, { selection, working, maxUnavailable })) continue;
            const taken = nodes.find(({ id }) => id === next.id);
            if (!taken) continue;
            working.add(taken.id);
            taken.drained = true;
            const away = observed(nodes, leaderOf(nodes)).filter(
              (one) => selection.has(one.id) && isNodeUnavailable(one),
            );
            expect(away.length).toBeLessThanOrEqual(maxUnavailable);
          }
          // At any moment while they are in work, all those in work may be down at once.
          const worst = nodes.map((one) => (working.has(one.id) ? { ...one, up: false } : one));
          if (kind === 'take') expect(hasQuorum(worst)).toBe(true);
          if (kind === 'restart' && ours.length > 0) for (const one of ours) one.up = !one.up;
          if (kind === 'finish')
            for (const one of ours.slice(0, 1)) {
              one.up = true;
              one.drained = false;
              working.delete(one.id);
            }
          // What is not ours happens only where it leaves a majority itself: a loss that follows is the rule's.
          if (kind === 'dies' && !working.has(node.id)) {
            const without = worst.map((one) => (one.id === node.id ? { ...one, up: false } : one));
            if (hasQuorum(without)) node.up = false;
          }
          if (kind === 'returns' && !working.has(node.id)) node.up = true;
          if (kind === 'drainedByHand' && !working.has(node.id)) node.drained = true;
        }
      },
    ),
    { numRuns: 500 },
  );
});
