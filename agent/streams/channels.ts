// Manages the channels that the server opens to this agent: it checks the allow list, serves each channel,
// and queues their sends on the shared socket.
import { type Channel, type ChannelFailure, createChannel } from '../../protocol/channel.ts';
import {
  type AgentChannel,
  parseStreamBody,
  type StreamBody,
  type StreamName,
} from '../../protocol/streams.ts';
import { toFailedCompletion } from '../commands/failure.ts';
import type { ChannelPush, Sender } from '../link/connection-loop.ts';
import type { Log } from '../log.ts';

/** Serves one channel until it ends. An error that it throws becomes the channel's failure. */
export type ServeChannel = (body: StreamBody, channel: AgentChannel<StreamName>) => Promise<void>;

type OpenChannelMessage = Extract<ChannelPush, { open: unknown }>['open'];

export interface Channels {
  /** @param size the length of the message in characters */
  receive(message: ChannelPush, size: number): void;
  attached(session: Sender): void;
  /** Ends all open channels. The server reopens them. */
  detached(): void;
  /** Resolves when all channels have finished. */
  stopped(): Promise<void>;
}

/** @param allow - the stream kinds that this agent serves */
export function createChannels({
  serve,
  allow,
  log,
}: {
  serve: ServeChannel;
  allow: ReadonlySet<string>;
  log: Log;
}): Channels {
  const channels = new Map<string, Channel>();
  let session: Sender | undefined;
  const serving = new Set<Promise<void>>();
  let sendQueue: Promise<void> = Promise.resolve();

  // Only one chunk of all channels is in the socket at a time, so a command result or a heartbeat waits for
  // one chunk at most.
  const send = (frame: string | Buffer): Promise<void> => {
    const sender = session;
    sendQueue = sendQueue.then(() => sender?.send(frame));
    return sendQueue;
  };

  const open = async ({ channel: id, window, body: rawBody }: OpenChannelMessage): Promise<void> => {
    const channel = createChannel(id, send, window);
    const refuse = (code: string, message: string): void => channel.end({ code, message });
    if (!allow.has(rawBody.kind)) return refuse('NOT_ALLOWED', `this agent does not allow ${rawBody.kind}`);
    const body = parseStreamBody(rawBody);
    if (body === null)
      return refuse('INVALID_ARGUMENT', `the agent does not understand the arguments of ${rawBody.kind}`);
    channels.set(id, channel);
    try {
      await serve(body, channel);
      channel.end();
    } catch (error) {
      log.debug({ channel: id, error: String(error) }, 'a channel ended early');
      channel.end(toChannelFailure(error));
    } finally {
      channels.delete(id);
    }
  };

  return {
    receive: (message, size) => {
      if ('open' in message) {
        const served = open(message.open).finally(() => serving.delete(served));
        serving.add(served);
      } else channels.get(message.channel)?.receive(message, size);
    },
    attached: (next) => {
      session = next;
    },
    detached: () => {
      session = undefined;
      for (const channel of channels.values()) channel.end();
    },
    stopped: async () => {
      await Promise.all(serving);
    },
  };
}

function toChannelFailure(error: unknown): ChannelFailure {
  const completion = toFailedCompletion(error);
  return completion.outcome === 'DONE'
    ? { code: 'ENGINE_ERROR', message: String(error) }
    : completion.failure;
}
