// The messages between a server and its agents. They are JSON text frames on one WebSocket, which the agent
// opens.
// The agent sends `hello`, and the server responds with a signed `welcome`. After that the agent sends
// requests (`ask` on the wire), and each gets one response (`answer`) or one `failure` with the same id.
// After the `listen` request, the server also sends commands and audit log heads, and opens two-way channels
// (see channel.ts). Only the bytes of a volume travel in binary frames.
import * as z from 'zod/mini';
import { channelMessageSchema } from './channel.ts';
import type { DeepReadonly } from './deep-readonly.ts';
import { maxOverlapsPerRequest, overlapSchema } from './overlaps.ts';
import { maxPinWritesPerRequest, pinWriteSchema } from './pin-writes.ts';
import { reportSchema } from './report.ts';
import { usageSchema } from './usage.ts';

/** The WebSocket’s subprotocol. */
export const protocolName = 'skep-agent';

const stringSchema = z.string();
const nullByDefault = <T extends z.core.SomeType>(schema: T) => z._default(z.nullable(schema), null);

/**
 * How authentication is bound to the connection. With `tls-exporter`, both proofs cover a value that only the
 * two ends of this TLS 1.3 connection know (RFC 9266), so no certificate is checked. `none` means that there
 * is no TLS, or that a proxy terminates it.
 */
const bindingSchema = z.enum(['tls-exporter', 'none']);
export type Binding = z.infer<typeof bindingSchema>;

export const helloSchema = z.object({
  /** The host's id. It is omitted for enrolment. */
  agent: z.nullish(stringSchema.check(z.maxLength(100))),
  /** 32 random bytes, in base64url. */
  nonce: stringSchema.check(z.regex(/^[A-Za-z0-9_-]{43}$/)),
  binding: bindingSchema,
  version: z.optional(stringSchema),
});
export type Hello = z.infer<typeof helloSchema>;

const welcomeSchema = z.object({
  server: stringSchema,
  /** An Ed25519 key as SPKI DER in base64url, like all public keys in this protocol. */
  publicKey: stringSchema,
  nonce: stringSchema.check(z.minLength(22)),
  binding: bindingSchema,
  /** The generation of the server's audit log. It changes when a backup is restored. */
  generation: stringSchema.check(z.minLength(1)),
  /** The signature of the text from `formatServerProof`. */
  signature: stringSchema,
  /** True if commands may request a trace. */
  traces: z.optional(z.boolean()),
  /**
   * Set if several servers share a database: the number of takeovers so far, signed as in `formatTermProof`.
   */
  term: z.optional(z.object({ number: z.number(), signature: stringSchema })),
});
export type Welcome = z.infer<typeof welcomeSchema>;

/** The values that both sides know about a connection before either is authenticated. */
export type HandshakeContext = {
  /** The host's id. It is empty during enrolment. */
  host: string;
  nonce: string;
  serverNonce: string;
  /** 32 bytes of the TLS exporter `EXPORTER-Channel-Binding` in base64url, or `none`. */
  channel: string;
};

/** The text that the server signs in `welcome`. */
export const formatServerProof = (
  { host, nonce, serverNonce, channel }: HandshakeContext,
  generation: string,
): string => ['skep-server-v2', host, nonce, serverNonce, channel, generation].join('\n');

/**
 * The text that the server signs in `welcome.term`. An agent refuses a server whose term is lower than the
 * last one it saw.
 */
export const formatTermProof = ({ nonce, serverNonce, channel }: HandshakeContext, term: number): string =>
  ['skep-term-v1', nonce, serverNonce, channel, term].join('\n');

/** The text that the agent signs in `attach`. */
export const formatAgentProof = (
  { host, nonce, serverNonce, channel }: HandshakeContext,
  { bootId, engineId }: { bootId: string; engineId: string | null },
): string => ['skep-agent-v2', host, nonce, serverNonce, channel, bootId, engineId ?? ''].join('\n');

/**
 * The state of the server's audit log at one record, whose hash covers all earlier records. Agents store
 * these heads, so that a rewritten log is detected even if it was signed with the server's own key.
 */
export const signedHeadSchema = z.object({
  /** The id of the installation. */
  server: stringSchema,
  /** The generation of the database. Restoring a backup starts a new one, which branches off the old. */
  generation: stringSchema,
  seq: z.number(),
  hash: stringSchema,
  /** The time of signing, in ISO 8601. */
  at: stringSchema,
  /** The Ed25519 signature of the text from `formatAuditHead`, in base64url. */
  signature: stringSchema,
});
export type SignedHead = z.infer<typeof signedHeadSchema>;

/**
 * Starts the refusal of `enrol` for a secret that will never work again. The words must not change: the install script
 * and agents up to 0.5.0 recognize them, and servers up to 0.5.0 send no `isSecretRevoked`.
 */
export const revokedSecretMessage = 'the enrolment secret is revoked';

export const failureCodes = [
  'NOT_IN_SWARM',
  'NOT_MANAGER',
  'ALREADY_IN_SWARM',
  'NO_LEADER',
  'HAS_QUORUM',
  'SWARM_LOCKED',
  'OUT_OF_SEQUENCE',
  'LAST_MANAGER',
  'WOULD_LOSE_QUORUM',
  'NOT_IN_RAFT_YET',
  'NODE_NOT_FOUND',
  'NODE_IS_MANAGER',
  'NODE_NOT_DOWN',
  'SERVICE_NOT_FOUND',
  'NO_PREVIOUS_SPEC',
  'LEAVE_NEEDS_DEMOTION',
  'JOIN_TOKEN_INVALID',
  'CA_MISMATCH',
  'CERTIFICATES_EXPIRED',
  'SWARM_UNSUPPORTED',
  'UNLOCK_KEY_INVALID',
  'MANAGER_UNREACHABLE',
  'NAME_TAKEN',
  'IN_USE',
  'NOT_FOUND',
  'JOIN_PENDING',
  'INVALID_ARGUMENT',
  'ENGINE_UNREACHABLE',
  'ENGINE_TIMEOUT',
  'ENGINE_BAD_ANSWER',
  'ENGINE_ERROR',
  'NOT_ALLOWED',
  'EXPIRED',
  'INTERRUPTED',
  'JOURNAL_FAILED',
  'VOLUME_UNSUPPORTED',
  'VOLUME_CHANGED',
  'COPY_DAMAGED',
  'DISK_FULL',
  'FLUSH_FAILED',
] as const;
export type FailureCode = (typeof failureCodes)[number];

/**
 * DONE: the change was made or was not needed. FAILED: the engine refused, and nothing changed. REFUSED: the
 * agent refused and did not call the engine. UNKNOWN: the engine was called but its response is unknown, so
 * the change may have happened or may still happen.
 */
const commandOutcomes = ['DONE', 'FAILED', 'REFUSED', 'UNKNOWN'] as const;
export type CommandOutcome = (typeof commandOutcomes)[number];

const engineTimesSchema = z.object({
  /** The duration of the whole command. */
  tookMs: z.number(),
  /** The first 100 engine calls. In `path`, names and ids are replaced by {id}. */
  calls: z.array(
    z.object({
      method: stringSchema,
      path: stringSchema,
      status: z.nullish(z.number()),
      offsetMs: z.number(),
      durationMs: z.number(),
    }),
  ),
});
export type EngineTimes = DeepReadonly<z.infer<typeof engineTimesSchema>>;

/**
 * An event of a task's container. `action` is start, die, oom, or a health status such as `health_status:
 * healthy`.
 */
const containerEventSchema = z.object({
  action: stringSchema,
  task: stringSchema,
  service: stringSchema,
  /** Set for `die`. */
  exitCode: nullByDefault(z.number()),
});
export type ContainerEvent = z.infer<typeof containerEventSchema>;

/**
 * The state of the join that the host's install command makes. `none`: the line changed only the agent. `failed` can
 * still become `joined`. `message` is the cause, or the warnings of `joined`, and may be empty.
 */
const joinStatusSchema = z.object({
  state: z.enum(['waiting', 'joined', 'failed', 'none']),
  message: stringSchema,
});
export type JoinStatus = z.infer<typeof joinStatusSchema>;

const emptySchema = z.object({});

/** How many seconds the tasks of a leaving host get to move. */
export const leaveDeadlineSchema = z.int().check(z.minimum(1), z.maximum(3_600));
/** The server closes the connection of an ephemeral host with this code once it has removed the host. */
export const hostRemovedCloseCode = 4410;

/**
 * The requests that an agent can send, each with the schemas of its input and its response (`answer`). All
 * except `enrol` and `attach` require `attach` first.
 */
export const agentRequests = {
  /** Exchanges an enrolment secret for an identity, on a connection whose `hello` named no agent. */
  enrol: {
    input: z.object({
      secret: stringSchema,
      publicKey: stringSchema,
      hostname: stringSchema,
      engineId: nullByDefault(stringSchema),
    }),
    answer: z.object({ host: stringSchema.check(z.minLength(1)), name: stringSchema }),
  },
  /** Proves possession of the agent's key. `head` is the newest audit log head that the agent has stored. */
  attach: {
    input: z.object({
      signature: stringSchema,
      bootId: stringSchema,
      engineId: nullByDefault(stringSchema),
      /** It only names a clone in messages. Agents up to 0.4.0 omit it. */
      hostname: z.optional(stringSchema),
      head: nullByDefault(signedHeadSchema),
    }),
    /**
     * `recall` is true if the server's database was restored, so it needs to know which commands ran since
     * the backup.
     */
    answer: z.object({
      host: stringSchema,
      heartbeatSeconds: z.number().check(z.positive()),
      recall: z.boolean(),
      /** True if the host may send `leave`. */
      isEphemeral: z.optional(z.boolean()),
    }),
  },
  /**
   * Subscribes to commands and heads. Commands without a result are sent first, with their original ids. `join` is
   * set if the host's install command joins hosts, and the server then sends each change of it.
   */
  listen: { input: emptySchema, answer: z.object({ join: z.optional(joinStatusSchema) }) },
  report: { input: reportSchema, answer: emptySchema },
  /** The response sets when to send the next usage report. */
  usage: { input: usageSchema, answer: z.object({ nextInMs: z.number().check(z.positive()) }) },
  /**
   * Reports overlaps when they begin and when they end. The server responds once it has stored those that concern
   * protected data. It cannot judge `deferredIds` yet, so the agent sends them again. Servers up to 0.6.0 refuse it.
   */
  overlaps: {
    input: z.object({ overlaps: z.array(overlapSchema).check(z.maxLength(maxOverlapsPerRequest)) }),
    answer: z.object({ deferredIds: z.array(stringSchema) }),
  },
  /** Forwards engine events. The server responds once it has published the nodes in `seen`. */
  notice: {
    input: z.object({
      nodes: z.array(stringSchema),
      /** True if the event stream was interrupted and has just reconnected. */
      gap: z.boolean(),
      /**
       * The results of GET /nodes/{id} for some of `nodes`, read after their events. The server reads the
       * others.
       */
      seen: z._default(z.array(z.unknown()), []),
      /** The kinds of other objects that changed: SERVICE, NETWORK, SECRET or CONFIG. */
      objects: z._default(z.array(stringSchema), []),
      /** The ids of the changed services. */
      services: z._default(z.array(stringSchema), []),
      /** Events of task containers on this host. */
      containers: z._default(z.array(containerEventSchema), []),
    }),
    answer: emptySchema,
  },
  /**
   * Reports the outcome of a command. It may be repeated, and the first report counts. `seen` is the state
   * read after the effect. `engine` is set if a trace was requested.
   */
  complete: {
    input: z.object({
      command: stringSchema,
      outcome: z.enum(commandOutcomes),
      result: z.optional(z.unknown()),
      failure: nullByDefault(z.object({ code: z.enum(failureCodes), message: stringSchema })),
      seen: z.optional(z.unknown()),
      engine: nullByDefault(engineTimesSchema),
    }),
    answer: emptySchema,
  },
  /**
   * Asks for the decommission of the agent's own host, which must be ephemeral. The agent repeats the request with
   * the same `requestId` until the host has left or the request fails.
   */
  leave: {
    input: z.object({ requestId: stringSchema.check(z.maxLength(50)), deadlineSeconds: leaveDeadlineSchema }),
    answer: z.object({ hasLeft: z.boolean() }),
  },
  /** Reports holds and releases of pins. It may be repeated. Only a server that has sent HoldPins gets it. */
  pinWrites: {
    input: z.object({ writes: z.array(pinWriteSchema).check(z.maxLength(maxPinWritesPerRequest)) }),
    answer: emptySchema,
  },
  /** Sends the latest effects in the agent's journal, without secrets, to a restored server. */
  recall: {
    input: z.object({
      commands: z.array(
        z.object({
          id: stringSchema,
          kind: stringSchema,
          /** When the command was accepted, in milliseconds since the Unix epoch. */
          at: z.number(),
          outcome: nullByDefault(z.enum(commandOutcomes)),
          args: z.optional(z.unknown()),
        }),
      ),
    }),
    answer: emptySchema,
  },
  /**
   * Sends the agent's stored heads, newest last. `ask` is the id of the server's request, if any. `refused`
   * is a head that contradicts the last stored one.
   */
  witness: {
    input: z.object({
      ask: nullByDefault(stringSchema),
      heads: z.array(signedHeadSchema),
      refused: nullByDefault(signedHeadSchema),
    }),
    answer: emptySchema,
  },
} as const;

export type RequestName = keyof typeof agentRequests;
/** The input of a request as the agent sends it, where fields with defaults are optional. */
export type RequestInput<Name extends RequestName> = DeepReadonly<
  z.input<(typeof agentRequests)[Name]['input']>
>;
/** The input of a request after parsing, with defaults applied. */
export type ParsedRequest<Name extends RequestName> = DeepReadonly<
  z.output<(typeof agentRequests)[Name]['input']>
>;
export type RequestResult<Name extends RequestName> = z.output<(typeof agentRequests)[Name]['answer']>;
export type Notice = ParsedRequest<'notice'>;

/**
 * A command on the wire. Its body is validated separately, so that an agent can refuse a command that is too
 * new by name.
 */
const commandEnvelopeSchema = z.object({
  id: stringSchema,
  /** The agent must not start the command later than this after receiving it. */
  expiresInMs: z.number(),
  /** If true, the result includes the engine calls. */
  trace: z._default(z.boolean(), false),
  body: z.looseObject({ kind: stringSchema }),
});

/**
 * `head` is a head for the agent to store. `ask` is a request id, under which the agent must send all its
 * stored heads.
 */
const headNoticeSchema = z.object({
  head: nullByDefault(signedHeadSchema),
  ask: nullByDefault(stringSchema),
});
export type HeadNotice = z.infer<typeof headNoticeSchema>;

export const agentMessageSchema = z.union([
  z.object({ hello: z.unknown() }),
  z.object({ id: z.number(), ask: stringSchema, input: z.unknown() }),
  channelMessageSchema,
]);

export const serverMessageSchema = z.union([
  z.object({ welcome: welcomeSchema }),
  z.object({
    id: z.number(),
    failure: z.object({
      code: stringSchema,
      message: stringSchema,
      /** Set if `enrol` is refused because of its secret. Servers up to 0.5.0 omit it. */
      isSecretRevoked: z.optional(z.boolean()),
    }),
  }),
  z.object({ id: z.number(), answer: z.unknown() }),
  z.object({ command: commandEnvelopeSchema }),
  z.object({ head: headNoticeSchema }),
  z.object({ join: joinStatusSchema }),
  /**
   * Opens a channel. Its body is validated separately, like that of a command. `window` is the agent's send
   * window.
   */
  z.object({
    open: z.object({
      channel: stringSchema,
      window: z.optional(z.number()),
      body: z.looseObject({ kind: stringSchema }),
    }),
  }),
  channelMessageSchema,
]);
