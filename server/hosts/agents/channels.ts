// Channels to agents (protocol/channel.ts): opened here, and what comes over each finds its way to who opened it.
import {
  type Channel,
  type ChannelMessage,
  createChannel,
  minWindowSize,
} from '../../../protocol/channel.ts';
import type { ServerChannel, StreamBody, StreamName } from '../../../protocol/streams.ts';
import { Failure, isFailureCode } from '../../platform/failure.ts';
import { uuidv7 } from '../../platform/ids.ts';
import type { Host } from '../host.ts';
import type { Link, Links } from './agent-connections.ts';
import { notAllowed } from './allow-hint.ts';

export type Channels = {
  /**
   * Ends with HOST_OFFLINE when the connection does. @throws Failure HOST_OFFLINE, NOT_ALLOWED
   * @param window how much the agent may send ahead, in characters: so much is held here for a slow reader
   */
  open<Name extends StreamName>(
    host: Host,
    body: StreamBody & { kind: Name },
    window?: number,
  ): ServerChannel<Name>;
  hear(link: Link, message: ChannelMessage, size: number): void;
};

/** Why the other side ended it; null: it was done. */
export const channelFailure = (channel: Channel): Failure | null => {
  const failure = channel.failure();
  if (failure === null) return null;
  return new Failure(isFailureCode(failure.code) ? failure.code : 'ENGINE_ERROR', failure.message);
};

const purposes: Readonly<Record<StreamName, string>> = {
  ReadLogs: 'reading logs',
  RunInTask: 'running programs in tasks',
};

export const createChannels = (links: Links): Channels => {
  const open = new WeakMap<Link, Map<string, Channel>>();
  return {
    open: (host, body, window = minWindowSize) => {
      const link = links.of(host.id);
      if (!link?.isHeard())
        throw new Failure('HOST_OFFLINE', `the agent of ${host.name} is not connected`, 'start the agent');
      const { send } = link;
      if (send === null || !host.report?.allow.includes(body.kind))
        throw notAllowed(host, [body.kind], { purpose: purposes[body.kind], isOlder: send === null });
      const id = uuidv7();
      const channel = createChannel(id, send);
      const ofLink = open.get(link) ?? new Map<string, Channel>();
      open.set(link, ofLink.set(id, channel));
      const lost = (): void =>
        channel.receive(
          {
            channel: id,
            end: { code: 'HOST_OFFLINE', message: `the connection to the agent of ${host.name} broke` },
          },
          0,
        );
      link.ended.addEventListener('abort', lost, { once: true });
      channel.ended.addEventListener('abort', () => {
        link.ended.removeEventListener('abort', lost);
        ofLink.delete(id);
      });
      send(JSON.stringify({ open: { channel: id, window, body } }));
      return channel;
    },
    hear: (link, message, size) => open.get(link)?.get(message.channel)?.receive(message, size),
  };
};
