// A subscriber that can stop reading from its socket. Skep's own client never does that: it ends the
// subscription and resumes it later.
import { WebSocket } from 'ws';
import type { System } from '../../../../support/system.ts';

export const subscribeWithRawSocket = async (
  { server }: System,
  query: string,
  variables: object,
  onData: (data: any) => void,
): Promise<WebSocket> => {
  const socket = new WebSocket(server.url.replace('http', 'ws'), 'graphql-transport-ws');
  const send = (message: object): void => socket.send(JSON.stringify(message));
  await new Promise((resolve) => socket.once('open', resolve));
  send({ type: 'connection_init', payload: { authorization: `Bearer ${server.adminKey}` } });
  await new Promise((resolve) => socket.once('message', resolve));
  socket.on('message', (text) => {
    const { type, payload } = JSON.parse(String(text));
    if (type === 'next') onData(payload.data);
  });
  send({ id: '1', type: 'subscribe', payload: { query, variables } });
  return socket;
};
