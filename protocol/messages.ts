// The messages between a server and its agents: JSON in the text frames of one WebSocket, which the agent opens.
//
// The agent greets with `hello`, and the server answers `welcome`, signed. From then on the agent asks, and each ask gets
// one answer or one failure with its id. After `listen` the server tells of commands and of heads of its history, and opens
// channels (channel.ts), over which both send.
import * as z from 'zod/mini';
import { channelMessageSchema } from './channel.ts';
import type { DeepReadonly } from './fixed.ts';
import { report } from './report.ts';
import { usage } from './usage.ts';

/** The WebSocket’s subprotocol. */
export const protocolName = 'skep-agent';

const text = z.string();
const maybe = <T extends z.core.SomeType>(shape: T) => z._default(z.nullable(shape), null);

/**
 * How the two know each other over TLS. `tls-exporter`: both proofs are over what only the two ends of this TLS 1.3
 * connection know (RFC 9266), so no certificate is looked at. `none`: there is no TLS, or a proxy ends it.
 */
const binding = z.enum(['tls-exporter', 'none']);
export type Binding = z.infer<typeof binding>;

export const hello = z.object({
  /** The host’s id; left out to enrol. */
  agent: z.nullish(text.check(z.maxLength(100))),
  /** 32 random bytes, in base64url. */
  nonce: text.check(z.regex(/^[A-Za-z0-9_-]{43}$/)),
  binding,
  version: z.optional(text),
});
export type Hello = z.infer<typeof hello>;

export const welcome = z.object({
  server: text,
  /** Ed25519, SPKI DER in base64url, as all public keys here. */
  publicKey: text,
  nonce: text.check(z.minLength(22)),
  binding,
  /** Of the server’s history: changes when a backup is restored. */
  generation: text.check(z.minLength(1)),
  /** Over `serverProof`. */
  signature: text,
  /** Commands may ask for a trace. */
  traces: z.optional(z.boolean()),
  /** Where several servers share a database: how many have taken over so far, signed over `termProof`. */
  term: z.optional(z.object({ number: z.number(), signature: text })),
});
export type Welcome = z.infer<typeof welcome>;

/** What both sides know of a connection before anything is proven. */
export type Opening = {
  /** Empty on an enrolling connection. */
  host: string;
  nonce: string;
  serverNonce: string;
  /** 32 bytes of the TLS exporter `EXPORTER-Channel-Binding` in base64url, or `none`. */
  channel: string;
};

/** The text that the server signs in `welcome`. */
export const serverProof = ({ host, nonce, serverNonce, channel }: Opening, generation: string): string =>
  ['skep-server-v2', host, nonce, serverNonce, channel, generation].join('\n');

/** The text that the server signs in `welcome.term`: an agent refuses a server that is of an earlier term than the last. */
export const termProof = ({ nonce, serverNonce, channel }: Opening, term: number): string =>
  ['skep-term-v1', nonce, serverNonce, channel, term].join('\n');

/** The text that the agent signs in `attach`. */
export const agentProof = (
  { host, nonce, serverNonce, channel }: Opening,
  { bootId, engineId }: { bootId: string; engineId: string | null },
): string => ['skep-agent-v2', host, nonce, serverNonce, channel, bootId, engineId ?? ''].join('\n');

/**
 * The state of the server’s history at one record; its hash covers all records before. Agents keep it, so that a history
 * that was rewritten, even with the server’s own key, meets somebody who knows better.
 */
export const signedHead = z.object({
  /** Id of the installation. */
  server: text,
  /** Which life of the database: a restored backup begins a new one, as a branch. */
  generation: text,
  seq: z.number(),
  hash: text,
  /** When it was signed, ISO 8601. */
  at: text,
  /** Ed25519 over `headText`, in base64url. */
  signature: text,
});
export type SignedHead = z.infer<typeof signedHead>;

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
] as const;
export type FailureCode = (typeof failureCodes)[number];

/**
 * DONE: done, or nothing had to be changed. FAILED: the engine refused, nothing changed. REFUSED: the agent did, nothing
 * was sent. UNKNOWN: sent, and no answer is known: it may have happened, or may still happen.
 */
export const outcomes = ['DONE', 'FAILED', 'REFUSED', 'UNKNOWN'] as const;
export type CommandOutcome = (typeof outcomes)[number];

const engineTimes = z.object({
  /** Milliseconds from the command’s begin to its end. */
  tookMs: z.number(),
  /** The first 100. `path`: with {id} in the place of names and ids. */
  calls: z.array(
    z.object({
      method: text,
      path: text,
      status: z.nullish(z.number()),
      offsetMs: z.number(),
      durationMs: z.number(),
    }),
  ),
});
export type EngineTimes = DeepReadonly<z.infer<typeof engineTimes>>;

/** Of the container of a task. `action`: start, die, oom, or `health_status: healthy` and the like. */
const containerEvent = z.object({
  action: text,
  task: text,
  service: text,
  /** Of `die`. */
  exitCode: maybe(z.number()),
});
export type ContainerEvent = z.infer<typeof containerEvent>;

const nothing = z.object({});

/** All that an agent can ask: what it says, and what it is answered. All but `enrol` and `attach` need `attach` first. */
export const asks = {
  /** Exchanges an enrolment secret for an identity, on a connection whose `hello` named no agent. */
  enrol: {
    input: z.object({ secret: text, publicKey: text, hostname: text, engineId: maybe(text) }),
    answer: z.object({ host: text.check(z.minLength(1)), name: text }),
  },
  /** Proves the agent’s key. `head`: the newest that it keeps. */
  attach: {
    input: z.object({ signature: text, bootId: text, engineId: maybe(text), head: maybe(signedHead) }),
    /** `recall`: the server’s database was restored, so it wants to know what was carried out since. */
    answer: z.object({
      host: text,
      heartbeatSeconds: z.number().check(z.positive()),
      recall: z.boolean(),
    }),
  },
  /** From now on commands and heads may come. Those without a result come first, under their old ids. */
  listen: { input: nothing, answer: nothing },
  report: { input: report, answer: nothing },
  /** Answered with when to tell it again. */
  usage: { input: usage, answer: z.object({ nextInMs: z.number().check(z.positive()) }) },
  /** The engine told of something. Answered when the nodes in `seen` are published. */
  notice: {
    input: z.object({
      nodes: z.array(text),
      /** The stream of events was broken and has just begun again. */
      gap: z.boolean(),
      /** GET /nodes/{id} of some of `nodes`, read after their events; the server reads the others. */
      seen: z._default(z.array(z.unknown()), []),
      /** Kinds of other objects that changed: SERVICE, NETWORK, SECRET, CONFIG. */
      objects: z._default(z.array(text), []),
      /** Ids of the services among them. */
      services: z._default(z.array(text), []),
      /** What happened to containers of tasks on this host. */
      containers: z._default(z.array(containerEvent), []),
    }),
    answer: nothing,
  },
  /** How a command ended. May be said again: the first counts. `seen`: read after the effect; `engine`: if asked for. */
  complete: {
    input: z.object({
      command: text,
      outcome: z.enum(outcomes),
      result: z.optional(z.unknown()),
      failure: maybe(z.object({ code: z.enum(failureCodes), message: text })),
      seen: z.optional(z.unknown()),
      engine: maybe(engineTimes),
    }),
    answer: nothing,
  },
  /** The latest effects of the agent’s journal, without secrets, for a restored server. */
  recall: {
    input: z.object({
      commands: z.array(
        z.object({
          id: text,
          kind: text,
          /** When it was accepted, in milliseconds since 1970. */
          at: z.number(),
          outcome: maybe(z.enum(outcomes)),
          args: z.optional(z.unknown()),
        }),
      ),
    }),
    answer: nothing,
  },
  /** Heads that the agent keeps, newest last; `refused`: one that the last of them contradicts. */
  witness: {
    input: z.object({ ask: maybe(text), heads: z.array(signedHead), refused: maybe(signedHead) }),
    answer: nothing,
  },
} as const;

export type AskName = keyof typeof asks;
/** As it is said; what may be left out may be. */
export type AskInput<Name extends AskName> = DeepReadonly<z.input<(typeof asks)[Name]['input']>>;
/** As it is read. */
export type Asked<Name extends AskName> = DeepReadonly<z.output<(typeof asks)[Name]['input']>>;
export type Answer<Name extends AskName> = z.output<(typeof asks)[Name]['answer']>;
export type Notice = Asked<'notice'>;

/** A command as it is sent. Its body is checked apart, so that one that is too new can be refused by name. */
export const envelope = z.object({
  id: text,
  /** Not to be begun later than this after its arrival. */
  expiresInMs: z.number(),
  /** The calls of the engine are to be told with the result. */
  trace: z._default(z.boolean(), false),
  body: z.looseObject({ kind: text }),
});

/** `head`: to be kept. `ask`: to be answered, under this id, with all heads that are kept. */
export const headNotice = z.object({ head: maybe(signedHead), ask: maybe(text) });
export type HeadNotice = z.infer<typeof headNotice>;

export const fromAgent = z.union([
  z.object({ hello: z.unknown() }),
  z.object({ id: z.number(), ask: text, input: z.unknown() }),
  channelMessageSchema,
]);

export const fromServer = z.union([
  z.object({ welcome }),
  z.object({ id: z.number(), failure: z.object({ code: text, message: text }) }),
  z.object({ id: z.number(), answer: z.unknown() }),
  z.object({ command: envelope }),
  z.object({ head: headNotice }),
  /** Opens a channel; its body is checked apart, as that of a command. `window`: how much the agent may send ahead. */
  z.object({
    open: z.object({ channel: text, window: z.optional(z.number()), body: z.looseObject({ kind: text }) }),
  }),
  channelMessageSchema,
]);
