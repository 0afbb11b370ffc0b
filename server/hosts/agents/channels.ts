// Opens channels to agents (protocol/channel.ts), and routes each incoming message to the caller that opened
// its channel.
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
import type { AgentConnection, AgentConnections } from './agent-connections.ts';
import { agentNotAllowed } from './allow-hint.ts';

export type Channels = {
  /**
   * The channel ends with HOST_OFFLINE when the connection closes.
   * @throws Failure HOST_OFFLINE, NOT_ALLOWED
   * @param window how many characters each side may send ahead. This much is buffered for a slow reader.
   */
  open<Name extends StreamName>(
    host: Host,
    body: StreamBody & { kind: Name },
    window?: number,
  ): ServerChannel<Name>;
  receive(connection: AgentConnection, message: ChannelMessage, size: number): void;
};

/** Returns why the agent ended the channel, or null if it completed normally. */
export const getChannelFailure = (channel: Channel): Failure | null => {
  const failure = channel.failure();
  if (failure === null) return null;
  return new Failure(isFailureCode(failure.code) ? failure.code : 'ENGINE_ERROR', failure.message);
};

const purposes: Readonly<Record<StreamName, string>> = {
  ReadLogs: 'reading logs',
  RunInTask: 'running programs in tasks',
  ExportVolume: 'copying volumes',
  ImportVolume: 'copying volumes',
  DigestVolume: 'copying volumes',
};

export const createChannels = (agentConnections: AgentConnections): Channels => {
  const channelsByConnection = new WeakMap<AgentConnection, Map<string, Channel>>();
  return {
    open: (host, body, window = minWindowSize) => {
      const connection = agentConnections.get(host.id);
      if (!connection?.isListening())
        throw new Failure('HOST_OFFLINE', `the agent of ${host.name} is not connected`, 'start the agent');
      const { send } = connection;
      if (send === null || !host.report?.allow.includes(body.kind))
        throw agentNotAllowed(host, [body.kind], { purpose: purposes[body.kind], isOlder: send === null });
      const id = uuidv7();
      const channel = createChannel(id, send, window);
      const channels = channelsByConnection.get(connection) ?? new Map<string, Channel>();
      channelsByConnection.set(connection, channels.set(id, channel));
      const onDisconnect = (): void =>
        channel.receive(
          {
            channel: id,
            end: { code: 'HOST_OFFLINE', message: `the connection to the agent of ${host.name} broke` },
          },
          0,
        );
      connection.ended.addEventListener('abort', onDisconnect, { once: true });
      channel.ended.addEventListener('abort', () => {
        connection.ended.removeEventListener('abort', onDisconnect);
        channels.delete(id);
      });
      void send(JSON.stringify({ open: { channel: id, window, body } }));
      return channel;
    },
    receive: (connection, message, size) =>
      channelsByConnection.get(connection)?.get(message.channel)?.receive(message, size),
  };
};
