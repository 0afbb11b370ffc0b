// An agent by hand: speaks with the server over one socket, and says what a real one never would.
import { generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { TLSSocket } from 'node:tls';
import { type ClientOptions, WebSocket } from 'ws';
import { formatAgentProof, protocolName } from '../../protocol/messages.ts';

/** A command as it came. */
export type Message = { id: string; expiresInMs: number; trace?: boolean; body: { kind: string } };

/** What an agent has on its disk; a copy of it is a copied identity. */
export type AgentKey = { host: string | null; privateKey: KeyObject; publicKey: string };

export const newAgentKey = (): AgentKey => {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  return {
    host: null,
    privateKey,
    publicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64url'),
  };
};

export type HandMadeAgent = {
  welcome: Record<string, string>;
  /** What its proof is bound to, as it sees it. */
  channel: string;
  nonce: string;
  /** The answer. @throws Error with the code of the refusal. */
  ask(name: string, input?: object): Promise<any>;
  /** Signs and attaches; `over` replaces what is sent or signed. */
  attach(claim?: { bootId?: string; engineId?: string | null; signature?: string }): Promise<any>;
  /** Commands that came, once attached and listening. */
  listen(): Message[];
  socket: WebSocket;
  /** The close code. */
  closed: Promise<number>;
};

/** The text that an agent signs in `attach`. */
export const attachText = (
  { channel, nonce, welcome }: Pick<HandMadeAgent, 'channel' | 'nonce' | 'welcome'>,
  host: string,
  bootId: string,
  engineId: string | null,
): string =>
  formatAgentProof({ host, nonce, serverNonce: welcome.nonce ?? '', channel }, { bootId, engineId });

/**
 * Connects and waits for the server's welcome.
 *
 * @param binding what it asks for. @default `tls-exporter` over wss
 * @throws Error `closed <code>`
 */
export const connectByHand = async (
  url: string,
  key: AgentKey,
  {
    binding = url.startsWith('wss:') ? 'tls-exporter' : 'none',
    nonce = randomBytes(32).toString('base64url'),
    ...options
  }: ClientOptions & { binding?: string; nonce?: string } = {},
): Promise<HandMadeAgent> => {
  const socket = new WebSocket(url, protocolName, { rejectUnauthorized: false, ...options });
  const waiting = new Map<number, { resolve: (data: any) => void; reject: (error: Error) => void }>();
  const commands: Message[] = [];
  let channel = 'none';
  let count = 0;
  socket.once('upgrade', ({ socket: under }) => {
    if (binding === 'tls-exporter' && under instanceof TLSSocket)
      channel = under
        .exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0))
        .toString('base64url');
  });
  socket.on('error', () => undefined);
  const closed = new Promise<number>((resolve) =>
    socket.once('close', (code) => {
      for (const { reject } of waiting.values()) reject(new Error(`closed ${code}`));
      resolve(code);
    }),
  );
  const welcome = await new Promise<Record<string, string>>((resolve, reject) => {
    closed.then((code) => reject(new Error(`closed ${code}`)));
    socket.once('open', () =>
      socket.send(
        JSON.stringify({ hello: { ...(key.host === null ? {} : { agent: key.host }), nonce, binding } }),
      ),
    );
    socket.on('message', (data) => {
      const message = JSON.parse(String(data));
      if (message.welcome) resolve(message.welcome);
      if (message.command) commands.push(message.command);
      const answer = waiting.get(message.id);
      waiting.delete(message.id);
      if (message.failure) answer?.reject(new Error(message.failure.code));
      else answer?.resolve(message.answer);
    });
  });
  const ask: HandMadeAgent['ask'] = (name, input = {}) =>
    new Promise((resolve, reject) => {
      count += 1;
      waiting.set(count, { resolve, reject });
      socket.send(JSON.stringify({ id: count, ask: name, input }));
    });
  const made = { welcome, channel, nonce };
  return {
    ...made,
    ask,
    attach: ({ bootId = 'boot-1', engineId = 'engine-1', signature } = {}) =>
      ask('attach', {
        signature:
          signature ??
          sign(
            null,
            Buffer.from(attachText(made, key.host ?? '', bootId, engineId)),
            key.privateKey,
          ).toString('base64url'),
        bootId,
        engineId,
      }),
    listen: () => {
      ask('listen').catch(() => undefined);
      return commands;
    },
    socket,
    closed,
  };
};

/** Enrols a key on a connection of its own. @param secret as createEnrolment gave it, with the pin. */
export const enrolByHand = async (
  url: string,
  key: AgentKey,
  secret: string,
  { hostname = 'by-hand', engineId = 'engine-1' as string | null } = {},
): Promise<AgentKey> => {
  const agent = await connectByHand(url, { ...key, host: null });
  try {
    const { host } = await agent.ask('enrol', {
      secret: secret.split('.').slice(0, 2).join('.'),
      publicKey: key.publicKey,
      hostname,
      engineId,
    });
    return { ...key, host };
  } finally {
    agent.socket.terminate();
  }
};
