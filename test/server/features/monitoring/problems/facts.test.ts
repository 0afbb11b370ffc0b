// What counts as a problem, and its severity, on data as engines and agents report it.

import { expect, it } from 'vitest';
import { createAgentlessCopyDetector } from '../../../../../server/features/monitoring/problems/detect-agentless-copies.ts';
import { detectClusterProblems } from '../../../../../server/features/monitoring/problems/detect-clusters.ts';
import { detectContainerProblems } from '../../../../../server/features/monitoring/problems/detect-containers.ts';
import { createDiskDetector } from '../../../../../server/features/monitoring/problems/detect-disks.ts';
import { detectHostProblems } from '../../../../../server/features/monitoring/problems/detect-hosts.ts';
import { detectNodeProblems } from '../../../../../server/features/monitoring/problems/detect-nodes.ts';
import { detectServiceProblems } from '../../../../../server/features/monitoring/problems/detect-services.ts';
import type { DetectedProblem } from '../../../../../server/features/monitoring/problems/problem.ts';
import type { Host } from '../../../../../server/hosts/host.ts';
import type { Hosts } from '../../../../../server/hosts/registry.ts';
import type { Cluster, ObservedNode } from '../../../../../server/swarm/clusters/cluster.ts';
import { createOldTaskReader } from '../../../../../server/swarm/services/data/old-task-reader.ts';
import type { Service } from '../../../../../server/swarm/services/swarm-service.ts';
import type { TaskExplainer } from '../../../../../server/swarm/services/task-explainer.ts';
import { getTaskCause } from '../../../../../server/swarm/tasks/task-cause.ts';
import type { Task } from '../../../../../server/swarm/tasks/tasks.ts';
import { createClock } from '../../../../../shared/clock.ts';

const now = new Date('2026-12-19T03:12:00Z');
const ago = (seconds: number): string => new Date(now.getTime() - seconds * 1_000).toISOString();
const shown = (facts: readonly DetectedProblem[]) =>
  facts.map(({ kind, severity, what }) => [kind, severity, what]);

const service = (more: object = {}) =>
  ({
    id: 's',
    name: 'web',
    mode: 'REPLICATED',
    replicas: 2,
    labels: [],
    constraints: [],
    networks: [],
    ports: [],
    resources: {},
    restartPolicy: null,
    updateStatus: null,
    ...more,
  }) as unknown as Service;
let tasks = 0;
const task = (slot: number, state: string, seconds: number, more: object = {}): Task => {
  tasks += 1;
  const ended = ['FAILED', 'REJECTED', 'COMPLETE', 'SHUTDOWN'].includes(state);
  const desiredState = ended ? 'SHUTDOWN' : 'RUNNING';
  const at = ago(seconds);
  const id = `t${tasks}`;
  return {
    id,
    slot,
    state,
    desiredState,
    nodeId: 'n',
    error: null,
    stateAt: at,
    createdAt: at,
    ...more,
  } as Task;
};
const explainTask = {
  explain: async (_: string, { error, state }: Task) => ({
    text: error ?? `is ${state}`,
    next: { text: 'Look', command: null, mutation: null },
    excluded: [],
    nodes: 0,
  }),
  placement: () => ({ nodes: 0, excluded: [], room: 0 }),
} as unknown as TaskExplainer;
const ofService = (of: Service, own: readonly Task[]): Promise<DetectedProblem[]> =>
  detectServiceProblems([of], () => own, { clusterId: 'c', explainTask, now });

const failed = (slot: number, seconds: number, error = 'task: non-zero exit (1)'): Task =>
  task(slot, 'FAILED', seconds, { error });
const paused = {
  state: 'paused',
  message: 'update paused due to failure of task x',
  startedAt: null,
  completedAt: null,
};
const updating = { state: 'updating', message: '', startedAt: new Date(ago(900)), completedAt: null };

it.each<[string, object, Task[], unknown[][]]>([
  ['all run', {}, [task(1, 'RUNNING', 60), task(2, 'RUNNING', 60)], []],
  [
    'one failed once',
    {},
    [task(1, 'RUNNING', 60), task(2, 'READY', 1), failed(2, 2)],
    [['TASKS_MISSING', 'WARNING', 'web has 1 of 2 tasks']],
  ],
  [
    'one fails again and again, and runs between',
    {},
    [task(1, 'RUNNING', 60), task(2, 'RUNNING', 3), failed(2, 10), failed(2, 20), failed(2, 30)],
    [['CRASH_LOOP', 'WARNING', 'web has 1 of 2 tasks']],
  ],
  [
    'the only one fails again and again: it is as bad while it runs between',
    { replicas: 1 },
    [task(1, 'RUNNING', 3), failed(1, 10), failed(1, 20), failed(1, 30)],
    [['CRASH_LOOP', 'ERROR', 'web has 0 of 1 tasks']],
  ],
  [
    'it failed again and again until it was updated',
    { replicas: 1, updateStatus: { ...updating, state: 'completed', startedAt: new Date(ago(5)) } },
    [task(1, 'RUNNING', 3), failed(1, 10), failed(1, 20), failed(1, 30)],
    [],
  ],
  [
    'it has run for a while since',
    {},
    [task(1, 'RUNNING', 99), task(2, 'RUNNING', 99), failed(2, 100), failed(2, 101), failed(2, 102)],
    [],
  ],
  [
    'out of memory',
    { replicas: 1 },
    [task(1, 'READY', 1), { ...failed(1, 2, 'task: non-zero exit (137)'), endedByOomKill: true }],
    [['OUT_OF_MEMORY', 'ERROR', 'web has 0 of 1 tasks']],
  ],
  [
    'restart given up',
    { replicas: 1 },
    [failed(1, 60)],
    [['RESTART_GIVEN_UP', 'ERROR', 'web has 0 of 1 tasks']],
  ],
  [
    'ended well, and not to be restarted',
    { replicas: 1, restartPolicy: { condition: 'none' } },
    [task(1, 'COMPLETE', 60)],
    [],
  ],
  // https://github.com/moby/moby/issues/42215
  [
    'a waiting task of before that Docker never removes',
    { replicas: 1 },
    [task(1, 'RUNNING', 60), task(1, 'PENDING', 600)],
    [],
  ],
  ['scaled to none', { replicas: 0 }, [task(1, 'SHUTDOWN', 60)], []],
  [
    'a job that is done, and a task of it that failed',
    { mode: 'REPLICATED_JOB' },
    [task(1, 'COMPLETE', 60), failed(2, 60)],
    [['RESTART_GIVEN_UP', 'ERROR', '1 task of the job web cannot run']],
  ],
  [
    'a global service on a node that lost its label',
    { mode: 'GLOBAL' },
    [
      task(0, 'RUNNING', 60, { nodeId: 'a' }),
      task(0, 'REJECTED', 60, { nodeId: 'b', error: 'assigned node no longer meets constraints' }),
    ],
    [],
  ],
  [
    'a paused update',
    { updateStatus: paused },
    [task(1, 'RUNNING', 60), task(2, 'RUNNING', 60)],
    [['UPDATE_PAUSED', 'WARNING', 'the update of web is paused']],
  ],
  [
    'an update whose new task fits no node while the old one runs',
    { replicas: 1, updateStatus: updating },
    [task(1, 'PENDING', 40), task(1, 'RUNNING', 600)],
    [['UPDATE_STUCK', 'WARNING', 'the update of web makes no progress']],
  ],
  [
    'an update that waits for ever',
    { replicas: 1, updateStatus: updating },
    [task(1, 'PREPARING', 600)],
    [['TASKS_MISSING', 'ERROR', 'web has 0 of 1 tasks']],
  ],
])('services: %s', async (_, options, own, problems) => {
  expect(shown(await ofService(service(options), own))).toEqual(problems);
});

it('a failed task is a problem at once, and a starting one gets time', async () => {
  const graceOf = async (own: Task[]) => (await ofService(service({ replicas: 1 }), own))[0]?.graceMs;
  expect(await graceOf([task(1, 'READY', 1), failed(1, 2)])).toBe(0);
  expect(await graceOf([task(1, 'PREPARING', 1)])).toBe(120_000);
  expect(await graceOf([task(1, 'PENDING', 1)])).toBe(2_000);
});

const node = (id: string, state: string, hostId: string | null = null) =>
  ({
    id,
    hostname: id,
    status: { state },
    managerStatus: null,
    downSince: state === 'DOWN' ? ago(60) : null,
    hostId,
    availability: 'ACTIVE',
    labels: {},
  }) as ObservedNode;
const cluster = (...nodes: ObservedNode[]) =>
  ({ id: 'c', formerManagers: [], nodes: new Map(nodes.map((one) => [one.id, one])) }) as unknown as Cluster;
const onlyHost = (host: Host) => ({ find: () => host, findByMember: () => host, list: () => [host] });
const noHosts = { find: () => null, findByMember: () => null, list: () => [] };

// https://github.com/moby/moby/issues/33862
it('containers: one that docker restart started again next to its successor', () => {
  const host = {
    name: 'w',
    status: 'CONNECTED',
    membership: { clusterId: 'c' },
    memberships: [],
  } as unknown as Host;
  const own = [task(1, 'RUNNING', 9), task(1, 'SHUTDOWN', 9), task(1, 'SHUTDOWN', 9)];
  const containers = new Map(
    [own[0]?.id, own[1]?.id, 'forgotten'].map((id) => [
      id ?? '',
      { service: 's', serviceName: 'web', isPaused: false },
    ]),
  );
  const left = (known: readonly Task[] | null) => {
    const state = {
      service: () => ({ id: 's', mounts: [], stopGraceSeconds: 45 }),
      knowsTasks: () => known !== null,
      tasks: () => known,
    };
    const oldTasks = createOldTaskReader({ state } as any);
    const sources: any = { state, oldTasks, clusters: { find: () => null }, connectionGraceMs: 0 };
    return detectContainerProblems(sources, host, containers);
  };
  expect(left(own).map(({ kind, next }) => [kind, next.command])).toEqual([
    [
      'TASK_LEFT_RUNNING',
      `docker stop -t 45 $(docker ps -q --filter label=com.docker.swarm.task.id=${own[1]?.id})`,
    ],
    [
      'TASK_LEFT_RUNNING',
      'docker stop -t 45 $(docker ps -q --filter label=com.docker.swarm.task.id=forgotten)',
    ],
  ]);
  expect(left(null)).toEqual([]);
});

it.each([
  ['a drained worker', { availability: 'DRAIN' }, 'WARNING', 'a has left, but its node is still listed'],
  ['an active worker', { availability: 'ACTIVE' }, 'ERROR', 'a is down'],
  [
    'a drained manager',
    { availability: 'DRAIN', managerStatus: { reachability: 'UNREACHABLE' } },
    'ERROR',
    'a is down',
  ],
])('the severity for %s whose engine left the swarm', (_, settings, severity, what) => {
  const report = { swarm: { localState: 'INACTIVE', nodeId: null }, addresses: [] };
  const host = { name: 'a', status: 'CONNECTED', report } as unknown as Host;
  const left = Object.assign(node('a', 'DOWN'), settings);
  expect(detectNodeProblems(cluster(), left, onlyHost(host), 30_000)).toMatchObject([
    { kind: 'NODE_DOWN', severity, what },
  ]);
});

it('a manager that has left by force is to join again with its labels', () => {
  const report = { swarm: { localState: 'INACTIVE', nodeId: null }, addresses: [] };
  const host = { name: 'w', status: 'CONNECTED', report } as unknown as Host;
  const left = Object.assign(node('a', 'DOWN'), { role: 'MANAGER', managerStatus: {}, labels: { db: 'y' } });
  expect(detectNodeProblems(cluster(), left, onlyHost(host), 30_000)[0]?.next.command).toBe(
    'skep decommission a && skep swarm join --host w --role manager --restore',
  );
});

it.each([
  ['is off', { status: 'DISCONNECTED' }],
  ['has no engine', { status: 'CONNECTED', report: { swarm: null, addresses: [] } }],
])('a manager from before a recovery that %s must not start together with another', (_, state) => {
  const host = { name: 'w', ...state } as unknown as Host;
  const former = Object.assign(node('a', 'DOWN'), { role: 'MANAGER', managerStatus: null });
  expect(
    detectNodeProblems({ ...cluster(), formerManagers: ['a'] }, former, onlyHost(host), 30_000),
  ).toMatchObject([
    {
      next: { text: expect.stringContaining('Start w, but not together with another old manager') },
      alternative: { command: 'skep node rm a' },
    },
  ]);
});

it('nodes that are down though their engine runs: the network, or the engine left the swarm', () => {
  const next = (localState: string) => {
    const host = {
      name: 'w',
      status: 'CONNECTED',
      report: { swarm: { localState, nodeId: null }, addresses: [] },
    } as unknown as Host;
    const [fact] = detectNodeProblems(cluster(), node('a', 'DOWN'), onlyHost(host), 30_000);
    return [fact?.cause, fact?.next.command];
  };
  expect(next('ACTIVE')).toEqual([
    'its engine runs, but the managers do not hear from it. Its tasks may run there and on other nodes, too',
    'skep preflight w',
  ]);
  expect(next('INACTIVE')).toEqual(['its engine left the swarm', 'skep decommission a']);
  const addresses = [{ address: '10.0.0.33', interface: 'eth0', prefixLength: 24 }];
  const host = {
    name: 'w',
    renames: [],
    status: 'CONNECTED',
    report: { addresses, swarm: { localState: 'ACTIVE', nodeId: 'a' } },
  };
  const manager = {
    ...node('a', 'DOWN'),
    role: 'MANAGER',
    managerStatus: { address: '10.0.0.3:2377' },
  } as ObservedNode;
  const [moved] = detectNodeProblems(cluster(), manager, onlyHost(host as unknown as Host), 30_000);
  expect(moved?.cause).toBe('the other managers expect it at 10.0.0.3, but its address is now 10.0.0.33');
  expect(moved?.next.command).toBe(
    'skep swarm leave --temporary --host w && skep swarm join --host w --role manager && skep node rm a',
  );
  const labelled = { ...manager, labels: { zone: 'a' } };
  const hosts = onlyHost(host as unknown as Host);
  expect(detectNodeProblems(cluster(), labelled, hosts, 30_000)[0]?.next.command).toBe(
    'skep swarm leave --temporary --host w && skep swarm join --host w --role manager --restore && skep node rm a',
  );
});

it('the old node of a manager needs a decommission, because node rm refuses a manager', () => {
  const host = {
    id: 'h',
    name: 'a',
    status: 'CONNECTED',
    report: { swarm: { localState: 'INACTIVE' } },
  } as unknown as Host;
  const rejoined = { ...host, report: { swarm: { nodeId: 'b' } } } as unknown as Host;
  const getCommand = (old: ObservedNode, ...others: ObservedNode[]) =>
    detectNodeProblems(cluster(old, ...others), old, onlyHost(others.length > 0 ? rejoined : host), 30_000)[0]
      ?.next.command;
  const manager = {
    ...node('a', 'DOWN', 'h'),
    role: 'MANAGER',
    managerStatus: { reachability: 'UNREACHABLE' },
  } as ObservedNode;
  expect(getCommand(manager)).toBe('skep decommission a && skep swarm join --host a --role manager');
  expect(getCommand(manager, node('b', 'READY', 'h'))).toBe('skep decommission a');
  // It has already left the raft group.
  expect(getCommand({ ...manager, managerStatus: null })).toBe('skep node rm a');
});

it('nodes: down, unknown, and left behind by a host that joined again', () => {
  const facts = (of: ObservedNode, ...others: ObservedNode[]) =>
    shown(detectNodeProblems(cluster(of, ...others), of, noHosts, 30_000));
  expect(facts(node('a', 'READY'))).toEqual([]);
  expect(facts(node('a', 'DOWN'))).toEqual([['NODE_DOWN', 'ERROR', 'a is down']]);
  expect(facts(node('a', 'UNKNOWN'))).toEqual([
    ['NODE_DISCONNECTED', 'WARNING', 'the state of a is unknown'],
  ]);
  // Its host says why, and what to do.
  const silent = { id: 'h', name: 'a', status: 'CONNECTED', report: { swarm: null } } as unknown as Host;
  expect(detectNodeProblems(cluster(), node('a', 'UNKNOWN'), onlyHost(silent), 30_000)).toEqual([]);
  const expired = { ...silent, report: { swarm: { localState: 'ERROR' } } } as unknown as Host;
  const [down] = detectNodeProblems(cluster(), node('a', 'DOWN'), onlyHost(expired), 30_000);
  expect(down?.coveredBy).toBe('host:h');
  const rejoined = { ...silent, report: { swarm: { nodeId: 'b' } } } as unknown as Host;
  const old = node('a', 'DOWN', 'h');
  expect(
    shown(detectNodeProblems(cluster(old, node('b', 'READY', 'h')), old, onlyHost(rejoined), 30_000)),
  ).toEqual([['NODE_STALE', 'WARNING', 'an old node of a is still listed']]);
});

it('clusters: most managers are lost long before they report that they have no leader', () => {
  const manager = (id: string, reachability: string, state = 'READY'): ObservedNode =>
    ({
      ...node(id, state),
      role: 'MANAGER',
      managerStatus: { reachability, leader: id === 'a' },
    }) as ObservedNode;
  const facts = (others: string, readError: object | null, state = 'READY') => {
    const lost = {
      ...cluster(manager('a', 'REACHABLE'), manager('b', others), manager('c', 'UNREACHABLE', state)),
      name: 'test',
      lockedManagers: [],
      storedUnlockKey: null,
      formerManagers: [],
      adoptedAt: now,
      readError,
      swarm: null,
      unlockKey: {},
      tokens: {},
    } as unknown as Cluster;
    const hosts = { ...noHosts, findByNode: () => null } as unknown as Hosts;
    return detectClusterProblems(lost, hosts, null, now, 30_000).map(({ what, graceMs }) => [what, graceMs]);
  };
  const silent = { code: 'CLUSTER_UNREACHABLE', message: '', since: now, leaderlessSince: null };
  const missing = [['2 of 3 managers of test are missing', 10_000]];
  expect(facts('UNREACHABLE', null)).toEqual(missing);
  expect(facts('UNREACHABLE', silent)).toEqual(missing);
  expect(facts('REACHABLE', null)).toEqual([['test loses quorum if one more manager fails', 30_000]]);
  expect(facts('REACHABLE', null, 'DOWN')).toEqual([['test loses quorum if one more manager fails', 10_000]]);
});

it('hosts: agents, engines, certificates, clocks, disks', () => {
  const host = (more: object) =>
    ({
      id: 'h',
      name: 'w',
      status: 'CONNECTED',
      membership: null,
      memberships: [],
      retiredAt: null,
      lastSeenAt: null,
      quarantine: null,
      report: { swarm: { localState: 'ACTIVE' } },
      ...more,
    }) as unknown as Host;
  const usage = (more: object) => ({ usage: more as never, clockAheadMs: 0 });
  const none = { usage: null, clockAheadMs: null };
  const facts = (of: Host, report: Parameters<typeof detectHostProblems>[1] = none) =>
    shown(detectHostProblems(of, report, 0));
  expect(facts(host({}))).toEqual([]);
  expect(facts(host({ status: 'DISCONNECTED' }))).toEqual([
    ['AGENT_SILENT', 'WARNING', 'the agent of w is not connected'],
  ]);
  const member = host({ status: 'DISCONNECTED', membership: { nodeId: 'n' } });
  expect(detectHostProblems(member, none, 0)[0]?.coveredBy).toBe('node:n');
  expect(facts(host({ report: { swarm: null } }))).toEqual([
    ['ENGINE_DOWN', 'ERROR', 'the engine of w does not answer'],
  ]);
  const expired = {
    localState: 'ERROR',
    error: 'error while loading TLS Certificate: certificate (1 - x) has expired. y',
  };
  expect(facts(host({ report: { swarm: expired } }))).toEqual([
    ['SWARM_ERROR', 'ERROR', 'the certificate of w has expired'],
  ]);
  const detectDisk = (diskUsedBytes: number) =>
    createDiskDetector({
      diagnoseDisk: () => new Promise(() => undefined),
      usage: {
        getHostUsage: () => ({ diskUsedBytes, diskTotalBytes: 100 }) as never,
      },
      state: { service: () => null, tasks: () => [] },
      wake: () => undefined,
      clock: createClock(),
      log: {} as never,
    }).detect(host({}));
  expect(detectDisk(84)).toEqual([]);
  expect(shown(detectDisk(96))).toEqual([['DISK_FULL', 'ERROR', 'the disk of w is nearly full']]);
  expect(facts(host({}), usage({ memoryUsedBytes: 90, memoryTotalBytes: 100 }))).toEqual([
    ['MEMORY_FULL', 'WARNING', 'the memory of w is nearly full'],
  ]);
  expect(facts(host({}), { usage: null, clockAheadMs: -9_000 })).toEqual([
    ['CLOCK_DIFFERENCE', 'WARNING', 'the clock of w is behind the server’s'],
  ]);
});

it('an update that paused because a node was lost is continued, not rolled back', async () => {
  const lost = task(1, 'SHUTDOWN', 5);
  const withoutCause = { ...explainTask, explain: async () => null } as unknown as TaskExplainer;
  const updateStatus = {
    ...paused,
    message: `update paused due to failure or early termination of task ${lost.id}`,
  };
  const facts = await detectServiceProblems(
    [service({ replicas: 1, updateStatus })],
    () => [task(1, 'RUNNING', 60), lost],
    { clusterId: 'c', explainTask: withoutCause, now },
  );
  expect(facts.map(({ kind, next }) => [kind, next.command])).toEqual([
    ['UPDATE_PAUSED', 'skep service update --force web'],
  ]);
});

it('a one-time service whose exit code 0 paused its update is a problem only if slots were left out', async () => {
  const ran = task(1, 'COMPLETE', 5);
  const updateStatus = {
    ...paused,
    startedAt: new Date(ago(10)),
    message: `early termination of task ${ran.id}`,
  };
  const once = service({ updateStatus, restartPolicy: { condition: 'on-failure' } });
  const detect = (other: Task) =>
    detectServiceProblems([once], () => [ran, other], {
      clusterId: 'c',
      explainTask: { ...explainTask, explain: async () => null },
      now,
    });
  expect(await detect(task(2, 'COMPLETE', 4))).toEqual([]);
  expect(await detect(task(2, 'COMPLETE', 900))).toMatchObject([
    { kind: 'UPDATE_PAUSED', cause: expect.stringContaining('exit code 0') },
  ]);
});

it('a task that was rejected until its folder was created is healthy once it runs', async () => {
  const rejected = [9, 12, 15].map((seconds) => task(1, 'REJECTED', seconds, { error: 'no folder' }));
  expect(await ofService(service({ replicas: 1 }), [task(1, 'RUNNING', 3), ...rejected])).toEqual([]);
});

it('a restarted task briefly has no node, which is not the cause of its failure', async () => {
  const [fact] = await ofService(service({ replicas: 1 }), [
    task(1, 'PENDING', 1),
    failed(1, 2),
    failed(1, 9),
    failed(1, 16),
  ]);
  expect(fact).toMatchObject({ kind: 'CRASH_LOOP', cause: 'task: non-zero exit (1)' });
});

it('suggests a restart after a reboot only if Docker has given up', async () => {
  const lost = failed(1, 60, 'No such container: web.1.x');
  const cause = getTaskCause(lost, {
    cluster: 'c',
    node: 'n',
    service: 'web',
    memoryLimitBytes: null,
    endpoints: service(),
    explainFullSubnet: () => null,
    now,
  });
  const explain = async () => cause && { ...cause, excluded: [], nodes: 0 };
  const context = { clusterId: 'c', explainTask: { ...explainTask, explain }, now };
  const getCommand = async (own: Task[]) =>
    (await detectServiceProblems([service({ replicas: 1 })], () => own, context))[0]?.next.command;
  expect(await getCommand([lost])).toBe('skep service update --force web');
  expect(await getCommand([task(1, 'READY', 1), lost])).toBe('skep service ps web');
});

it('a worker whose address keeps alternating was copied, unless both addresses are its own', () => {
  const observe = (addresses: string, { own = 'a', intervalSeconds = 5 } = {}) => {
    const report = { hostname: 'w', addresses: [...own].map((address) => ({ address })) };
    const host = { name: 'w', status: 'CONNECTED', report } as unknown as Host;
    const detect = createAgentlessCopyDetector({ findByNode: () => host, listByNode: () => [host] });
    const results = [...addresses].map((address, index) => {
      const worker = { ...node('n', 'READY'), role: 'WORKER', status: { state: 'READY', address } };
      return detect([cluster(worker as ObservedNode)], new Date(ago(-index * intervalSeconds)));
    });
    return shown(results.at(-1) ?? []);
  };
  expect(observe('ababab')).toEqual([['NODE_COPIED', 'ERROR', 'a (w) and b seem to run the same node']]);
  expect(observe('ababa')).toEqual([]);
  expect(observe('abcdefg')).toEqual([]);
  expect(observe('ababab', { own: 'ab' })).toEqual([]);
  expect(observe('ababab', { intervalSeconds: 90 })).toEqual([]);
  expect(observe(`ababab${'b'.repeat(12)}`)).toEqual([]);
});

it.each([
  ['is still listed', new Map([['n', { status: { state: 'READY' }, availability: 'ACTIVE' }]]), 480],
  ['was removed', new Map(), 40],
])('dates an outage after an earlier failure on a node that %s', async (_, nodes, seconds) => {
  const own = [task(1, 'PENDING', 40, { nodeId: null }), failed(1, 480)];
  const context = { clusterId: 'c', explainTask, now, nodes };
  expect(await detectServiceProblems([service({ replicas: 1 })], () => own, context)).toMatchObject([
    { since: new Date(ago(seconds)) },
  ]);
});
