// A minimal server that accepts agents: plain ws that verifies each signature off the event loop and stores
// nothing.
import { createPrivateKey, createPublicKey, randomBytes, verify } from 'node:crypto';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import { type WebSocket, WebSocketServer } from 'ws';
import { formatAgentProof, protocolName } from '../../protocol/messages.ts';
import type { SerializedFleetHost } from '../../test/support/fleet.ts';
import { listenAndPrintPort, readInput } from './startup.ts';

const { hosts } = await readInput<{ hosts: readonly SerializedFleetHost[] }>();
const keys = new Map(
  hosts.map(({ host, privateKeyPem }) => [host, createPublicKey(createPrivateKey(privateKeyPem))]),
);
const verifyAsync = promisify(verify);

const handleConnection = (socket: WebSocket): void => {
  const serverNonce = randomBytes(32).toString('base64url');
  let host = '';
  let agentNonce = '';
  const attach = async (id: number, input: Record<string, string>): Promise<void> => {
    const opening = { host, nonce: agentNonce, serverNonce, channel: 'none' };
    const proof = formatAgentProof(opening, { bootId: input.bootId ?? '', engineId: input.engineId ?? null });
    const key = keys.get(host);
    const isValid =
      key &&
      (await verifyAsync(null, Buffer.from(proof), key, Buffer.from(input.signature ?? '', 'base64url')));
    if (!isValid) return socket.close();
    socket.send(JSON.stringify({ id, answer: {} }));
  };
  socket.on('message', (data) => {
    const { hello, id, ask, input } = JSON.parse(String(data));
    if (hello) {
      host = hello.agent;
      agentNonce = hello.nonce;
      socket.send(JSON.stringify({ welcome: { nonce: serverNonce } }));
    } else if (ask === 'attach') void attach(id, input);
    else if (ask === 'report') socket.send(JSON.stringify({ id, answer: {} }));
  });
};

const server = createServer();
new WebSocketServer({
  server,
  perMessageDeflate: false,
  handleProtocols: () => protocolName,
}).on('connection', handleConnection);
listenAndPrintPort(server, 4_096);
