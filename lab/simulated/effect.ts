// The types of the simulation's journal, which records every change.

/** How a change affected the quorum. It is set for the paths `raft` and `left`. */
export type QuorumEffect = {
  /**
   * `before` and `after` are true if a majority of the members could reach each other before and after the
   * change.
   */
  readonly before: boolean;
  readonly after: boolean;
  /**
   * Whether a majority remains according to the reachability that managers report, which lags by seconds when
   * one is disconnected.
   */
  readonly reportedAfter: boolean;
};

/** A change that actually took effect in a swarm. */
export type Effect = {
  /** The position in the order of changes, starting at 1. */
  readonly seq: number;
  /** Milliseconds since 1970. */
  readonly at: number;
  /**
   * The hostname of the engine that received the request, or null for a change that the raft group made by
   * itself.
   */
  readonly through: string | null;
  readonly cluster: string;
  /** The node id, or the cluster id for changes of the spec and the tokens. */
  readonly subject: string;
  /** `role`, `availability`, `labels.<key>`, `listed`, `joined`, `left`, `raft`, `token.worker`, `token.manager`, `spec`. */
  readonly path: string;
  readonly old: unknown;
  readonly new: unknown;
  readonly quorum?: QuorumEffect;
};
