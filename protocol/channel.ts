// A channel is a two-way stream of chunks between the server and an agent. It shares their WebSocket with
// commands and heartbeats.
// The server opens it. Each side sends at most one window ahead of what the other has acknowledged, so a slow
// reader stalls only its own sender, and neither side buffers more than that. Either side can end it, with or
// without a failure.
import * as z from 'zod/mini';
import { createAdaptiveWindow } from './adaptive-window.ts';

const failureSchema = z.object({ code: z.string(), message: z.string() });
export type ChannelFailure = z.infer<typeof failureSchema>;

const channelIdSchema = z.string();
export const channelMessageSchema = z.union([
  /** Acknowledges that the reader consumed this number of chunks. */
  z.object({ channel: channelIdSchema, took: z.int() }),
  z.object({ channel: channelIdSchema, end: z.nullable(failureSchema) }),
  z.object({ channel: channelIdSchema, data: z.unknown() }),
]);
export type ChannelMessage = z.infer<typeof channelMessageSchema>;

/** A binary frame is this byte, which starts no JSON text, the length of the channel's id, the id, and the data. */
const binaryMarker = 0;

/** Reuses one buffer for frames that are sent one after another, because a volume has thousands of them. */
const createBinarySender = (id: string, send: SendFrame) => {
  const header = Buffer.concat([Buffer.from([binaryMarker, Buffer.byteLength(id)]), Buffer.from(id)]);
  let spare: Buffer | null = null;
  return async (data: Buffer): Promise<void> => {
    const frame =
      spare?.length === header.length + data.length ? spare : Buffer.allocUnsafe(header.length + data.length);
    spare = null;
    data.copy(frame, header.copy(frame));
    await send(frame);
    spare = frame;
  };
};

/** Returns null if the frame is not binary data of a channel. */
export const parseBinaryFrame = (frame: unknown): { channel: string; data: Buffer } | null => {
  if (!Buffer.isBuffer(frame) || frame[0] !== binaryMarker) return null;
  const dataStart = 2 + (frame[1] ?? 0);
  if (frame.length <= dataStart) return null;
  return { channel: frame.toString('utf8', 2, dataStart), data: frame.subarray(dataStart) };
};

/** Sends a text frame or a binary frame. */
export type SendFrame = (frame: string | Buffer) => Promise<void> | void;

/**
 * The window limits the unacknowledged characters: another chunk is sent while there are fewer. A larger
 * window is faster on a slow or busy connection.
 */
export const minWindowSize = 64 * 1024;
/** A sender that exceeds this is ignoring the window. */
const maxBufferedSize = 32 * 1024 * 1024;

/**
 * `Outgoing` is what this side may send. Incoming data is `unknown` until a parser in streams.ts has
 * validated it.
 */
export type Channel<Outgoing = never> = {
  /**
   * Waits for room in the window, then sends. Returns false if the channel has ended. A Buffer is sent as a binary
   * frame, and anything else as JSON.
   */
  write: (data: Outgoing) => Promise<boolean>;
  /** Yields incoming chunks until the channel ends, including those that arrived before the end. */
  read(): AsyncGenerator<unknown>;
  /** Ends the channel from this side. It is idempotent. */
  end(failureSchema?: ChannelFailure | null): void;
  /**
   * Returns the failure with which the other side or the connection ended the channel. It is null while the
   * channel is open and after a normal end.
   */
  failure(): ChannelFailure | null;
  /** Aborted when either side ends the channel. */
  ended: AbortSignal;
  /**
   * Handles a message from the other side.
   * @param size its length in characters.
   */
  receive(message: ChannelMessage, size: number): void;
};

/**
 * @param send must resolve only when the frame has left this machine, so that nothing queues up in front of
 * the socket. It must not keep a binary frame after that, because the buffer is reused.
 * @param windowSize the number of unacknowledged characters that this side may send. Binary data gets less on a slow
 * connection.
 */
export const createChannel = <Outgoing>(
  id: string,
  send: SendFrame,
  windowSize: number = minWindowSize,
): Channel<Outgoing> => {
  const unacked: { size: number; onAck: (() => void) | null }[] = [];
  const binaryWindow = createAdaptiveWindow(minWindowSize, windowSize);
  const buffer: { data: unknown; size: number }[] = [];
  const ended = new AbortController();
  let unackedSize = 0;
  let bufferedSize = 0;
  let endFailure: ChannelFailure | null = null;
  let waiters: (() => void)[] = [];

  const sendMessage = (message: ChannelMessage): Promise<void> | void => send(JSON.stringify(message));
  const sendBinary = createBinarySender(id, send);
  const wake = (): void => {
    const pending = waiters;
    waiters = [];
    for (const resolve of pending) resolve();
  };
  const waitForChange = (): Promise<void> => new Promise((resolve) => waiters.push(resolve));
  const finish = (failure: ChannelFailure | null): void => {
    if (ended.signal.aborted) return;
    endFailure = failure;
    ended.abort(null);
    wake();
  };
  const end = (failure: ChannelFailure | null = null): void => {
    if (ended.signal.aborted) return;
    finish(null);
    buffer.length = 0;
    void sendMessage({ channel: id, end: failure });
  };

  return {
    write: async (data) => {
      const isBinary = Buffer.isBuffer(data);
      while (unackedSize >= (isBinary ? binaryWindow.size() : windowSize) && !ended.signal.aborted)
        await waitForChange();
      if (ended.signal.aborted) return false;
      const frame = isBinary ? data : JSON.stringify({ channel: id, data });
      unacked.push({ size: frame.length, onAck: isBinary ? binaryWindow.track(frame.length) : null });
      unackedSize += frame.length;
      await (typeof frame === 'string' ? send(frame) : sendBinary(frame));
      return !ended.signal.aborted;
    },
    async *read() {
      for (;;) {
        const next = buffer.shift();
        if (next !== undefined) {
          bufferedSize -= next.size;
          if (!ended.signal.aborted) void sendMessage({ channel: id, took: 1 });
          yield next.data;
        } else if (ended.signal.aborted) return;
        else await waitForChange();
      }
    },
    end,
    failure: () => endFailure,
    ended: ended.signal,
    receive: (message, size) => {
      if ('took' in message) {
        for (const chunk of unacked.splice(0, Math.max(0, message.took))) {
          unackedSize -= chunk.size;
          chunk.onAck?.();
        }
        wake();
      } else if ('end' in message) finish(message.end);
      else if (!ended.signal.aborted) {
        buffer.push({ data: message.data, size });
        bufferedSize += size;
        if (bufferedSize > maxBufferedSize)
          end({ code: 'TOO_MANY', message: 'more was sent than was taken' });
        else wake();
      }
    },
  };
};
