// A minimal ws broadcast server: on each POST, it sends the same text to every socket with `send`.
import { createServer } from 'node:http';
import { WebSocketServer } from 'ws';
import { listenAndPrintPort, readInput } from './startup.ts';

const { text } = await readInput<{ text: string }>();
const sockets = new WebSocketServer({
  noServer: true,
  perMessageDeflate: false,
  handleProtocols: () => 'graphql-transport-ws',
});
const server = createServer((_, response) => {
  for (const socket of sockets.clients) socket.send(text);
  response.end();
});
server.on('upgrade', (request, socket, head) =>
  sockets.handleUpgrade(request, socket, head, () => undefined),
);
listenAndPrintPort(server);
