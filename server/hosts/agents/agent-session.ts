// The session between the server and one agent, independent of the wire format: proofs, enrolment and request
// handling.

import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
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
import type { PinWrite } from '../../../protocol/pin-writes.ts';
import { heartbeatSeconds } from '../../../protocol/timing.ts';
import type { Usage } from '../../../protocol/usage.ts';
import type { Clock } from '../../../shared/clock.ts';
import { anonymousActor, type Denials } from '../../audit/denials.ts';
import { DatabaseError } from '../../platform/database/database-error.ts';
import { failpoint } from '../../platform/failpoints.ts';
import { Failure } from '../../platform/failure.ts';
import type { Log } from '../../platform/log.ts';
import { toJoinStatus } from '../auto-join.ts';
import type { Enrolments } from '../enrolments.ts';
import { assertReportSize, type Host } from '../host.ts';
import type { Hosts } from '../registry.ts';
import type { RemovedHosts } from '../removed-hosts.ts';
import { type FindReplacedHost, hostReplaced } from '../replaced-hosts.ts';
import type { AgentAdmission } from './admission.ts';
import {
  type AgentConnection,
  type AgentConnections,
  type CommandEnvelope,
  createAgentConnection,
} from './agent-connections.ts';
import type { Witnesses } from './audit-witnesses.ts';
import type { Channels } from './channels.ts';
import type { Commands } from './commands.ts';
import { createConnectionLog } from './connection-log.ts';
import type { IdentityRule } from './identity-rule.ts';
import type { RecordReport } from './record-report.ts';
import type { RejectedAgents } from './rejected-agents.ts';
import type { ReceiveOverlaps, RequestLeave } from './request-handlers.ts';
import type { RestoreDetector } from './restore-detector.ts';
import type { ServerIdentity } from './server-identity.ts';
import { verifyAgentSignature } from './signature.ts';
import { toAgentSocket } from './socket.ts';
import { getChannelBinding } from './tls-channel.ts';

/**
 * This is longer than an agent with a hanging engine needs, and longer than the probe of an older connection.
 */
const attachTimeoutMs = 30_000;
const disconnectRetryMs = 1_000;
const maxRecalled = 500;
const maxHeads = 1_000;

export type AgentSession = {
  /** Returns null if the agent is rejected. The socket is closed if there is a reason to report. */
  greet(payload: unknown): Welcome | null;
  /**
   * @throws Failure UNAUTHENTICATED before `attach`, BAD_USER_INPUT, or the failure of the request's handler.
   */
  handleRequest(name: string, input: unknown): Promise<unknown>;
  /**
   * Yields until the connection ends.
   * @throws Failure UNAUTHENTICATED
   */
  commands(): AsyncGenerator<CommandEnvelope>;
  heads(): AsyncGenerator<HeadNotice>;
  /**
   * Handles a channel message.
   * @throws Failure UNAUTHENTICATED
   */
  receive(message: ChannelMessage, size: number): void;
  /** Called when the socket has closed. */
  end(options: { hasTimedOut: boolean }): Promise<void>;
};

export type OpenAgentSession = (
  socket: WebSocket,
  rawSocket: Socket,
  sourceAddress: string | null,
  onProven: () => void,
) => AgentSession;

export type AgentSessionDeps = {
  identity: ServerIdentity;
  hosts: Hosts;
  agentConnections: AgentConnections;
  enrolments: Enrolments;
  removedHosts: RemovedHosts;
  findReplacedHost: FindReplacedHost;
  requestLeave: RequestLeave;
  rejectedAgents: RejectedAgents;
  commands: Commands;
  channels: Channels;
  witnesses: Witnesses;
  identityRule: IdentityRule;
  recordReport: RecordReport;
  denials: Denials;
  restoreDetector: RestoreDetector;
  notice: (hostId: string, notice: Notice) => Promise<void>;
  recordPinWrites: (hostId: string, writes: readonly PinWrite[]) => Promise<void>;
  /** @returns the milliseconds until the agent should report its usage again. */
  usage: (hostId: string, usage: Usage) => number;
  receiveOverlaps: ReceiveOverlaps;
  admission: AgentAdmission;
  /** The database generation. A restore starts a new one. */
  generation: string;
  /** Null if no other server can take over. */
  term: number | null;
  /** Whether commands may request a trace. */
  traces: boolean;
  /** A reverse proxy terminates TLS, so agents cannot bind their proof to the TLS channel. */
  behindProxy: boolean;
  clock: Clock;
  log: Log;
};

export const createAgentSessionFactory = ({
  identity,
  hosts,
  agentConnections,
  enrolments,
  removedHosts,
  findReplacedHost,
  requestLeave,
  rejectedAgents,
  commands,
  channels,
  witnesses,
  identityRule,
  recordReport,
  denials,
  restoreDetector,
  notice,
  recordPinWrites,
  usage,
  receiveOverlaps,
  admission,
  generation,
  term,
  traces,
  behindProxy,
  clock,
  log,
}: AgentSessionDeps): OpenAgentSession => {
  const logAttached = createConnectionLog(log, 'agent attached', 'agents attached');
  const logDisconnected = createConnectionLog(log, 'agent gone', 'agents gone');

  hosts.onChange((host, before) => {
    const join = toJoinStatus(host);
    if (join && !isDeepStrictEqual(join, before && toJoinStatus(before)))
      void agentConnections.get(host.id)?.send?.(JSON.stringify({ join }));
  });

  /** Nothing else would store it later, so this repeats until the database takes it or the agent is back. */
  const storeDisconnect = (
    hostId: string,
    lastSeenAt: Date,
    hasTimedOut: boolean,
    isRetry = false,
  ): Promise<unknown> =>
    hosts.change(hostId, { status: 'DISCONNECTED', lastSeenAt, hasTimedOut }).catch((error: unknown) => {
      if (!isRetry) log.warn({ err: error, host: hostId }, 'a disconnect was not stored');
      if (!(error instanceof DatabaseError) || error.code === 'CLOSED') return;
      clock.after(disconnectRetryMs, () => {
        if (hosts.find(hostId)?.status === 'CONNECTED' && !agentConnections.get(hostId))
          void storeDisconnect(hostId, lastSeenAt, hasTimedOut, true);
      });
    });

  const handleDisconnect = async (connection: AgentConnection, hasTimedOut = false): Promise<void> => {
    if (!agentConnections.remove(connection)) return;
    const host = hosts.find(connection.hostId);
    logDisconnected({ host: connection.hostId, name: host?.name ?? connection.hostId });
    if (host && !host.revokedAt) await storeDisconnect(host.id, clock.now(), hasTimedOut);
  };

  return (socket, rawSocket, sourceAddress, onProven) => {
    let opening: HandshakeContext | null = null;
    let connection: AgentConnection | null = null;

    const requireAttached = (): AgentConnection => {
      if (!connection || connection.ended.aborted)
        throw new Failure('UNAUTHENTICATED', 'attach first', 'prove the agent’s key before anything else');
      return connection;
    };

    const provesKey = async ({ publicKey }: Pick<Host, 'publicKey'>, claim: ParsedRequest<'attach'>) =>
      opening !== null && verifyAgentSignature(publicKey, formatAgentProof(opening, claim), claim.signature);

    /** A removed host that has to wait is no intruder, so its refusal is not recorded as a denial. */
    const readmit = async (hostId: string, claim: ParsedRequest<'attach'>): Promise<void> => {
      const removed = await removedHosts.find(hostId);
      if (removed && (await provesKey(removed, claim)))
        await removedHosts.readmit(hostId, claim.bootId, sourceAddress);
    };

    const rejectIfReplaced = async (hostId: string, claim: ParsedRequest<'attach'>): Promise<void> => {
      const replaced = await findReplacedHost(hostId);
      if (!replaced || !(await provesKey(replaced, claim))) return;
      const failure = hostReplaced(replaced);
      denials.note({ action: 'attachAgent', actor: anonymousActor, failure, sourceAddress });
      rejectedAgents.recordReplaced(
        { hostname: replaced.name, engineId: claim.engineId, sourceAddress },
        failure,
      );
      throw failure;
    };

    const attach = async (claim: ParsedRequest<'attach'>): Promise<RequestResult<'attach'>> => {
      const host = opening === null ? null : hosts.find(opening.host);
      if (!host || host.revokedAt || !(await provesKey(host, claim)))
        throw new Failure(
          'UNAUTHENTICATED',
          'the host is unknown or revoked, or the signature is not from its key',
          'enrol it again',
        );
      // The checks that follow can wait seconds for an earlier connection, which must not hold up other agents.
      admission.identified(socket);
      onProven();
      const recall = await restoreDetector.compare(host, claim.head);
      const response = {
        host: host.id,
        heartbeatSeconds,
        recall,
        ...(host.isEphemeral && { isEphemeral: true }),
      };
      // The agent may have connected again already, and a closed socket must not replace that connection.
      if (socket.readyState !== socket.OPEN) return response;
      const newConnection = createAgentConnection(host.id, claim.bootId, toAgentSocket(socket));
      await identityRule
        .admit(host.id, { ...claim, sourceAddress }, newConnection)
        .catch((error: unknown) => {
          // The connection that this one has replaced stores no disconnect.
          if (agentConnections.remove(newConnection) && hosts.find(host.id)?.status === 'CONNECTED')
            void storeDisconnect(host.id, clock.now(), false);
          throw error;
        });
      connection = newConnection;
      admission.attached(socket);
      // The socket may have closed during the identity check, and nothing else would report that.
      if (socket.readyState !== socket.OPEN) await handleDisconnect(newConnection);
      logAttached({ host: host.id, name: host.name });
      await failpoint('agent.attached');
      return response;
    };

    /** Records a rejected agent in the audit log, and lists it next to the hosts. */
    const trackRejection = async <T>(
      action: string,
      machine: { hostname: string; engineId: string | null },
      admit: () => Promise<T>,
    ): Promise<T> => {
      const agent = { ...machine, sourceAddress };
      try {
        const result = await admit();
        rejectedAgents.forget(agent);
        return result;
      } catch (error) {
        if (error instanceof Failure)
          denials.note({ action, actor: anonymousActor, failure: error, sourceAddress });
        return rejectedAgents.recordAndRethrow(agent, error);
      }
    };

    const handlers: { [Name in RequestName]: (input: ParsedRequest<Name>) => Promise<RequestResult<Name>> } =
      {
        enrol: (input) =>
          trackRejection('enrolHost', input, async () => {
            const { id: host, name } = await enrolments.redeem({ ...input, sourceAddress });
            return { host, name };
          }),
        attach: async (input) => {
          if (opening && !hosts.find(opening.host)) {
            await rejectIfReplaced(opening.host, input);
            await readmit(opening.host, input);
          }
          const hostname = hosts.find(opening?.host ?? '')?.name ?? '';
          return trackRejection('attachAgent', { hostname, engineId: input.engineId }, () => attach(input));
        },
        listen: async () => {
          const host = hosts.find(requireAttached().hostId);
          const join = host && toJoinStatus(host);
          return join ? { join } : {};
        },
        report: async (input) => {
          const attached = requireAttached();
          const { hostId } = attached;
          assertReportSize(input);
          attached.isEngineResponding = Boolean(input.swarm);
          await identityRule.checkReportedEngine(hostId, input);
          await recordReport(hostId, input);
          return {};
        },
        notice: async (input) => {
          await notice(requireAttached().hostId, input);
          return {};
        },
        usage: async (input) => ({ nextInMs: usage(requireAttached().hostId, input) }),
        overlaps: ({ overlaps }) => receiveOverlaps(requireAttached().hostId, overlaps),
        complete: async ({ command, outcome, result = null, failure, seen = null, engine }) => {
          await commands.complete(requireAttached().hostId, command, {
            outcome,
            result,
            failure,
            seen,
            engine,
          });
          return {};
        },
        leave: (input) => requestLeave(requireAttached(), input),
        pinWrites: async ({ writes }) => {
          await recordPinWrites(requireAttached().hostId, writes);
          return {};
        },
        recall: async ({ commands: reported }) => {
          const recalled = reported.slice(-maxRecalled).map(({ at, args = null, ...command }) => ({
            ...command,
            args,
            at: new Date(at),
          }));
          await restoreDetector.recordLostCommands(requireAttached().hostId, recalled);
          return {};
        },
        witness: async ({ heads, ...rest }) => {
          await witnesses.handleStatement(requireAttached().hostId, {
            ...rest,
            heads: heads.slice(-maxHeads),
          });
          return {};
        },
      };
    const isRequestName = (name: string): name is RequestName => Object.hasOwn(agentRequests, name);

    return {
      greet: (payload) => {
        const { data } = helloSchema.safeParse(payload ?? {});
        if (data === undefined) return null;
        const channel = getChannelBinding(rawSocket, data.binding, behindProxy);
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
        setTimeout(() => connection ?? socket.close(4408, 'not attached in time'), attachTimeoutMs).unref();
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
      handleRequest: async (name, input) => {
        if (!isRequestName(name))
          throw new Failure('BAD_USER_INPUT', `agents cannot ask for ${name.slice(0, 50)}`);
        if (name !== 'enrol' && name !== 'attach') requireAttached();
        const { data, error } = agentRequests[name].input.safeParse(input);
        if (error)
          throw new Failure(
            'BAD_USER_INPUT',
            `${name}: ${error.issues[0]?.path.join('.')} is not as it has to be`,
          );
        return (handlers[name] as (input: unknown) => Promise<unknown>)(data);
      },
      commands: () => requireAttached().commands(),
      heads: () => witnesses.notices(requireAttached()),
      receive: (message, size) => channels.receive(requireAttached(), message, size),
      end: async ({ hasTimedOut }) => {
        connection?.end();
        if (connection) await handleDisconnect(connection, hasTimedOut);
      },
    };
  };
};
