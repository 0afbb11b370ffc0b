// What an action declares about itself. Code that treats some operations differently tests a trait, not their names.

/** How an action takes its target nodes, or the nodes of its target hosts, out of service. */
type OutOfService = {
  /** It waits until the nodes are empty, so another drain could move tasks onto them. */
  isDrain?: true;
  /** It processes one node at a time, over hours. Nodes that it has not started on are still in service. */
  isSequential?: true;
  /** It drains or demotes a node only to remove it, so those changes are not settings of the node. */
  isDecommission?: true;
  /** Its target nodes are removed from the cluster as they are. */
  isRemoval?: true;
  /** Its target hosts leave their swarm, so their nodes go Down without an outage. */
  isLeave?: true;
};

/** An action that writes nodes or services must decide on these. */
export type WriterTraits = {
  /** Other operations do not count on the nodes that it takes out of service. */
  outOfService: OutOfService | null;
  /**
   * When it waits for the tasks of its target services. If they do not start, the next change of one of those services
   * cancels it. An action that ends such a wait by itself declares `never`.
   */
  waitsForTasks: 'never' | 'afterAllTargets' | 'afterEachTarget';
};

export type Traits = Partial<WriterTraits> & {
  /**
   * What a grant for stacks allows (features/deploy/stacks/stack-limits.ts): nothing, the stacks or the objects that
   * `namedTargets` lists, or whatever the action authorizes itself.
   */
  stackAccess: 'none' | 'stack' | 'object' | 'self';
  /** An upgrade must not open it to the keys for stacks of 0.2.0 and earlier. */
  excludesLegacyKeys?: true;
  /** If its input names no stack, it selects the caller's stacks. */
  selectsOwnStacks?: true;
  /** Its input can change any field of a service, also one that reaches outside of the service's stack. */
  editsSpec?: true;
  /** It gives a service an earlier spec, also after the service was removed. */
  restoresSpec?: true;
  /** A rollback of one of its services cancels it at once, because the update may never finish. */
  yieldsToRollback?: true;
  /** It writes the record, the labels and the constraint of a pin one after the other, for its targets. */
  writesPins?: true;
  /** Its input may name a removed service, which then belongs to the stack that it was last in. */
  acceptsRemovedService?: true;
  /** It has its own rules for data, so the protection of a cluster refuses neither it nor its children. */
  checksDataItself?: true;
  /** It removes or revokes its only target, so the shared rules check what depends on that. */
  removesTarget?: true;
  /** It gives out a credential that outlasts the caller's session, so tokens are limited (token-refusal.ts). */
  issuesCredential?: 'signInLink' | 'installCommand';
  /** Its cluster is incomplete while it creates or ends the whole swarm. */
  wholeCluster?: 'rebuilds' | 'dissolves';
};
