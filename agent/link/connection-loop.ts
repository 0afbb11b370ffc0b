// Maintains the agent's connection to its server: it connects, authenticates, enrols or attaches, listens for
// commands, and reconnects after a failure.
import {
  formatAgentProof,
  type HandshakeContext,
  type HeadNotice,
  type JoinStatus,
  revokedSecretMessage,
  type SignedHead,
  type Welcome,
} from '../../protocol/messages.ts';
import { maxReconnectDelayMs } from '../../protocol/timing.ts';
import type { Clock } from '../../shared/clock.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import type { RecalledCommand } from '../commands/journal.ts';
import { failpoint } from '../failpoints.ts';
import type { Log } from '../log.ts';
import { type Connection, ConnectionLostError, type ServerPush, ServerRefusalError } from './connection.ts';
import type { RecordStatus } from './connection-status.ts';
import { dial, type PendingConnection, type ServerAddress } from './dial.ts';
import type { Identity } from './identity.ts';
import type { RevokedSecret } from './revoked-secret.ts';
import { UntrustedServerError, verifyServer, verifyTerm } from './trusted-server.ts';

/** An attached connection. */
export type Session = Pick<Connection, 'ask'>;
/** The same connection, for messages that are not requests. */
export type Sender = Pick<Connection, 'send'>;
/** A command as it arrives. */
export type CommandEnvelope = Extract<ServerPush, { command: unknown }>['command'];

/** A server message that opens a channel or belongs to one. */
export type ChannelPush = Exclude<ServerPush, { command: unknown } | { head: unknown } | { join: unknown }>;

/** What the agent reports about its host when it enrols or attaches. */
export interface HostDescription {
  readonly hostname: string;
  readonly bootId: string;
  /** Null while the engine does not respond. */
  readonly engineId: string | null;
}

/** A one-time enrolment: the secret, and the pin of the server that may see it. */
export interface Enrolment {
  readonly secret: string;
  readonly pin: string;
}

/** The initial retry delay. It doubles after each failure. */
const minRetryDelayMs = 200;
/**
 * The delay after the server refused this identity or was not the trusted one. Retrying sooner would not
 * help.
 */
const refusedRetryDelayMs = 10_000;
const revokedReminderMs = 3_600_000;
const firstHeartbeatMs = 10_000;

const maxRecalledCommands = 500;

/**
 * Keeps the agent connected until `signal` aborts, then resolves.
 *
 * @param servers - tried in order
 * @param dialled - a connection to the first server that was opened early
 * @param describe - returns the host details for enrolling and attaching
 * @param newestHead - returns the newest stored audit log head
 * @param listJournaled - returns the journaled effects, oldest first
 * @param onAttached - awaited before the agent listens for commands
 * @param onRefused - called with the failure code when the trusted server does not let the agent attach
 */
export async function maintainConnection({
  servers,
  identity,
  enrolment,
  revokedSecret,
  version,
  dialled,
  describe,
  newestHead,
  listJournaled,
  onAttached,
  onCommand,
  onHead,
  onChannel,
  onDetached,
  onRefused = () => {},
  recordStatus,
  log,
  signal,
  clock,
}: {
  servers: readonly ServerAddress[];
  identity: Identity;
  enrolment: Enrolment | undefined;
  revokedSecret: RevokedSecret;
  version: string;
  dialled?: PendingConnection | undefined;
  describe: () => Promise<HostDescription>;
  newestHead: () => SignedHead | null;
  listJournaled: () => readonly RecalledCommand[];
  onAttached: (session: Session & Sender) => Promise<void>;
  onCommand: (command: CommandEnvelope) => void;
  onHead: (notice: HeadNotice) => void;
  /** @param size the length of the message in characters */
  onChannel: (message: ChannelPush, size: number) => void;
  onDetached: () => void;
  onRefused?: (code: string | undefined) => void;
  recordStatus: RecordStatus;
  log: Log;
  signal: AbortSignal;
  clock: Clock;
}): Promise<void> {
  let failures = 0;
  let earlyConnection = dialled;
  let serverIndex = 0;

  const updateMembership: Identity['updateMembership'] = (change) => {
    try {
      identity.updateMembership(change);
    } catch (error) {
      // A full disk must not keep the agent from its server, through which it can be pruned.
      log.warn({ error: getErrorMessage(error) }, 'the membership could not be saved');
    }
  };

  const attach = async (connection: Connection, opening: HandshakeContext, url: string): Promise<never> => {
    const { hostname, bootId, engineId } = await describe();
    const signature = identity.sign(formatAgentProof(opening, { bootId, engineId }));
    const response = await connection
      .ask('attach', { signature, hostname, bootId, engineId, head: newestHead() })
      .catch((error: unknown) => {
        if (error instanceof ServerRefusalError) onRefused(error.code);
        throw error;
      });
    connection.startHeartbeat(response.heartbeatSeconds * 1000);
    failures = 0;
    const membership = identity.membership();
    if (membership && membership.isEphemeral !== response.isEphemeral)
      updateMembership({ isEphemeral: response.isEphemeral });
    log.info({ host: opening.host }, 'attached to the server');
    await failpoint('link.attached');
    if (response.recall) {
      log.warn('the server was restored: reporting the commands executed since its backup');
      await connection.ask('recall', { commands: listJournaled().slice(-maxRecalledCommands) });
    }
    await onAttached(connection);
    // A pushed status can be handled before the response that it follows.
    let pushedJoin: JoinStatus | undefined;
    let isListening = false;
    const recordConnected = (join: JoinStatus | undefined): void =>
      recordStatus(url, { state: engineId === null ? 'no-engine' : 'connected', join });
    const closed = connection.listen((message, size) => {
      if ('command' in message) onCommand(message.command);
      else if ('head' in message) onHead(message.head);
      else if ('join' in message) {
        pushedJoin = message.join;
        if (isListening) recordConnected(pushedJoin);
      } else onChannel(message, size);
    });
    const { join } = await connection.ask('listen', {});
    isListening = true;
    recordConnected(pushedJoin ?? join);
    return await closed;
  };

  const enrol = async (connection: Connection, { secret }: Enrolment, serverKey: string): Promise<void> => {
    const { hostname, engineId } = await describe();
    await failpoint('link.beforeEnrol');
    const { host, name } = await connection.ask('enrol', {
      secret,
      publicKey: identity.publicKey,
      hostname,
      engineId,
    });
    await failpoint('link.enrolled');
    identity.saveMembership({ host, serverKey });
    await failpoint('link.identityKept');
    log.info({ host, name }, 'enrolled');
  };

  // Discards the early connection if another agent has enrolled in this folder since, because it then has the
  // wrong host id.
  const takeDialled = (host: string): PendingConnection | undefined => {
    const taken = earlyConnection;
    earlyConnection = undefined;
    if (taken === undefined || taken.host === host) return taken;
    taken.connection.then((connection) => connection.close()).catch(() => {});
    return undefined;
  };

  const connectOnce = async (server: ServerAddress): Promise<void> => {
    const membership = identity.membership();
    const host = membership?.host ?? '';
    const trusted = membership ?? enrolment;
    if (trusted === undefined)
      throw new UntrustedServerError('not enrolled, and no enrolment secret was given');
    const { nonce, connection: opening } = takeDialled(host) ?? dial({ ...server, version, host });
    const connection = await opening;
    const close = (): void => connection.close();
    signal.addEventListener('abort', close);
    try {
      // The agent was stopped while it connected: close the new connection, or it stays open.
      signal.throwIfAborted();
      connection.startHeartbeat(firstHeartbeatMs);
      const { welcome } = connection;
      const handshake = {
        host,
        nonce,
        serverNonce: welcome.nonce,
        channel: getChannelBinding(connection.channel, welcome, server.binding),
      };
      verifyServer(welcome, trusted, handshake);
      const term = verifyTerm(welcome, membership?.term ?? 0, handshake);
      if (membership !== undefined && term !== (membership.term ?? 0)) updateMembership({ term });
      if (membership !== undefined) await attach(connection, handshake, server.url);
      else if (enrolment !== undefined) await enrol(connection, enrolment, welcome.publicKey);
    } finally {
      signal.removeEventListener('abort', close);
      close();
      onDetached();
    }
  };

  // The agent keeps running, because its supervisor would only restart it.
  const reportRevokedSecret = async (id: string): Promise<void> => {
    takeDialled('')
      ?.connection.then((connection) => connection.close())
      .catch(() => {});
    const error = `${revokedSecretMessage} (enrolment ${id}), so this agent has dropped it and no longer connects. To add this host, run a new install command`;
    for (const { url } of servers) recordStatus(url, { state: 'failed', error });
    log.error({}, error);
    await clock.delay(revokedReminderMs, signal);
  };

  while (!signal.aborted) {
    const revokedId = identity.membership() ? undefined : revokedSecret.id();
    if (revokedId !== undefined) {
      await reportRevokedSecret(revokedId);
      continue;
    }
    const server = servers[serverIndex];
    if (server === undefined) throw new Error('there is no server address');
    try {
      await connectOnce(server);
    } catch (error) {
      if (signal.aborted) break;
      // Only `enrol` is refused like this, and the agent sends it only to a server that has proved its key.
      if (
        error instanceof ServerRefusalError &&
        // Servers up to 0.5.0 say it only in the message.
        (error.isSecretRevoked ?? error.message.startsWith(revokedSecretMessage)) &&
        !identity.membership()
      ) {
        revokedSecret.drop();
        continue;
      }
      serverIndex = (serverIndex + 1) % servers.length;
      failures += 1;
      const waitMs = computeRetryDelay(error, failures, servers.length);
      const message = getErrorMessage(error);
      recordStatus(server.url, { state: 'failed', error: message });
      const logFields = { error: message, server: server.url, waitMs };
      if (isRefusal(error)) log.error(logFields, 'the server refuses this agent, or is not the trusted one');
      else log.warn(logFields, 'no connection to the server');
      await clock.delay(waitMs, signal);
    }
  }
}

// The agent's configuration decides the binding, never the server.
function getChannelBinding(
  exporter: string | null,
  welcome: Welcome,
  binding: ServerAddress['binding'],
): string {
  if (welcome.binding !== binding) {
    throw new UntrustedServerError(
      'the server binds its proof otherwise than this agent asks: SKEP_AGENT_BINDING=none is for a proxy that ends the TLS',
    );
  }
  if (binding === 'none') return 'none';
  if (exporter === null) throw new UntrustedServerError('there is no TLS connection to bind a proof to');
  return exporter;
}

// The next address may work, so the long waits come after the last one.
function computeRetryDelay(error: unknown, failures: number, servers: number): number {
  if (failures % servers !== 0) return computeBackoff(0);
  return isRefusal(error) ? refusedRetryDelayMs : computeBackoff(failures / servers - 1);
}

// Half of each delay is fixed, because full jitter would let some agents retry almost immediately.
function computeBackoff(failures: number): number {
  const ceiling = Math.min(maxReconnectDelayMs, minRetryDelayMs * 2 ** failures);
  return Math.round(ceiling * (0.5 + Math.random() / 2));
}

function isRefusal(error: unknown): boolean {
  return (
    error instanceof UntrustedServerError ||
    error instanceof ServerRefusalError ||
    (error instanceof ConnectionLostError && (error.code === 4401 || error.code === 4403))
  );
}
