// A server that speaks with an agent and records what it says: for the link, not for what a real server decides.
import { createHash, createPublicKey, generateKeyPairSync, randomBytes, sign, verify } from 'node:crypto';
import { createServer } from 'node:http';
import { type WebSocket, WebSocketServer } from 'ws';
import {
  agentMessageSchema,
  formatAgentProof,
  formatServerProof,
  formatTermProof,
} from '../../protocol/messages.ts';

/** What the stand-in heard, in order. */
export interface Heard {
  readonly field: string;
  readonly input: Record<string, unknown>;
}

/** Starts a stand-in server on a unix socket. */
export async function startStandInServer(socketPath: string, { heartbeatSeconds = 10 } = {}) {
  const key = generateKeyPairSync('ed25519');
  const publicKey = key.publicKey.export({ type: 'spki', format: 'der' }).toString('base64url');
  const heard: Heard[] = [];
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
    forge: false,
    term: 0,
    signedTerm: 0,
  };
  /** Those that listen, with what they were told already. */
  const listeners = new Map<WebSocket, Set<string>>();
  const send = (socket: WebSocket, message: object): void => socket.send(JSON.stringify(message));

  /** Every command without a result at the time when an agent began to listen, then new ones. */
  const tell = (): void => {
    for (const [socket, told] of listeners) {
      for (const command of queue) {
        if (told.has(command.id)) continue;
        told.add(command.id);
        if (!completions().some(({ command: id }) => id === command.id)) send(socket, { command });
      }
      for (const head of notices.splice(0)) send(socket, { head });
    }
  };

  const completions = () =>
    heard
      .filter(({ field }) => field === 'complete')
      .map(({ input }) => Object(input.input) as Record<string, unknown>);

  const refusal = (code: string): never => {
    throw new Error(code);
  };
  const answer = (
    socket: WebSocket,
    opening: { host: string; nonce: string; serverNonce: string; channel: string },
    ask: string,
    input: any,
  ): object => {
    const isInput = ['enrol', 'report', 'notice', 'witness', 'complete'].includes(ask);
    if (ask === 'complete' && mode.refuseComplete) return refusal('INTERNAL');
    heard.push({ field: ask === 'listen' ? 'commands' : ask, input: isInput ? { input } : input });
    switch (ask) {
      case 'enrol':
        if (mode.refuseAttach) return refusal('ENROLMENT_INVALID');
        agents.set('host-1', input.publicKey);
        return { host: 'host-1', name: 'one' };
      case 'attach': {
        const known = agents.get(opening.host);
        const isProven =
          known !== undefined &&
          verify(
            null,
            Buffer.from(formatAgentProof(opening, input)),
            createPublicKey({ key: Buffer.from(known, 'base64url'), format: 'der', type: 'spki' }),
            Buffer.from(input.signature, 'base64url'),
          );
        if (!isProven || mode.refuseAttach) return refusal('UNAUTHENTICATED');
        return { host: opening.host, heartbeatSeconds, recall: false };
      }
      case 'listen':
        listeners.set(socket, new Set());
        setImmediate(tell);
        return {};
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
    let opening = {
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
          send(socket, { id, answer: answer(socket, opening, ask, input) });
        } catch (error) {
          send(socket, { id, failure: { code: (error as Error).message, message: 'no' } });
        }
        return;
      }
      if (!('hello' in message)) return;
      const hello = message.hello as Record<string, string>;
      inits.push(hello);
      opening = { ...opening, host: hello.agent ?? '', nonce: hello.nonce ?? '' };
      const text = formatServerProof(opening, `g1${mode.forge ? 'x' : ''}`);
      const signed = (proof: string) => sign(null, Buffer.from(proof), key.privateKey).toString('base64url');
      const signature = signed(text);
      const { serverNonce: nonce } = opening;
      send(socket, {
        welcome: {
          server: 'stand-in',
          publicKey,
          nonce,
          binding: 'none',
          generation: 'g1',
          signature,
          ...(mode.term > 0 && {
            term: { number: mode.term, signature: signed(formatTermProof(opening, mode.signedTerm)) },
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
    heard,
    inits,
    mode,
    agents,
    completions,
    heardOf: (field: string) => heard.filter((one) => one.field === field),
    send: (id: string, body: Record<string, unknown>, expiresInMs = 60_000) => {
      queue.push({ id, expiresInMs, body });
      tell();
    },
    /** Signs a head of a history and sends it, and the question with it. */
    sendHead: (content: { generation: string; seq: number; hash: string }, ask: string | null = null) => {
      const told = { server: 'stand-in', at: new Date().toISOString(), ...content };
      const { generation, seq, hash, at } = told;
      const text = `skep-audit-head-v1\nstand-in\n${generation}\n${seq}\n${hash}\n${at}`;
      const signature = sign(null, Buffer.from(text), key.privateKey).toString('base64url');
      notices.push({ head: { ...told, signature: mode.forge ? 'AAAA' : signature }, ask });
      tell();
    },
    /** This command is not sent again. */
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
    /** Reads nothing more, as a peer behind a cut cable. */
    fallSilent: () => {
      for (const socket of sockets) socket.pause();
    },
    close: async () => {
      for (const socket of sockets) socket.terminate();
      webSockets.close();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** A running stand-in server. */
export type StandInServer = Awaited<ReturnType<typeof startStandInServer>>;
