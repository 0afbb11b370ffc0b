// A fake server that talks to an agent and records its requests. It is for testing the connection, not the
// decisions of a real server.
import { createHash, createPublicKey, generateKeyPairSync, randomBytes, sign, verify } from 'node:crypto';
import { createServer } from 'node:http';
import { type WebSocket, WebSocketServer } from 'ws';
import {
  agentMessageSchema,
  formatAgentProof,
  formatServerProof,
  formatTermProof,
} from '../../protocol/messages.ts';

/** A request that the fake server received. */
interface ReceivedRequest {
  readonly field: string;
  readonly input: Record<string, unknown>;
}

/** Starts a fake server on a unix socket. */
export async function startFakeServer(socketPath: string, { heartbeatSeconds = 10 } = {}) {
  const key = generateKeyPairSync('ed25519');
  const publicKey = key.publicKey.export({ type: 'spki', format: 'der' }).toString('base64url');
  const received: ReceivedRequest[] = [];
  const inits: Record<string, unknown>[] = [];
  const sockets = new Set<WebSocket>();
  const agents = new Map<string, string>();
  const queue: { id: string; expiresInMs: number; body: Record<string, unknown> }[] = [];
  const notices: { head: Record<string, unknown> | null; ask: string | null }[] = [];
  const mode = {
    usageEveryMs: 60_000,
    refuseComplete: false,
    refuseAttach: false,
    isMute: false,
    isEphemeral: false,
    forge: false,
    term: 0,
    signedTerm: 0,
  };
  /** The listening sockets, each with the ids of the commands that it has been sent. */
  const listeners = new Map<WebSocket, Set<string>>();
  const send = (socket: WebSocket, message: object): void => socket.send(JSON.stringify(message));

  /**
   * Sends each listener the commands without a result that it has not yet received, then any pending heads.
   */
  const flush = (): void => {
    for (const [socket, sentIds] of listeners) {
      for (const command of queue) {
        if (sentIds.has(command.id)) continue;
        sentIds.add(command.id);
        if (!completions().some(({ command: id }) => id === command.id)) send(socket, { command });
      }
      for (const head of notices.splice(0)) send(socket, { head });
    }
  };

  const completions = () =>
    received
      .filter(({ field }) => field === 'complete')
      .map(({ input }) => Object(input.input) as Record<string, unknown>);

  const refuse = (code: string): never => {
    throw new Error(code);
  };
  const handleRequest = (
    socket: WebSocket,
    handshake: { host: string; nonce: string; serverNonce: string; channel: string },
    ask: string,
    input: any,
  ): object => {
    const isInput = ['enrol', 'report', 'notice', 'witness', 'complete'].includes(ask);
    if (ask === 'complete' && mode.refuseComplete) return refuse('INTERNAL');
    received.push({ field: ask === 'listen' ? 'commands' : ask, input: isInput ? { input } : input });
    switch (ask) {
      case 'enrol':
        if (mode.refuseAttach) return refuse('ENROLMENT_INVALID');
        agents.set('host-1', input.publicKey);
        return { host: 'host-1', name: 'one' };
      case 'attach': {
        const agentPublicKey = agents.get(handshake.host);
        const isProven =
          agentPublicKey !== undefined &&
          verify(
            null,
            Buffer.from(formatAgentProof(handshake, input)),
            createPublicKey({ key: Buffer.from(agentPublicKey, 'base64url'), format: 'der', type: 'spki' }),
            Buffer.from(input.signature, 'base64url'),
          );
        if (!isProven || mode.refuseAttach) return refuse('UNAUTHENTICATED');
        return {
          host: handshake.host,
          heartbeatSeconds,
          recall: false,
          ...(mode.isEphemeral && { isEphemeral: true }),
        };
      }
      case 'listen':
        listeners.set(socket, new Set());
        setImmediate(flush);
        return {};
      case 'leave':
        // Like a real leave, it is not finished at the first request.
        return { hasLeft: received.filter(({ field }) => field === 'leave').length > 1 };
      case 'usage':
        return { nextInMs: mode.usageEveryMs };
      default:
        return {};
    }
  };

  const server = createServer();
  const webSockets = new WebSocketServer({ server, path: '/agent' });
  webSockets.on('connection', (socket) => {
    sockets.add(socket);
    socket.on('close', () => {
      sockets.delete(socket);
      listeners.delete(socket);
    });
    let handshake = {
      host: '',
      nonce: '',
      serverNonce: randomBytes(32).toString('base64url'),
      channel: 'none',
    };
    socket.on('message', (data) => {
      const message = agentMessageSchema.parse(JSON.parse(String(data)));
      if ('ask' in message) {
        const { id, ask, input } = message;
        try {
          send(socket, { id, answer: handleRequest(socket, handshake, ask, input) });
        } catch (error) {
          send(socket, { id, failure: { code: (error as Error).message, message: 'no' } });
        }
        return;
      }
      if (!('hello' in message)) return;
      const hello = message.hello as Record<string, string>;
      inits.push(hello);
      handshake = { ...handshake, host: hello.agent ?? '', nonce: hello.nonce ?? '' };
      const text = formatServerProof(handshake, `g1${mode.forge ? 'x' : ''}`);
      const signProof = (proof: string) =>
        sign(null, Buffer.from(proof), key.privateKey).toString('base64url');
      const signature = signProof(text);
      const { serverNonce: nonce } = handshake;
      send(socket, {
        welcome: {
          server: 'stand-in',
          publicKey,
          nonce,
          binding: 'none',
          generation: 'g1',
          signature,
          ...(mode.term > 0 && {
            term: { number: mode.term, signature: signProof(formatTermProof(handshake, mode.signedTerm)) },
          }),
        },
      });
    });
  });
  await new Promise<void>((resolve) => server.listen(socketPath, resolve));

  return {
    url: `ws+unix:${socketPath}:/agent`,
    publicKey,
    pin: createHash('sha256').update(Buffer.from(publicKey, 'base64url')).digest('base64url'),
    received,
    inits,
    mode,
    agents,
    completions,
    findReceived: (field: string) => received.filter((request) => request.field === field),
    send: (id: string, body: Record<string, unknown>, expiresInMs = 60_000) => {
      queue.push({ id, expiresInMs, body });
      flush();
    },
    /** Signs a head of the audit log and sends it, optionally with the id of a witness request. */
    sendHead: (content: { generation: string; seq: number; hash: string }, ask: string | null = null) => {
      const head = { server: 'stand-in', at: new Date().toISOString(), ...content };
      const { generation, seq, hash, at } = head;
      const text = `skep-audit-head-v1\nstand-in\n${generation}\n${seq}\n${hash}\n${at}`;
      const signature = sign(null, Buffer.from(text), key.privateKey).toString('base64url');
      notices.push({ head: { ...head, signature: mode.forge ? 'AAAA' : signature }, ask });
      flush();
    },
    /** Removes a command, so that it is not sent again. */
    forget: (id: string) => {
      const index = queue.findIndex((command) => command.id === id);
      if (index !== -1) queue.splice(index, 1);
    },
    connections: () => sockets.size,
    dropAll: (code?: number) => {
      for (const socket of sockets) {
        if (code === undefined) socket.terminate();
        else socket.close(code, 'test');
      }
    },
    /** Stops reading, like a peer behind a broken network link. */
    stopReading: () => {
      for (const socket of sockets) socket.pause();
    },
    close: async () => {
      for (const socket of sockets) socket.terminate();
      webSockets.close();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

export type FakeServer = Awaited<ReturnType<typeof startFakeServer>>;
