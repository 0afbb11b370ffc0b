// Feeds the reports of three managers and a worker, and Docker's answer to a read, to the code that judges a quorum.
import { detectClusterProblems } from '../../../../server/features/monitoring/problems/detect-clusters.ts';
import type { Host } from '../../../../server/hosts/host.ts';
import { Failure } from '../../../../server/platform/failure.ts';
import { type Cluster, getClusterState } from '../../../../server/swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../../server/swarm/clusters/deps.ts';
import { getClusterAdvice, getObservedQuorum } from '../../../../server/swarm/clusters/health/advice.ts';
import { createLeaderlessGuard } from '../../../../server/swarm/clusters/health/leaderless.ts';
import {
  createRecordReadError,
  trackLeaderlessReports,
} from '../../../../server/swarm/clusters/health/read-errors.ts';
import { createManagers } from '../../../../server/swarm/clusters/managers/managers.ts';

export type ManagerSign = 'ok' | 'alone' | 'down' | 'silent';
export type Answer =
  /** The leader responds, and lists all managers as reachable, or only those that are `ok`. */
  | 'reaches all'
  | 'reaches only ok'
  /** The read gets no response, as during an election, or while the agent is about to time out. */
  | 'hangs'
  /** The engine responds that the swarm has no leader. */
  | 'no leader'
  | 'no leader for 40 s'
  /** No manager can be queried for 40 seconds, and the worker's agent has timed out too. */
  | 'worker silent'
  /** The worker's agent has stayed connected for this long since. */
  | 'worker for 5 s'
  | 'worker for 40 s'
  /** The same, and the worker's engine still gossips with the silent managers. */
  | 'worker gossips'
  /** After `worker silent`, the worker's agent has been back for 5 seconds, or a new host has enrolled. */
  | 'worker returns'
  | 'new host';

const noLeaderError = 'rpc error: code = Unknown desc = The swarm does not have a leader.';
const start = new Date('2027-01-01T00:00:00Z');
const toAddress = (index: number): string => `10.0.0.${index + 1}`;

const createHost = (index: number, sign: ManagerSign, gossipPeers?: string[]): Host => {
  const [nodeId, controlAvailable] = [`n${index}`, index < 3];
  const error = sign === 'alone' ? noLeaderError : null;
  const swarm = { localState: 'ACTIVE', nodeId, controlAvailable, clusterId: null, error };
  return {
    id: `h${index}`,
    name: `web-${index}`,
    status: sign === 'silent' ? 'DISCONNECTED' : 'CONNECTED',
    hasTimedOut: sign === 'silent',
    enrolledAt: new Date(0),
    membership: { nodeId, clusterId: 'c' },
    memberships: [],
    renames: [],
    report: {
      swarm: sign === 'down' ? null : swarm,
      addresses: [{ interface: 'eth0', address: toAddress(index), prefixLength: 24 }],
      servers: ['wss://skep.test:4000/agent'],
      overlay: { gossipPeers },
    },
  } as unknown as Host;
};

const createCluster = (reachable: readonly boolean[]): Cluster => {
  const nodes = [0, 1, 2, 3].map((index) => ({
    id: `n${index}`,
    hostname: `web-${index}`,
    role: index < 3 ? 'MANAGER' : 'WORKER',
    status: { state: 'READY', address: toAddress(index) },
    health: { state: 'HEALTHY', cause: null, since: null },
    managerStatus:
      index < 3
        ? {
            reachability: reachable[index] ? 'REACHABLE' : 'UNREACHABLE',
            address: `${toAddress(index)}:2377`,
          }
        : null,
  }));
  return {
    id: 'c',
    name: 'shop',
    adoptedAt: start,
    createdAt: start,
    observedAt: start,
    nodes: new Map(nodes.map((node) => [node.id, node])),
    tokens: { WORKER: {}, MANAGER: {} },
    unlockKey: {},
    swarm: null,
    readError: null,
    formerManagers: [],
    lockedManagers: [],
  } as unknown as Cluster;
};

export const observeThreeManagers = async (signs: readonly ManagerSign[], answer: Answer) => {
  let cluster = createCluster(signs.map((sign) => answer !== 'reaches only ok' || sign === 'ok'));
  const silentAddresses = signs.flatMap((sign, index) => (sign === 'silent' ? toAddress(index) : []));
  const isWorkerSilent = ['worker silent', 'worker returns', 'new host'].includes(answer);
  const all = [
    ...signs.map((sign, index) => createHost(index, sign)),
    createHost(3, isWorkerSilent ? 'silent' : 'ok', answer === 'worker gossips' ? silentAddresses : []),
  ];
  let nowMs = start.getTime();
  const timers: (() => void)[] = [];
  const hostListeners: ((host: Host, before: null) => void)[] = [];
  const find = (id: string): Host | null => all.find((host) => host.id === id) ?? null;
  const base = {
    hosts: {
      find,
      list: () => all,
      findByMember: (nodeId: string) => all.find(({ membership }) => membership?.nodeId === nodeId) ?? null,
      listByNode: () => [],
      listLocked: () => [],
      listManagers: () => all.filter(({ report }) => report?.swarm?.controlAvailable),
      onChange: (listener: (typeof hostListeners)[number]) => hostListeners.push(listener),
    },
    clusters: {
      find: () => cluster,
      change: async (_: string, change: (before: Cluster) => Partial<Cluster> | null) => {
        cluster = { ...cluster, ...change(cluster) };
      },
    },
    agentConnections: { get: (id: string) => (find(id)?.status === 'CONNECTED' ? {} : null) },
    clock: {
      now: () => new Date(nowMs),
      after: (_: number, callback: () => void) => {
        timers.push(callback);
        return () => undefined;
      },
    },
  } as unknown as ClusterDeps & Parameters<typeof createManagers>[0];
  const deps = { ...base, managers: createManagers(base) };
  const recordReadError = createRecordReadError(deps);
  trackLeaderlessReports({ ...deps, recordReadError });

  const read = async (): Promise<void> => {
    deps.managers.requireFirst(cluster);
    if (answer === 'hangs') await new Promise(() => undefined);
    if (answer.startsWith('no leader')) throw new Failure('NO_LEADER', noLeaderError);
  };
  let refusal = null as Failure | null;
  /** Reads once a second, as the watcher does and a change would. A read that hangs outlasts the guard's timer. */
  const readFor = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      nowMs += 1_000;
      refusal = null;
      createLeaderlessGuard(deps)('c', read()).catch((failure: Failure) => {
        refusal = failure;
        return recordReadError('c', failure, deps.clock.now());
      });
      if (answer === 'hangs') timers.pop()?.();
      await new Promise(setImmediate);
    }
  };

  for (const host of all) for (const listener of hostListeners) listener(host, null);
  await readFor(['hangs', 'no leader', 'worker for 5 s'].includes(answer) ? 5 : 40);
  if (answer === 'worker returns') all[3] = createHost(3, 'ok');
  if (answer === 'new host')
    all.push({ ...createHost(4, 'ok'), membership: null, enrolledAt: new Date(nowMs) });
  if (answer === 'worker returns' || answer === 'new host') await readFor(5);
  return {
    state: getClusterState(cluster),
    tolerates: getObservedQuorum(cluster, deps.hosts).tolerates,
    problems: detectClusterProblems(cluster, deps.hosts, null, deps.clock.now(), 30_000),
    advice: getClusterAdvice(cluster, deps.hosts),
    refusal: refusal && { code: refusal.code, message: refusal.message, hint: refusal.hint },
  };
};
