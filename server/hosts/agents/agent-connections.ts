// The connected agents: one connection per host, each with a queue of commands to send.
import { EventEmitter, setMaxListeners } from 'node:events';
import type { SendFrame } from '../../../protocol/channel.ts';
import type { CommandBody } from '../../../protocol/commands.ts';
import { createWakeSignal } from '../../platform/wake-signal.ts';

export type CommandEnvelope = {
  id: string;
  operation: string | null;
  expiresInMs: number;
  /** Whether the agent should report the engine calls that it makes. */
  trace: boolean;
  body: CommandBody;
};

export type AgentConnection = ReturnType<typeof createAgentConnection>;

/**
 * The limit for commands that the agent has not taken. Beyond it, the agent is disconnected and receives them
 * after it reconnects.
 */
const maxQueued = 1_000;
/** This is only a fallback, because each push wakes the reader. */
const idleMs = 60_000;

/** The underlying socket. */
export type AgentSocket = {
  close(code: number, reason: string): void;
  probe(): Promise<boolean>;
  send: SendFrame | null;
};

export const createAgentConnection = (hostId: string, bootId: string, socket: AgentSocket) => {
  const wakeSignal = createWakeSignal();
  const queue: CommandEnvelope[] = [];
  // Aborted with null, because the reason is never read, and creating an error would cost as much as closing
  // the socket.
  const ended = new AbortController();
  // Each open log or shell adds a listener.
  setMaxListeners(0, ended.signal);
  let isListening = false;
  const close = (code: number, reason: string): void => {
    ended.abort(null);
    socket.close(code, reason);
  };
  return {
    hostId,
    /** The host's boot id as reported by its agent. It changes when the machine reboots. */
    bootId,
    /** What the agent reported last, even if that could not be stored. Null before its first report. */
    isEngineResponding: null as boolean | null,
    /** Checks whether the agent responds now. */
    probe: socket.probe,
    /** Sends channel messages. Null if the agent is too old for channels. */
    send: socket.send,
    ended: ended.signal,
    /** Whether the agent is listening yet. Anything sent before that is lost. */
    isListening: () => isListening,
    push: (envelope: CommandEnvelope) => {
      if (queue.length >= maxQueued) return close(4408, 'commands are not taken');
      queue.push(envelope);
      wakeSignal.wake();
    },
    /** Yields the pushed commands until the connection ends. */
    async *commands(): AsyncGenerator<CommandEnvelope> {
      isListening = true;
      while (!ended.signal.aborted) {
        const next = queue.shift();
        if (next) yield next;
        else await wakeSignal.wait(idleMs, ended.signal);
      }
    },
    /** Closes the connection from the server's side. */
    close,
    end: (): void => ended.abort(null),
  };
};

export type AgentConnections = ReturnType<typeof createAgentConnections>;

export const createAgentConnections = () => {
  const connections = new Map<string, AgentConnection>();
  const emitter = new EventEmitter().setMaxListeners(0);
  return {
    /** Also returns null for a connection that has ended but whose socket is not closed yet. */
    get: (hostId: string): AgentConnection | null => {
      const connection = connections.get(hostId);
      return connection && !connection.ended.aborted ? connection : null;
    },
    /** The newest connection of a host wins. */
    open: (connection: AgentConnection): void => {
      connections.get(connection.hostId)?.close(4409, 'replaced by a newer connection');
      connections.set(connection.hostId, connection);
      emitter.emit('open', connection);
    },
    /** Returns false if the connection had already been replaced. */
    remove: (connection: AgentConnection): boolean => {
      connection.end();
      if (connections.get(connection.hostId) !== connection) return false;
      connections.delete(connection.hostId);
      emitter.emit('shut', connection.hostId);
      return true;
    },
    onOpen: (listener: (connection: AgentConnection) => void): void => void emitter.on('open', listener),
    onClose: (listener: (hostId: string) => void): void => void emitter.on('shut', listener),
  };
};
