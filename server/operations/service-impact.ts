// Describes what a change means for one service. An operation stores these with its impact.

/** From harmless to worst. */
export const serviceFates = {
  UNAFFECTED:
    'As many tasks run as before, at all times. A global service keeps its task on each remaining node.',
  DEGRADED: 'Fewer tasks run for a while, but at least one.',
  INTERRUPTED: 'No task runs for a while.',
  UNPLACEABLE: 'Tasks stop, and their replacements cannot run.',
  LEAVES_DATA: 'Tasks start on another node, without the data that they have now.',
} as const;
export type ServiceFate = keyof typeof serviceFates;

/** A volume or a bind-mounted folder that exists only on one node. */
export type LocalData = { kind: 'VOLUME' | 'BIND'; source: string; nodeId: string; hostname: string };

/** A volume that belongs to one task. `path` is null if the agent does not report it. */
export type AnonymousData = LocalData & {
  path: string | null;
  /** Null if no measurement has ended in time. Absent in the operations of 0.5.0 and earlier. */
  isEmpty?: boolean | null;
  /** The volume or folder that an update mounts at this path instead. */
  replacedBy?: string | undefined;
};

export type ServiceImpact = {
  serviceId: string;
  name: string;
  mode: 'REPLICATED' | 'GLOBAL' | 'REPLICATED_JOB' | 'GLOBAL_JOB';
  /** The worst that can happen. */
  fate: ServiceFate;
  /** False if the fate depends on the scheduler's choice. */
  isCertain: boolean;
  runningBefore: number;
  /** The fewest tasks that run at any time during the change. */
  minRunning: number;
  tasksStopping: number;
  /** The stopping tasks that need another node. */
  tasksMoving: number;
  /** The moving tasks whose replacements cannot run, at worst. */
  tasksUnplaced: number;
  /** How many tasks it should have afterwards. Only a change of the service that leaves tasks unplaced sets it. */
  tasksDesired?: number;
  /** The hostnames of the first few nodes that are likely to get the tasks. */
  likelyNodes: string[];
  /** The data of the stopping tasks, also if they do not move. */
  localData: LocalData[];
  /** The anonymous volumes of the stopping tasks that may hold data. */
  droppedData?: AnonymousData[];
  /** The mounts that two of its tasks must not write to at once, such as `volume dbdata`. */
  exclusiveMounts?: string[];
  /** Whether the old and the new task of a single replica may write to those mounts together. */
  hasTwoWriters?: boolean;
  /** The local volumes of replicas that stay, on which a replaced task may start too. */
  jointVolumes?: LocalData[];
  /** Whether its constraints allow no node other than the affected ones. */
  isTied: boolean;
  /** The hostnames of the nodes of its pin. It is absent if the service is not pinned. */
  pinnedTo?: string[];
  /** The hosts of a pin that would keep each replica with its local data. It is absent if no pin can. */
  pinHosts?: string[];
  /** Whether the change can leave it without any task, although that was not requested. Earlier versions omit it. */
  staysDown?: boolean;
  /** Whether all of its running tasks stop and none is replaced, requested or not. Earlier versions omit it. */
  isStopped?: boolean;
  /** Why replacements cannot run. */
  reason: string | null;
  summary: string;
  /** What could not be checked for this service. */
  unchecked: string[];
};

const fates = Object.keys(serviceFates);

/** Returns a higher number for a worse fate. */
export const getFateRank = (fate: ServiceFate): number => fates.indexOf(fate);

/** Sorts the worst first, then by name. */
export const compareServiceImpacts = (a: ServiceImpact, b: ServiceImpact): number =>
  getFateRank(b.fate) - getFateRank(a.fate) || (a.name < b.name ? -1 : 1);
