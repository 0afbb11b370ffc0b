// Results of the commands that read or change a swarm's own settings, tokens and keys.
import * as z from 'zod/mini';
import { dockerObject, strings } from './common.ts';

/** One event of GET /events. `timeNano` of an update equals the `UpdatedAt` that it gave the node. */
const nodeEventSchema = z.object({
  nodeId: z.string(),
  action: z.string(),
  attributes: z.record(z.string(), z.string()),
  timeNano: z.string().check(z.regex(/^\d{1,19}$/)),
});
export type NodeEvent = z.infer<typeof nodeEventSchema>;

/** `events` has the order of the engine's buffer. `isFull` means that the engine may have dropped older ones. */
const eventBufferSchema = z.object({
  events: z.array(nodeEventSchema).check(z.maxLength(10_000)),
  isFull: z.boolean(),
});
export type NodeEventBuffer = z.infer<typeof eventBufferSchema>;

/** Digests are SHA-256 in hex. */
export const readClusterResult = z.object({
  /** GET /swarm without the join tokens. */
  swarm: dockerObject,
  /** GET /nodes, or only the nodes that changed if `since` is set. */
  nodes: z.array(dockerObject),
  joinTokenDigests: z.object({ worker: z.string(), manager: z.string() }),
  /** Null if autolock is off. */
  unlockKeyDigest: z.nullish(z.string()),
  /** Identifies this list, for `known` in the next read. Older agents omit it, `since` and `gone`, and send all nodes. */
  state: z.nullish(z.string()),
  /** Equals `known` if the agent still has that list. */
  since: z.nullish(z.string()),
  /** The ids of the nodes that were removed after `since`. */
  gone: z.optional(strings),
  /** The engine's buffered events. Null unless requested and readable. Agents up to 0.3.0 omit them. */
  nodeEvents: z.nullish(eventBufferSchema),
});

/** The token is secret, so this result is never logged or journaled. */
export const readJoinTokenResult = z.object({
  token: z.string().check(z.startsWith('SWMTKN-')),
  address: z.string().check(z.minLength(1)),
});

/** The key is empty if autolock is off. It is secret, so this result is never logged or journaled. */
export const readUnlockKeyResult = z.object({ unlockKey: z.string() });

/** The digest of the new token. */
export const rotateJoinTokenResult = z.object({ digest: z.string() });

export const updateSwarmResult = z.object({
  changed: z.boolean(),
  attempts: z.number(),
  /** Paths such as `CAConfig.NodeCertExpiry`, with values in Docker's units. */
  changes: z.array(z.object({ path: z.string(), old: z.unknown(), new: z.unknown() })),
  /** Only sent if the unlock key was rotated. */
  unlockKeyDigest: z.nullish(z.string()),
});
