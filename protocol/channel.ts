// A channel: pieces of data both ways between a server and an agent, on their WebSocket, beside commands and heartbeats.
//
// The server opens it. Each side sends only so much ahead of what the other has taken: a slow reader stops its own sender
// and nobody else, and neither side holds more than that. Either side ends it, with a failure or without.
import * as z from 'zod/mini';

const failure = z.object({ code: z.string(), message: z.string() });
export type ChannelFailure = z.infer<typeof failure>;

const channel = z.string();
export const channelMessage = z.union([
  /** The other side took so many pieces. */
  z.object({ channel, took: z.int() }),
  z.object({ channel, end: z.nullable(failure) }),
  z.object({ channel, data: z.unknown() }),
]);
export type ChannelMessage = z.infer<typeof channelMessage>;

/** Characters under way or not taken: one piece more is sent while it is less. More is faster over a slow or busy way. */
export const leastWindow = 64 * 1024;
/** A sender that goes beyond this does not keep to the window. */
const maxHeld = 32 * 1024 * 1024;

/** `Outgoing` is what this side may send. What it receives is unknown until a reader of streams.ts has validated it. */
export type Channel<Outgoing = never> = {
  /** Waits until there is room. False: the channel has ended, and it was not sent. */
  write: (data: Outgoing) => Promise<boolean>;
  /** What the other side sends, until the channel ends; what came before the end is still given. */
  read(): AsyncGenerator<unknown>;
  /** Ends it from this side; again is as good as once. */
  end(failure?: ChannelFailure | null): void;
  /** Why the other side ended it, or the connection; null: it was done, or has not ended. */
  failure(): ChannelFailure | null;
  /** Aborted when it has ended, whoever ended it. */
  ended: AbortSignal;
  /** A message of the other side. @param size its length in characters */
  hear(message: ChannelMessage, size: number): void;
};

/**
 * @param send resolves when the text has left this machine, so that nothing piles up before the socket.
 * @param windowSize how much this side sends ahead, in characters
 */
export const createChannel = <Outgoing>(
  id: string,
  send: (text: string) => Promise<void> | void,
  windowSize: number = leastWindow,
): Channel<Outgoing> => {
  const sent: number[] = [];
  const held: { data: unknown; size: number }[] = [];
  const ended = new AbortController();
  let ahead = 0;
  let heldSize = 0;
  let reason: ChannelFailure | null = null;
  let waiting: (() => void)[] = [];

  const say = (message: ChannelMessage): Promise<void> | void => send(JSON.stringify(message));
  const wake = (): void => {
    const all = waiting;
    waiting = [];
    for (const each of all) each();
  };
  const change = (): Promise<void> => new Promise((resolve) => waiting.push(resolve));
  const finish = (why: ChannelFailure | null): void => {
    if (ended.signal.aborted) return;
    reason = why;
    ended.abort(null);
    wake();
  };
  const end = (why: ChannelFailure | null = null): void => {
    if (ended.signal.aborted) return;
    finish(null);
    held.length = 0;
    void say({ channel: id, end: why });
  };

  return {
    write: async (data) => {
      while (ahead >= windowSize && !ended.signal.aborted) await change();
      if (ended.signal.aborted) return false;
      const text = JSON.stringify({ channel: id, data });
      sent.push(text.length);
      ahead += text.length;
      await send(text);
      return !ended.signal.aborted;
    },
    async *read() {
      for (;;) {
        const next = held.shift();
        if (next !== undefined) {
          heldSize -= next.size;
          if (!ended.signal.aborted) void say({ channel: id, took: 1 });
          yield next.data;
        } else if (ended.signal.aborted) return;
        else await change();
      }
    },
    end,
    failure: () => reason,
    ended: ended.signal,
    hear: (message, size) => {
      if ('took' in message) {
        for (const one of sent.splice(0, Math.max(0, message.took))) ahead -= one;
        wake();
      } else if ('end' in message) finish(message.end);
      else if (!ended.signal.aborted) {
        held.push({ data: message.data, size });
        heldSize += size;
        if (heldSize > maxHeld) end({ code: 'TOO_MANY', message: 'more was sent than was taken' });
        else wake();
      }
    },
  };
};
