// Decides on which nodes a service's local data is, and whether its tasks have moved away from it. All
// functions are pure.

import type { LocalData } from '../../../../operations/service-impact.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { expandSource, type HostResources, isSharedOn } from '../../../nodes/impact/local-data.ts';
import type { ImpactService } from '../../../nodes/impact/state.ts';
import { hasCompleted, hasNotEnded, isRunning, type Task } from '../../../tasks/tasks.ts';

/** A volume or bind source on the node where a slot of a service has used it. */
export type DataHome = LocalData & {
  /** The host outlives the ids of its node and cluster. Null or absent if the node has no agent. */
  hostId?: string | null;
  /** A home has none once its replica was scaled away, unless its name contains the slot. */
  slot: number | null;
  /** The mount's source in the spec, before templates are expanded. */
  mount: string;
  /** Whether it is network storage. Null if the host did not report it. */
  isShared: boolean | null;
  /**
   * Where the slot runs instead, and since when. Null while the data is in use or the slot gets no task. `isPast`
   * means that it had already moved when Skep first looked.
   */
  move: { nodeId: string; hostname: string; source: string; at: string; isPast?: true } | null;
};

type HostedNode = NodeObservation & { hostId?: string | null };

export type HomeContext = {
  service: ImpactService;
  tasks: readonly Task[];
  nodes: ReadonlyMap<string, HostedNode>;
  resources: ReadonlyMap<string, HostResources>;
  /** The number of slots that Docker refills however their tasks end. */
  refilledSlots?: number;
  /** The service ends by itself and runs again, so a run may be over before any read sees it. */
  isScheduled?: boolean;
};

/** Task history older than this is not used, so that an upgrade does not report long-settled moves. */
const maxHistoryMs = 24 * 3_600_000;

export const hasRun = ({ containerId, state }: Task): boolean =>
  containerId !== null && ['RUNNING', 'SHUTDOWN'].includes(state);

/** Returns null if the host did not report the source. A socket or device counts as shared: it holds no data. */
export const getReportedSharing = (
  { kind, source }: Pick<LocalData, 'kind' | 'source'>,
  resources: HostResources | undefined,
): boolean | null => {
  if (kind === 'VOLUME') return resources?.volumes.get(source)?.isShared ?? null;
  const state = resources?.paths.get(source);
  return state === undefined || state === 'MISSING' ? null : state !== 'LOCAL';
};

const mountsSource = ({ spec }: Task, source: string): boolean =>
  (Object(spec.ContainerSpec).Mounts ?? []).some(({ Source }: { Source?: string }) => Source === source);

/** Returns the places at which a task uses data. */
const listPlaces = ({ service, nodes, resources }: HomeContext, task: Task): DataHome[] => {
  const node = nodes.get(task.nodeId ?? '');
  if (!node) return [];
  return service.mounts
    .filter(({ holdsData, source }) => holdsData && mountsSource(task, source))
    .map(({ kind, source: mount }) => {
      const source = expandSource(mount, { service, node, slot: task.slot });
      const isShared = getReportedSharing({ kind, source }, resources.get(node.id));
      const { id: nodeId, hostname, hostId } = node;
      return {
        kind,
        source,
        nodeId,
        hostname,
        ...(hostId && { hostId }),
        slot: task.slot,
        mount,
        isShared,
        move: null,
      };
    });
};

/** Returns the places of the running tasks. */
export const listCurrentPlaces = (context: HomeContext): DataHome[] =>
  context.tasks.filter(isRunning).flatMap((task) => listPlaces(context, task));

/**
 * A host that joins again gets a new node id, and keeps its volumes. A blank machine can have the same hostname, so
 * that decides only for a machine without an agent.
 */
const isSameMachine = (home: DataHome, other: Pick<DataHome, 'hostId' | 'hostname'>): boolean =>
  home.hostId ? home.hostId === other.hostId : home.hostname === other.hostname;

export const isSamePlace = (home: DataHome, place: DataHome, nodes: HomeContext['nodes']): boolean =>
  home.source === place.source &&
  (home.nodeId === place.nodeId ||
    (isSameMachine(home, place) && nodes.get(home.nodeId)?.status.state !== 'READY'));

/** Whether neither the place nor its slot has a home yet. */
export const isNewPlace = (
  place: DataHome,
  homes: readonly DataHome[],
  nodes: HomeContext['nodes'],
): boolean =>
  !homes.some(
    (home) => isSamePlace(home, place, nodes) || (home.slot === place.slot && home.mount === place.mount),
  );

/** A host that has joined again is another node. */
export const findHomeNode = (
  { nodes }: Pick<HomeContext, 'nodes'>,
  home: DataHome,
): NodeObservation | undefined => {
  const original = nodes.get(home.nodeId);
  if (original?.status.state === 'READY') return original;
  return (
    [...nodes.values()].find((node) => isSameMachine(home, node) && node.status.state === 'READY') ?? original
  );
};

const dedupe = (homes: readonly DataHome[]): DataHome[] => [
  ...new Map(homes.map((home) => [`${home.nodeId} ${home.source}`, home])).values(),
];

/** Returns where each slot first ran, according to Docker's recent tasks. */
export const findHomesInHistory = (context: HomeContext, now: Date): DataHome[] => {
  const homes = new Map<string, DataHome>();
  const recent = context.tasks
    .filter((task) => hasRun(task) || (context.isScheduled && hasCompleted(task)))
    .filter((task) => isRunning(task) || now.getTime() - Date.parse(task.updatedAt) < maxHistoryMs)
    .sort((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt));
  for (const place of recent.flatMap((task) => listPlaces(context, task)))
    homes.set(`${place.slot} ${place.mount}`, place);
  return dedupe([...homes.values()]);
};

/**
 * A slot that has moved gets no second home, so that moving back resolves the move. Slots may swap nodes as long
 * as every home stays in use.
 */
export const updateHomes = (context: HomeContext, homes: readonly DataHome[], now: Date): DataHome[] => {
  const { service, tasks, nodes, resources, refilledSlots = 0 } = context;
  const places = listCurrentPlaces(context);
  const filledSlots = new Set(tasks.filter(hasNotEnded).map(({ slot }) => slot));
  const updated = homes.flatMap((home): DataHome[] => {
    const mount = service.mounts.find(({ source, holdsData }) => holdsData && source === home.mount);
    if (!mount) return [];
    const users = places.filter((place) => isSamePlace(home, place, nodes));
    const user = users.find(({ slot }) => slot === home.slot) ?? users[0];
    if (user)
      return [
        { ...user, slot: home.slot === null ? null : user.slot, isShared: user.isShared ?? home.isShared },
      ];
    const elsewhere = places.find((place) => place.slot === home.slot && place.mount === home.mount);
    if (!elsewhere) {
      // A read can fall between the end of a task and the creation of its successor.
      const isInUse = filledSlots.has(home.slot) || filledSlots.size < refilledSlots;
      return [isInUse ? home : { ...home, move: null }];
    }
    const { nodeId, hostname, source } = elsewhere;
    const isShared = elsewhere.isShared ?? home.isShared ?? isSharedOn(mount, source, resources.get(nodeId));
    if (isShared && home.isShared !== false) return [];
    const isPast = home.move?.isPast && home.move.nodeId === nodeId;
    const at = home.move?.at ?? now.toISOString();
    return [{ ...home, move: { nodeId, hostname, source, at, ...(isPast && { isPast }) } }];
  });
  return dedupe([...updated, ...places.filter((place) => isNewPlace(place, updated, nodes))]);
};
