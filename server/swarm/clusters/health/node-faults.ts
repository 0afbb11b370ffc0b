// What keeps a Ready node from working. Watchers confirm these faults and store them with the node, so that they
// outlast a restart of the server. diagnose-node.ts turns them into its health.

/** `since` is in ISO 8601. */
type Fault<Cause> = { cause: Cause; since: string };

export type DiskFault = Fault<'DISK_FULL'>;

export type NetworkFault = Fault<'DATA_PATH_BLOCKED' | 'GOSSIP_BROKEN' | 'PATH_MTU_LOW'>;

export type TaskFault = Fault<'TASKS_REJECTED'>;

export type NodeFaults = { disk?: DiskFault; network?: NetworkFault; tasks?: TaskFault };

/** A full disk or a broken network can be why tasks are rejected, so they come first. */
export const getMainFault = ({
  disk,
  network,
  tasks,
}: NodeFaults = {}): DiskFault | NetworkFault | TaskFault | undefined => disk ?? network ?? tasks;
