// The actor of an audit record.

/**
 * PERSON: a signed-in user. ANONYMOUS: a caller without a valid key. AGENT: a host's agent. SYSTEM: the
 * server itself. EXTERNAL: a change made outside Skep. GIT_SOURCE: the sync of a stack that follows git.
 * INSTALL_LINE: an install command that joins or removes one of its hosts.
 */
type ActorKind =
  'API_KEY' | 'PERSON' | 'AGENT' | 'SYSTEM' | 'EXTERNAL' | 'ANONYMOUS' | 'GIT_SOURCE' | 'INSTALL_LINE';
export type Actor = {
  kind: ActorKind;
  id: string;
  name: string;
  /** The id of the OAuth client, if the person is authenticated by a token. Child operations inherit it. */
  client?: string;
};

/** The server acting on its own, for example at its first start. */
export const systemActor: Actor = { kind: 'SYSTEM', id: 'skep', name: 'Skep' };
/** The actor of automatic pins, and of the holds of pins. */
export const protectionActor: Actor = { kind: 'SYSTEM', id: 'protection', name: 'Cluster protection' };
/** The actor of changes made directly on the engine. Docker's events do not identify who made them. */
export const externalActor: Actor = { kind: 'EXTERNAL', id: 'external', name: 'outside Skep' };

/** The actor, id and source address of a request. */
export type Requester = {
  actor: Actor;
  requestId: string;
  sourceAddress: string | null;
  /** Set for a mutation that is sent in a session. */
  sessionId?: string;
  /** Set if an operation makes the request, as one of its steps. */
  parentId?: string;
  /**
   * Set for a root field or an action, which may use only the clusters in which the actor has its permission.
   * Without it, a request may use the clusters that the actor sees as a whole.
   */
  scope?: { permission: string; includesStackGrants: boolean };
};
