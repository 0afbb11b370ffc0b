// What the test knows about the past: the changes of nodes, and the faults that it has caused.
import type { SwarmNode } from './engine-state.ts';

export type Actor = { kind: string; name?: string };
/** `mutation` is the one that was sent. It is null for docker, and for a command whose mutation does not matter. */
export type Author = {
  actor: Actor;
  reason: string | null;
  mutation: string | null;
  operationId?: string;
  /** The agent was killed during an install command's join, which a later operation has finished. */
  isInterrupted?: boolean;
};

export type NodeChange = {
  kind: 'JOINED' | 'LEFT' | 'REMOVED' | 'ROLE' | 'AVAILABILITY' | 'LABEL';
  nodeId: string;
  hostId: string | null;
  /** The name of the host at that time, or the hostname if the host was forgotten. */
  machineName: string;
  hostname: string;
  labelKey: string | null;
  old: string | null;
  new: string | null;
  author: Author;
  joinedWith?: Pick<SwarmNode, 'availability' | 'labels'>;
  /** It ends the drain in which a join sets labels. Only the events have it. */
  isInternal?: boolean;
  /** Skep decides whether to make it, and undoes it before anyone can look. */
  isOptional?: boolean;
  /** When it was made, if it was undone before the server started again. */
  undoneInGapAt?: Date;
};

/** A member that lost power. The times are those at which the steps began that caused and ended it. */
export type PowerFailure = {
  nodeId: string;
  hostId: string;
  causedAt: Date;
  end: { reason: 'RECOVERED' | 'REMOVED' | 'CLUSTER_GONE'; causedAt: Date } | null;
  /** Without a manager, nobody lists the node as Down, and Skep may record only a gap. */
  isOptional?: boolean;
};

/** A moment in which Skep cannot have seen the cluster. */
export type BlindMoment = { at: Date; cause: 'SERVER_DOWN' | 'NO_MANAGER' };
