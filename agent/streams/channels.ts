// The channels that the server opens to this agent: whether it may, what serves each, and turns on the one socket.
import { type Channel, type ChannelFailure, createChannel } from '../../protocol/channel.ts';
import {
  type AgentChannel,
  parseStreamBody,
  type StreamBody,
  type StreamName,
} from '../../protocol/streams.ts';
import { toFailedCompletion } from '../commands/failure.ts';
import type { ChannelPush, Sender } from '../link/link.ts';
import type { Log } from '../log.ts';

/** Serves one channel until it ends; what it throws is the channel's failure. */
export type Serve = (body: StreamBody, channel: AgentChannel<StreamName>) => Promise<void>;

type Opening = Extract<ChannelPush, { open: unknown }>['open'];

export interface Channels {
  /** @param size of the message, in characters */
  receive(told: ChannelPush, size: number): void;
  attached(session: Sender): void;
  /** Ends all that are open: the server opens them anew. */
  detached(): void;
  /** Resolves when nothing is served any more. */
  stopped(): Promise<void>;
}

/** @param allow - kinds that this agent serves */
export function createChannels({
  serve,
  allow,
  log,
}: {
  serve: Serve;
  allow: ReadonlySet<string>;
  log: Log;
}): Channels {
  const channels = new Map<string, Channel>();
  let session: Sender | undefined;
  const serving = new Set<Promise<void>>();
  let turn: Promise<void> = Promise.resolve();

  // One piece at a time in the socket, of all channels: a command's answer or a heartbeat waits for no more than that.
  const send = (text: string): Promise<void> => {
    const to = session;
    turn = turn.then(() => to?.send(text));
    return turn;
  };

  const open = async ({ channel: id, window, body: asked }: Opening): Promise<void> => {
    const channel = createChannel(id, send, window);
    const refuse = (code: string, message: string): void => channel.end({ code, message });
    if (!allow.has(asked.kind)) return refuse('NOT_ALLOWED', `this agent does not allow ${asked.kind}`);
    const body = parseStreamBody(asked);
    if (body === null)
      return refuse('INVALID_ARGUMENT', `the agent does not understand the arguments of ${asked.kind}`);
    channels.set(id, channel);
    try {
      await serve(body, channel);
      channel.end();
    } catch (error) {
      log.debug({ channel: id, error: String(error) }, 'a channel ended early');
      channel.end(failureOf(error));
    } finally {
      channels.delete(id);
    }
  };

  return {
    receive: (told, size) => {
      if ('open' in told) {
        const served = open(told.open).finally(() => serving.delete(served));
        serving.add(served);
      } else channels.get(told.channel)?.receive(told, size);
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

function failureOf(error: unknown): ChannelFailure {
  const completion = toFailedCompletion(error);
  return completion.outcome === 'DONE'
    ? { code: 'ENGINE_ERROR', message: String(error) }
    : completion.failure;
}
