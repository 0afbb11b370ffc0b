// Where a task may run, and what keeps it from the other nodes. Pure. The rules and their order are those of swarmkit's
// scheduler: manager/scheduler/filter.go and nodeinfo.go. Not evaluated: network drivers, and cluster volumes (CSI).
import type { GenericResources } from '../clusters/observe/generic-resources.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import {
  describeMismatch,
  getRequiredLabel,
  matchesAllConstraints,
  matchesConstraint,
} from './constraints.ts';
import type { Needs } from './needs.ts';
import { type Predicate, predicate } from './predicate.ts';
import { hasNotEnded } from './tasks.ts';
import type { Service } from './workload.ts';

export const placementRules = [
  'AVAILABILITY',
  'RESOURCES',
  'PLUGIN',
  'CONSTRAINT',
  'PLATFORM',
  'HOST_PORT',
  'MAX_REPLICAS',
] as const;
export type PlacementRule = (typeof placementRules)[number];

const unavailableStates = {
  DOWN: 'down',
  DISCONNECTED: 'disconnected',
  UNKNOWN: 'not ready',
  DRAIN: 'drained',
  PAUSE: 'paused',
} as const;
type UnavailableState = keyof typeof unavailableStates;

/** `text` is the same for nodes with the same fault; `detail` has this node's own numbers. */
export type Refusal = Predicate & {
  rule: PlacementRule;
  detail: string;
  /** Set for the rule AVAILABILITY. */
  nodeState?: UnavailableState;
  /** That the node lacks. */
  label?: { key: string; value: string } | null;
  /** The most that a task can reserve there, as a flag; null: nothing. */
  fitting?: { amount: number; flag: string } | null;
};

/** What the scheduler counts on a node: a task that is there, from ASSIGNED to RUNNING, wanted or not. */
export type PlacedTask = {
  serviceId: string | null;
  nodeId: string | null;
  state: string;
  /** It is meant to end: it has its resources still, and counts no longer as a replica. */
  isEnding?: boolean;
  nanoCpus: number;
  memoryBytes: number;
  generic?: GenericResources;
};

/** A node with what is free on it. */
export type Room = {
  node: NodeObservation;
  nanoCpus: number;
  memoryBytes: number;
  generic: GenericResources;
  /** The service that has a port of the node. */
  ports: ReadonlyMap<string, string>;
  /** Replicas by service. */
  replicas: ReadonlyMap<string, number>;
};

const waiting: ReadonlySet<string> = new Set(['NEW', 'ALLOCATED', 'PENDING']);
const isPlaced = ({ state, nodeId }: PlacedTask): boolean =>
  nodeId !== null && !waiting.has(state) && hasNotEnded({ state });

/** @param services those that publish ports of the nodes: a task does not say so itself. */
export const roomsOf = (
  nodes: readonly NodeObservation[],
  services: readonly { id: string; name: string; hostPorts?: readonly string[] }[],
  tasks: readonly PlacedTask[],
): Room[] => {
  const publishing = new Map(
    services.filter(({ hostPorts }) => hostPorts?.length).map((one) => [one.id, one]),
  );
  const byNode = new Map<string | null, PlacedTask[]>(nodes.map(({ id }) => [id, []]));
  for (const task of tasks) if (isPlaced(task)) byNode.get(task.nodeId)?.push(task);
  return nodes.map((node) => {
    const generic: Record<string, number> = { ...node.resources.generic };
    const ports = new Map<string, string>();
    const replicas = new Map<string, number>();
    let nanoCpus = Math.round(node.resources.cpus * 1e9);
    let { memoryBytes } = node.resources;
    for (const task of byNode.get(node.id) ?? []) {
      nanoCpus -= task.nanoCpus;
      memoryBytes -= task.memoryBytes;
      for (const [kind, count] of Object.entries(task.generic ?? {}))
        generic[kind] = (generic[kind] ?? 0) - count;
      const service = publishing.get(task.serviceId ?? '');
      for (const port of service?.hostPorts ?? []) ports.set(port, service?.name ?? '');
      if (task.serviceId !== null && !task.isEnding)
        replicas.set(task.serviceId, (replicas.get(task.serviceId) ?? 0) + 1);
    }
    return { node, nanoCpus, memoryBytes, generic, ports, replicas };
  });
};

const architectures: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' };
const architectureOf = (name: string): string => architectures[name.toLowerCase()] ?? name.toLowerCase();

const fitsPlatform = ({ platforms }: Needs, { platform }: NodeObservation): boolean =>
  platforms.length === 0 ||
  platforms.some(
    ({ os, architecture }) =>
      (os === '' || os.toLowerCase() === platform.os.toLowerCase()) &&
      (architecture === '' || architectureOf(architecture) === architectureOf(platform.architecture)),
  );

/** `x` is also there as `x:latest`. A node that lists no log drivers at all may have any. */
const hasPlugin = ({ plugins }: NodeObservation, wanted: string): boolean => {
  const [type = '', name = ''] = wanted.split(/\/(.*)/s);
  const own = plugins.filter((plugin) => plugin.type === type).map((plugin) => plugin.name);
  return own.includes(name) || own.includes(`${name}:latest`) || (type === 'Log' && own.length === 0);
};

const rounded = (value: number): string => String(Math.round(value * 100) / 100);
const cpus = (nano: number): string => `${rounded(nano / 1e9)} ${nano === 1e9 ? 'CPU' : 'CPUs'}`;
const memory = (bytes: number): string =>
  Math.abs(bytes) >= 2 ** 30 ? `${rounded(bytes / 2 ** 30)} GiB` : `${rounded(bytes / 2 ** 20)} MiB`;

const unavailable = ({ status, availability }: NodeObservation): UnavailableState | null => {
  if (status.state !== 'READY') return status.state;
  return availability === 'ACTIVE' ? null : availability;
};

const lacking = (needs: Needs, room: Room): Refusal[] => {
  const lack = (
    needed: number,
    free: number,
    show: (amount: number) => string,
    shortage = 'too few',
  ): Refusal[] =>
    needed <= free || needed === 0
      ? []
      : [
          {
            rule: 'RESOURCES',
            ...predicate('has', `less than ${show(needed)} unreserved`),
            detail: `has ${show(Math.max(0, free))} unreserved, ${show(needed - Math.max(0, free))} ${shortage}`,
          },
        ];
  const fitting = (option: string, amount: number, unit = ''): Pick<Refusal, 'fitting'> => ({
    fitting: amount > 0 ? { amount, flag: `${option} ${amount}${unit}` } : null,
  });
  return [
    ...lack(needs.nanoCpus, room.nanoCpus, cpus).map((one) => ({
      ...one,
      ...fitting('--reserve-cpu', Math.floor(room.nanoCpus / 1e7) / 100),
    })),
    ...lack(needs.memoryBytes, room.memoryBytes, (bytes) => `${memory(bytes)} of memory`, 'too little').map(
      (one) => ({
        ...one,
        ...fitting('--reserve-memory', Math.floor(room.memoryBytes / 2 ** 20), 'm'),
      }),
    ),
    ...Object.entries(needs.generic ?? {}).flatMap(([kind, count]) =>
      lack(count, room.generic[kind] ?? 0, (amount) => `${amount} ${kind}`),
    ),
  ];
};

/** All that keeps a task from the node, in the scheduler's order, which charges a node to the first. None: it may run there. */
export const refusalsOf = (needs: Needs, serviceId: string | null, room: Room): Refusal[] => {
  const { node } = room;
  const same = (rule: PlacementRule, wording: Predicate): Refusal => ({
    rule,
    ...wording,
    detail: wording.text,
  });
  const gone = unavailable(node);
  const { os, architecture } = node.platform;
  const own = room.replicas.get(serviceId ?? '') ?? 0;
  const replicas = `${own} ${own === 1 ? 'replica' : 'replicas'}`;
  return [
    ...(gone === null
      ? []
      : [{ ...same('AVAILABILITY', predicate('is', unavailableStates[gone])), nodeState: gone }]),
    ...lacking(needs, room),
    ...(needs.plugins ?? [])
      .filter((plugin) => !hasPlugin(node, plugin))
      .map((plugin) => same('PLUGIN', predicate('lacks', `the plugin ${plugin.replace(/^\w+\//, '')}`))),
    ...needs.constraints
      .filter((constraint) => !matchesConstraint(constraint, node))
      .map((constraint) => ({
        ...same('CONSTRAINT', describeMismatch(constraint)),
        label: getRequiredLabel(constraint),
      })),
    ...(fitsPlatform(needs, node)
      ? []
      : [
          same(
            'PLATFORM',
            predicate('is', `${os}/${architectureOf(architecture)}, which the image does not support`),
          ),
        ]),
    ...(needs.hostPorts ?? [])
      .filter((port) => room.ports.has(port))
      .map((port) => same('HOST_PORT', predicate('has', `port ${port} in use by ${room.ports.get(port)}`))),
    ...(needs.maxReplicas > 0 && own >= needs.maxReplicas
      ? [
          same(
            'MAX_REPLICAS',
            predicate('has', `${replicas}, its maximum`, `${replicas} each, their maximum`),
          ),
        ]
      : []),
  ];
};

/** Whether constraints and platforms let its tasks run on the node. */
export const fits = (service: Needs, node: NodeObservation): boolean =>
  matchesAllConstraints(service.constraints, node) && fitsPlatform(service, node);

/** A service of which each node runs one: its tasks stop and start, they do not move. */
export const isGlobal = ({ modes }: Pick<Service, 'modes'>): boolean =>
  modes.some((mode) => mode.startsWith('Global'));

/** How many more tasks of the service the node takes. */
export const roomFor = (needs: Needs, serviceId: string | null, room: Room): number => {
  if (refusalsOf(needs, serviceId, room).length > 0) return 0;
  const share = (free: number, each: number): number =>
    each === 0 ? Number.POSITIVE_INFINITY : Math.floor(free / each);
  return Math.min(
    share(room.nanoCpus, needs.nanoCpus),
    share(room.memoryBytes, needs.memoryBytes),
    ...Object.entries(needs.generic ?? {}).map(([kind, each]) => share(room.generic[kind] ?? 0, each)),
    needs.maxReplicas === 0
      ? Number.POSITIVE_INFINITY
      : needs.maxReplicas - (room.replicas.get(serviceId ?? '') ?? 0),
    (needs.hostPorts ?? []).length > 0 ? 1 : Number.POSITIVE_INFINITY,
  );
};
