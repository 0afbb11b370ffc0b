// What keeps a Ready node from working. Watchers confirm these faults and store them with the node, so that they
// outlast a restart of the server. diagnose-node.ts turns them into its health.

/** `since` is in ISO 8601. */
type Fault<Cause> = { cause: Cause; since: string };

export type DiskFault = Fault<'DISK_FULL'>;

export type NetworkFault = Fault<
  'DATA_PATH_BLOCKED' | 'GOSSIP_BROKEN' | 'PATH_MTU_LOW' | 'SOURCE_ADDRESS_MISMATCH'
>;

export type AddressFault = Fault<'ADDRESS_CHANGED' | 'OVERLAY_NOT_STARTED'> & {
  /** The address that the engine advertises. */
  address: string;
  /** The address that has taken its place on the host, if any. */
  newAddress: string | null;
  /** Whether the engine has kept a lost address through a restart, so that another restart would not help. */
  isFixed: boolean;
};

/** A task that a node has rejected. `createdAt` is by the managers' clock. */
export type RejectedTask = { serviceId: string; image: string | null; error: string; createdAt: string };

/** The error with which a node's engine fails to look up an image that another node finds. */
export type RegistryFault = { image: string; error: string };

export type TaskFault = Fault<'TASKS_REJECTED'> & {
  /** One task of each service. Docker prunes the tasks themselves. */
  tasks: readonly RejectedTask[];
  registry: RegistryFault | null;
  /** The run of the engine that rejected them. It is null for a node without an agent. */
  engineRun: { bootId: string; marker?: string | undefined } | null;
};

/** `witness` is the hostname of a node that pulled the image at once. */
export type PullFault = Fault<'PULL_STALLED'> & { image: string; witness: string };

export type NodeFaults = {
  disk?: DiskFault;
  address?: AddressFault;
  network?: NetworkFault;
  tasks?: TaskFault;
  pull?: PullFault;
};

/** A full disk or a broken network can be why tasks are rejected, so they come first. */
export const getMainFault = ({
  disk,
  address,
  network,
  tasks,
  pull,
}: NodeFaults = {}): NodeFaults[keyof NodeFaults] => disk ?? address ?? network ?? tasks ?? pull;
