// The connected agents: one link a host, and the commands that wait to go over it.
import { EventEmitter } from 'node:events';
import type { CommandBody } from '../../../protocol/commands.ts';
import { createWakeSignal } from '../../platform/wake-signal.ts';

export type Envelope = {
  id: string;
  operation: string | null;
  expiresInMs: number;
  /** Its agent shall tell which calls of its engine it made. */
  trace: boolean;
  body: CommandBody;
};

export type Link = ReturnType<typeof createLink>;

/** Of commands that the agent has not taken. One that lets so many pile up is cut off, and gets them when it is back. */
const maxWaiting = 1_000;
/** Nobody has to look by himself: a push rings. */
const idleMs = 60_000;

/** The connection underneath. */
export type LinkSocket = {
  close(code: number, reason: string): void;
  probe(): Promise<boolean>;
  send: ((text: string) => void) | null;
};

export const createLink = (hostId: string, bootId: string, socket: LinkSocket) => {
  const wakeSignal = createWakeSignal();
  const waiting: Envelope[] = [];
  // Aborted with null: nobody asks why, and an error for each of a thousand would cost as much as closing its socket.
  const ended = new AbortController();
  let isHeard = false;
  const close = (code: number, reason: string): void => {
    ended.abort(null);
    socket.close(code, reason);
  };
  return {
    hostId,
    /** Of the host, as its agent said it: changes when the machine is started anew. */
    bootId,
    /** Whether the agent at the other end answers now. */
    probe: socket.probe,
    /** For channels; null: this agent is too old for them. */
    send: socket.send,
    ended: ended.signal,
    /** Whether the agent listens already: what is sent before is lost. */
    isHeard: () => isHeard,
    push: (envelope: Envelope) => {
      if (waiting.length >= maxWaiting) return close(4408, 'commands are not taken');
      waiting.push(envelope);
      wakeSignal.wake();
    },
    /** What is pushed, until the link ends. */
    async *commands(): AsyncGenerator<Envelope> {
      isHeard = true;
      while (!ended.signal.aborted) {
        const next = waiting.shift();
        if (next) yield next;
        else await wakeSignal.wait(idleMs, ended.signal);
      }
    },
    /** Ends it from our side. */
    close,
    end: (): void => ended.abort(null),
  };
};

export type Links = ReturnType<typeof createLinks>;

export const createLinks = () => {
  const links = new Map<string, Link>();
  const emitter = new EventEmitter().setMaxListeners(0);
  return {
    /** Null also for one that was ended and whose socket is not closed yet. */
    of: (hostId: string): Link | null => {
      const link = links.get(hostId);
      return link && !link.ended.aborted ? link : null;
    },
    /** The newest connection of a host wins. */
    open: (link: Link): void => {
      links.get(link.hostId)?.close(4409, 'replaced by a newer connection');
      links.set(link.hostId, link);
      emitter.emit('open', link);
    },
    /** False when it had been replaced already. */
    shut: (link: Link): boolean => {
      link.end();
      if (links.get(link.hostId) !== link) return false;
      links.delete(link.hostId);
      emitter.emit('shut', link.hostId);
      return true;
    },
    onOpen: (listener: (link: Link) => void): void => void emitter.on('open', listener),
    onShut: (listener: (hostId: string) => void): void => void emitter.on('shut', listener),
  };
};
