// The agent's way to its server: connect, prove, enrol or attach, listen for commands, and begin again when it breaks.
import {
  formatAgentProof,
  type HandshakeContext,
  type HeadNotice,
  type SignedHead,
  type Welcome,
} from '../../protocol/messages.ts';
import { maxReconnectDelayMs } from '../../protocol/timing.ts';
import type { Clock } from '../../shared/clock.ts';
import type { RecalledCommand } from '../commands/journal.ts';
import { failpoint } from '../failpoints.ts';
import type { Log } from '../log.ts';
import { type Connection, ConnectionLost, ServerRefusal, type Told } from './connection.ts';
import type { RecordStatus } from './connection-status.ts';
import { type Dialled, dial, type ServerAddress } from './dial.ts';
import type { Identity } from './identity.ts';
import { termOf, UntrustedServer, verifyServer } from './trusted-server.ts';

/** An attached connection. */
export type Session = Pick<Connection, 'ask'>;
/** The same connection, for what is no ask. */
export type Sender = Pick<Connection, 'send'>;
/** A command as it arrives. */
export type Envelope = Extract<Told, { command: unknown }>['command'];

/** Opens a channel, or comes over one. */
export type ChannelTold = Exclude<Told, { command: unknown } | { head: unknown }>;

/** What the agent tells of its host when it enrols or attaches. */
export interface HostDescription {
  readonly hostname: string;
  readonly bootId: string;
  /** Null while the engine does not answer. */
  readonly engineId: string | null;
}

/** A one-time enrolment: the secret, and the pin of the server that may see it. */
export interface Enrolment {
  readonly secret: string;
  readonly pin: string;
}

/** Between two tries, twice as long after each failure. */
const shortestMs = 200;
/** After the server refused this identity, or proved another than the trusted one: trying fast would not help. */
const refusedMs = 10_000;
const firstHeartbeatMs = 10_000;

const recalledMost = 500;

/**
 * Keeps the agent connected until `signal` aborts; then resolves.
 *
 * @param servers - tried in turn
 * @param dialled - a connection to the first server that was opened before
 * @param describe - what enrolment and attachment tell of the host
 * @param newestHead - of the server's history, as far as this agent knows it
 * @param remembered - effects that the journal holds, oldest first
 * @param onAttached - ends before the first command is asked for
 */
export async function runLink({
  servers,
  identity,
  enrolment,
  version,
  dialled,
  describe,
  newestHead,
  remembered,
  onAttached,
  onCommand,
  onHead,
  onChannel,
  onDetached,
  recordStatus,
  log,
  signal,
  clock,
}: {
  servers: readonly ServerAddress[];
  identity: Identity;
  enrolment: Enrolment | undefined;
  version: string;
  dialled?: Dialled | undefined;
  describe: () => Promise<HostDescription>;
  newestHead: () => SignedHead | null;
  remembered: () => readonly RecalledCommand[];
  onAttached: (session: Session & Sender) => Promise<void>;
  onCommand: (command: Envelope) => void;
  onHead: (notice: HeadNotice) => void;
  /** @param size of the message, in characters */
  onChannel: (told: ChannelTold, size: number) => void;
  onDetached: () => void;
  recordStatus: RecordStatus;
  log: Log;
  signal: AbortSignal;
  clock: Clock;
}): Promise<void> {
  let failures = 0;
  let waiting = dialled;
  let next = 0;

  const attach = async (connection: Connection, opening: HandshakeContext, url: string): Promise<never> => {
    const { bootId, engineId } = await describe();
    const signature = identity.sign(formatAgentProof(opening, { bootId, engineId }));
    const answer = await connection.ask('attach', { signature, bootId, engineId, head: newestHead() });
    connection.beat(answer.heartbeatSeconds * 1000);
    failures = 0;
    log.info({ host: opening.host }, 'attached to the server');
    await failpoint('link.attached');
    if (answer.recall) {
      log.warn('the server was restored: it is told what was carried out since');
      await connection.ask('recall', { commands: remembered().slice(-recalledMost) });
    }
    await onAttached(connection);
    const over = connection.listen((told, size) => {
      if ('command' in told) onCommand(told.command);
      else if ('head' in told) onHead(told.head);
      else onChannel(told, size);
    });
    await connection.ask('listen', {});
    recordStatus(url, { state: engineId === null ? 'no-engine' : 'connected' });
    return await over;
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
    identity.keep({ host, serverKey });
    await failpoint('link.identityKept');
    log.info({ host, name }, 'enrolled');
  };

  // Another agent may have enrolled here since: then it was dialled under the wrong name.
  const takeDialled = (host: string): Dialled | undefined => {
    const taken = waiting;
    waiting = undefined;
    if (taken === undefined || taken.host === host) return taken;
    taken.connection.then((connection) => connection.close()).catch(() => {});
    return undefined;
  };

  const connectOnce = async (server: ServerAddress): Promise<void> => {
    const membership = identity.membership();
    const host = membership?.host ?? '';
    const trusted = membership ?? enrolment;
    if (trusted === undefined) throw new UntrustedServer('not enrolled, and no enrolment secret was given');
    const { nonce, connection: opening } = takeDialled(host) ?? dial({ ...server, version, host });
    const connection = await opening;
    const close = (): void => connection.close();
    signal.addEventListener('abort', close);
    try {
      // The agent was stopped while it connected: close the new connection, or it stays open.
      signal.throwIfAborted();
      connection.beat(firstHeartbeatMs);
      const { welcome } = connection;
      const known = {
        host,
        nonce,
        serverNonce: welcome.nonce,
        channel: channelOf(connection.channel, welcome, server.binding),
      };
      verifyServer(welcome, trusted, known);
      const term = termOf(welcome, membership?.term ?? 0, known);
      if (membership !== undefined && term !== (membership.term ?? 0)) identity.keep({ ...membership, term });
      if (membership !== undefined) await attach(connection, known, server.url);
      else if (enrolment !== undefined) await enrol(connection, enrolment, welcome.publicKey);
    } finally {
      signal.removeEventListener('abort', close);
      close();
      onDetached();
    }
  };

  while (!signal.aborted) {
    const server = servers[next];
    if (server === undefined) throw new Error('there is no server address');
    try {
      await connectOnce(server);
    } catch (error) {
      if (signal.aborted) break;
      next = (next + 1) % servers.length;
      failures += 1;
      const waitMs = waitAfter(error, failures, servers.length);
      const message = error instanceof Error ? error.message : String(error);
      recordStatus(server.url, { state: 'failed', error: message });
      const text = { error: message, server: server.url, waitMs };
      if (isRefusal(error)) log.error(text, 'the server refuses this agent, or is not the trusted one');
      else log.warn(text, 'no connection to the server');
      await clock.delay(waitMs, signal);
    }
  }
}

// Never what the server wishes: what this agent was told to insist on.
function channelOf(own: string | null, welcome: Welcome, binding: ServerAddress['binding']): string {
  if (welcome.binding !== binding) {
    throw new UntrustedServer(
      'the server binds its proof otherwise than this agent asks: SKEP_AGENT_BINDING=none is for a proxy that ends the TLS',
    );
  }
  if (binding === 'none') return 'none';
  if (own === null) throw new UntrustedServer('there is no TLS connection to bind a proof to');
  return own;
}

// The next address may work, so the long waits come after the last one.
function waitAfter(error: unknown, failures: number, servers: number): number {
  if (failures % servers !== 0) return backOff(0);
  return isRefusal(error) ? refusedMs : backOff(failures / servers - 1);
}

// Full jitter would let some agents hammer: half of each wait is fixed.
function backOff(failures: number): number {
  const ceiling = Math.min(maxReconnectDelayMs, shortestMs * 2 ** failures);
  return Math.round(ceiling * (0.5 + Math.random() / 2));
}

function isRefusal(error: unknown): boolean {
  return (
    error instanceof UntrustedServer ||
    error instanceof ServerRefusal ||
    (error instanceof ConnectionLost && (error.code === 4401 || error.code === 4403))
  );
}
