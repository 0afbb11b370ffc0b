// A subscriber that can stop reading, which Skep's own client never does: it ends the subscription and goes on later.
import { WebSocket } from 'ws';
import type { System } from '../../../support/system.ts';

export const subscribeByHand = async (
  { server }: System,
  query: string,
  variables: object,
  take: (data: any) => void,
): Promise<WebSocket> => {
  const socket = new WebSocket(server.url.replace('http', 'ws'), 'graphql-transport-ws');
  const say = (message: object): void => socket.send(JSON.stringify(message));
  await new Promise((resolve) => socket.once('open', resolve));
  say({ type: 'connection_init', payload: { authorization: `Bearer ${server.adminKey}` } });
  await new Promise((resolve) => socket.once('message', resolve));
  socket.on('message', (text) => {
    const { type, payload } = JSON.parse(String(text));
    if (type === 'next') take(payload.data);
  });
  say({ id: '1', type: 'subscribe', payload: { query, variables } });
  return socket;
};
