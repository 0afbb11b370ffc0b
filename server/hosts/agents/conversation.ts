// What the server and one agent have to say to each other, whatever the form: proofs, enrolment, answers to what it asks.
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import type { ChannelMessage } from '../../../protocol/channel.ts';
import {
  agentRequests,
  formatAgentProof,
  formatServerProof,
  formatTermProof,
  type HandshakeContext,
  type HeadNotice,
  helloSchema,
  type Notice,
  type ParsedRequest,
  type RequestName,
  type RequestResult,
  type Welcome,
} from '../../../protocol/messages.ts';
import { heartbeatSeconds } from '../../../protocol/timing.ts';
import type { Usage } from '../../../protocol/usage.ts';
import type { Clock } from '../../../shared/clock.ts';
import { anonymous, type Denials } from '../../audit/denials.ts';
import { failpoint } from '../../platform/failpoints.ts';
import { Failure } from '../../platform/failure.ts';
import type { Log } from '../../platform/log.ts';
import type { Enrolments } from '../enrolments.ts';
import { checkSize } from '../host.ts';
import type { Hosts } from '../registry.ts';
import type { AgentAdmission } from './admission.ts';
import { createLink, type Envelope, type Link, type Links } from './agent-connections.ts';
import type { Channels } from './channels.ts';
import type { Commands } from './commands.ts';
import { createConnectionLog } from './connection-log.ts';
import type { Witnesses } from './history-witness.ts';
import type { IdentityRule } from './identity-rule.ts';
import type { RejectedAgents } from './rejected-agents.ts';
import type { Branches } from './restored-server.ts';
import type { ServerIdentity } from './server-identity.ts';
import { proves } from './signature.ts';
import { linkSocketOf } from './socket.ts';
import { channelOf } from './tls-channel.ts';

/** Longer than an agent takes whose engine hangs, and than a probe of an older connection. */
const attachWithinMs = 30_000;
const maxRecalled = 500;
const maxHeads = 1_000;

export type Conversation = {
  /** Null: refused, and the socket is closed where there is a reason to give. */
  greet(payload: unknown): Welcome | null;
  /** @throws Failure UNAUTHENTICATED before `attach`, BAD_USER_INPUT, and what the ask itself is refused with. */
  answer(name: string, input: unknown): Promise<unknown>;
  /** Until the connection ends. @throws Failure UNAUTHENTICATED */
  commands(): AsyncGenerator<Envelope>;
  heads(): AsyncGenerator<HeadNotice>;
  /** What came over a channel. @throws Failure UNAUTHENTICATED */
  hear(message: ChannelMessage, size: number): void;
  /** The socket has closed. */
  end(): Promise<void>;
};

export type Converse = (socket: WebSocket, under: Socket, sourceAddress: string | null) => Conversation;

export type ConverseDeps = {
  identity: ServerIdentity;
  hosts: Hosts;
  links: Links;
  enrolments: Enrolments;
  rejectedAgents: RejectedAgents;
  commands: Commands;
  channels: Channels;
  witnesses: Witnesses;
  identityRule: IdentityRule;
  denials: Denials;
  branches: Branches;
  notice: (hostId: string, notice: Notice) => Promise<void>;
  /** @returns milliseconds until the agent tells it again. */
  usage: (hostId: string, usage: Usage) => number;
  admission: AgentAdmission;
  /** Of the server's history; a restore begins a new one. */
  generation: string;
  /** Null: no other server can take over. */
  term: number | null;
  /** Commands may ask for a trace. */
  traces: boolean;
  /** A proxy in front ends the TLS: agents cannot bind their proof to it. */
  behindProxy: boolean;
  clock: Clock;
  log: Log;
};

export const createConverse = ({
  identity,
  hosts,
  links,
  enrolments,
  rejectedAgents,
  commands,
  channels,
  witnesses,
  identityRule,
  denials,
  branches,
  notice,
  usage,
  admission,
  generation,
  term,
  traces,
  behindProxy,
  clock,
  log,
}: ConverseDeps): Converse => {
  const tellAttached = createConnectionLog(log, 'agent attached', 'agents attached');
  const tellGone = createConnectionLog(log, 'agent gone', 'agents gone');

  const gone = async (link: Link): Promise<void> => {
    if (!links.shut(link)) return;
    const host = hosts.find(link.hostId);
    tellGone({ host: link.hostId, name: host?.name ?? link.hostId });
    if (host && !host.revokedAt)
      await hosts
        .change(host.id, { status: 'DISCONNECTED', lastSeenAt: clock.now() })
        .catch((error: unknown) => log.warn({ err: error, host: host.id }, 'a disconnect was not stored'));
  };

  return (socket, under, sourceAddress) => {
    let opening: HandshakeContext | null = null;
    let link: Link | null = null;

    const attached = (): Link => {
      if (!link || link.ended.aborted)
        throw new Failure('UNAUTHENTICATED', 'attach first', 'prove the agent’s key before anything else');
      return link;
    };

    const attach = async (claim: ParsedRequest<'attach'>): Promise<RequestResult<'attach'>> => {
      const host = opening === null ? null : hosts.find(opening.host);
      const isProven =
        opening !== null &&
        host !== null &&
        !host.revokedAt &&
        (await proves(host.publicKey, formatAgentProof(opening, claim), claim.signature));
      if (!host || !isProven)
        throw new Failure(
          'UNAUTHENTICATED',
          'the host is unknown or revoked, or the signature is not from its key',
          'enrol it again',
        );
      const recall = await branches.compare(host, claim.head);
      const made = createLink(host.id, claim.bootId, linkSocketOf(socket));
      await identityRule.admit(host.id, claim, made).catch((error: unknown) => {
        links.shut(made);
        throw error;
      });
      link = made;
      admission.attached(socket);
      // It may have gone while the rule was looking at it: nobody would tell of its end.
      if (socket.readyState !== socket.OPEN) await gone(made);
      tellAttached({ host: host.id, name: host.name });
      await failpoint('agent.attached');
      return { host: host.id, heartbeatSeconds, recall };
    };

    /** Who is refused is on record, and shown beside the hosts. */
    const noting = async <T>(
      action: string,
      machine: { hostname: string; engineId: string | null },
      come: () => Promise<T>,
    ): Promise<T> => {
      const asked = { ...machine, sourceAddress };
      try {
        const done = await come();
        rejectedAgents.forget(asked);
        return done;
      } catch (error) {
        if (error instanceof Failure)
          denials.note({ action, actor: anonymous, failure: error, sourceAddress });
        return rejectedAgents.note(asked, error);
      }
    };

    const answers: { [Name in RequestName]: (input: ParsedRequest<Name>) => Promise<RequestResult<Name>> } = {
      enrol: (input) =>
        noting('enrolHost', input, async () => {
          const { id: host, name } = await enrolments.redeem({ ...input, sourceAddress });
          return { host, name };
        }),
      attach: (input) => {
        const hostname = hosts.find(opening?.host ?? '')?.name ?? '';
        return noting('attachAgent', { hostname, engineId: input.engineId }, () => attach(input));
      },
      listen: async () => ({}),
      report: async (input) => {
        const { hostId } = attached();
        checkSize(input);
        await identityRule.reported(hostId, input.engine?.id ?? null);
        await hosts.heard(hostId, input, clock.now());
        return {};
      },
      notice: async (input) => {
        await notice(attached().hostId, input);
        return {};
      },
      usage: async (input) => ({ nextInMs: usage(attached().hostId, input) }),
      complete: async ({ command, outcome, result = null, failure, seen = null, engine }) => {
        await commands.completed(attached().hostId, command, { outcome, result, failure, seen, engine });
        return {};
      },
      recall: async ({ commands: told }) => {
        const recalled = told.slice(-maxRecalled).map(({ at, args = null, ...one }) => ({
          ...one,
          args,
          at: new Date(at),
        }));
        await branches.recalled(attached().hostId, recalled);
        return {};
      },
      witness: async ({ heads, ...rest }) => {
        await witnesses.said(attached().hostId, { ...rest, heads: heads.slice(-maxHeads) });
        return {};
      },
    };
    const isAsk = (name: string): name is RequestName => Object.hasOwn(agentRequests, name);

    return {
      greet: (payload) => {
        const { data } = helloSchema.safeParse(payload ?? {});
        if (data === undefined) return null;
        const channel = channelOf(under, data.binding, behindProxy);
        if (!channel) {
          socket.close(4403, 'this channel allows no proof of the key');
          return null;
        }
        opening = {
          host: data.agent ?? '',
          nonce: data.nonce,
          serverNonce: randomBytes(32).toString('base64url'),
          channel: channel.value,
        };
        setTimeout(() => link ?? socket.close(4408, 'not attached in time'), attachWithinMs).unref();
        return {
          server: identity.id,
          publicKey: identity.publicKey,
          nonce: opening.serverNonce,
          binding: channel.binding,
          generation,
          ...(traces ? { traces } : {}),
          ...(term !== null && {
            term: { number: term, signature: identity.sign(formatTermProof(opening, term)) },
          }),
          signature: identity.sign(formatServerProof(opening, generation)),
        };
      },
      answer: async (name, input) => {
        if (!isAsk(name)) throw new Failure('BAD_USER_INPUT', `agents cannot ask for ${name.slice(0, 50)}`);
        if (name !== 'enrol' && name !== 'attach') attached();
        const { data, error } = agentRequests[name].input.safeParse(input);
        if (error)
          throw new Failure(
            'BAD_USER_INPUT',
            `${name}: ${error.issues[0]?.path.join('.')} is not as it has to be`,
          );
        return (answers[name] as (input: unknown) => Promise<unknown>)(data);
      },
      commands: () => attached().commands(),
      heads: () => witnesses.notices(attached()),
      hear: (message, size) => channels.hear(attached(), message, size),
      end: async () => {
        link?.end();
        if (link) await gone(link);
      },
    };
  };
};
