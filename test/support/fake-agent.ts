// A fake agent that talks to the server over one socket, and can send what a real agent never would.
import { generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { TLSSocket } from 'node:tls';
import { type ClientOptions, WebSocket } from 'ws';
import { formatAgentProof, protocolName } from '../../protocol/messages.ts';

/** A command as received from the server. */
type CommandMessage = { id: string; expiresInMs: number; trace?: boolean; body: { kind: string } };

/** The identity that an agent stores on disk. Copying it simulates a cloned agent. */
export type AgentKey = { host: string | null; privateKey: KeyObject; publicKey: string };

export const createAgentKey = (): AgentKey => {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  return {
    host: null,
    privateKey,
    publicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64url'),
  };
};

export type FakeAgent = {
  welcome: Record<string, string>;
  /** The channel binding of its proof, as seen from the agent's side. */
  channel: string;
  nonce: string;
  /**
   * @returns the response.
   * @throws Error with the error code if the server refuses.
   */
  request(name: string, input?: object): Promise<any>;
  /** Signs the proof and attaches. `claim` overrides the values that are sent and signed. */
  attach(claim?: {
    bootId?: string;
    engineId?: string | null;
    signature?: string;
    hostname?: string;
  }): Promise<any>;
  /**
   * Subscribes to commands; call it after `attach`.
   * @returns an array that fills as they arrive.
   */
  listen(): CommandMessage[];
  socket: WebSocket;
  /** Resolves with the close code. */
  closed: Promise<number>;
};

/** The text that an agent signs in `attach`. */
export const formatAttachProof = (
  { channel, nonce, welcome }: Pick<FakeAgent, 'channel' | 'nonce' | 'welcome'>,
  host: string,
  bootId: string,
  engineId: string | null,
): string =>
  formatAgentProof({ host, nonce, serverNonce: welcome.nonce ?? '', channel }, { bootId, engineId });

/**
 * Connects and waits for the server's welcome.
 * @param binding the channel binding to request; `tls-exporter` by default over wss.
 * @throws Error `closed <code>`
 */
export const connectFakeAgent = async (
  url: string,
  key: AgentKey,
  {
    binding = url.startsWith('wss:') ? 'tls-exporter' : 'none',
    nonce = randomBytes(32).toString('base64url'),
    ...options
  }: ClientOptions & { binding?: string; nonce?: string } = {},
): Promise<FakeAgent> => {
  const socket = new WebSocket(url, protocolName, { rejectUnauthorized: false, ...options });
  const pendingRequests = new Map<number, { resolve: (data: any) => void; reject: (error: Error) => void }>();
  const commands: CommandMessage[] = [];
  let channel = 'none';
  let lastRequestId = 0;
  socket.once('upgrade', ({ socket: rawSocket }) => {
    if (binding === 'tls-exporter' && rawSocket instanceof TLSSocket)
      channel = rawSocket
        .exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0))
        .toString('base64url');
  });
  socket.on('error', () => undefined);
  const closed = new Promise<number>((resolve) =>
    socket.once('close', (code) => {
      for (const { reject } of pendingRequests.values()) reject(new Error(`closed ${code}`));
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
      const pending = pendingRequests.get(message.id);
      pendingRequests.delete(message.id);
      if (message.failure) pending?.reject(new Error(message.failure.code));
      else pending?.resolve(message.answer);
    });
  });
  const request: FakeAgent['request'] = (name, input = {}) =>
    new Promise((resolve, reject) => {
      lastRequestId += 1;
      pendingRequests.set(lastRequestId, { resolve, reject });
      socket.send(JSON.stringify({ id: lastRequestId, ask: name, input }));
    });
  const handshake = { welcome, channel, nonce };
  return {
    ...handshake,
    request,
    attach: ({ bootId = 'boot-1', engineId = 'engine-1', signature, hostname } = {}) =>
      request('attach', {
        hostname,
        signature:
          signature ??
          sign(
            null,
            Buffer.from(formatAttachProof(handshake, key.host ?? '', bootId, engineId)),
            key.privateKey,
          ).toString('base64url'),
        bootId,
        engineId,
      }),
    listen: () => {
      request('listen').catch(() => undefined);
      return commands;
    },
    socket,
    closed,
  };
};

/**
 * Enrols a key over a separate connection.
 * @param secret as returned by createEnrolment, including the pin.
 */
export const enrolFakeAgent = async (
  url: string,
  key: AgentKey,
  secret: string,
  { hostname = 'by-hand', engineId = 'engine-1' as string | null } = {},
): Promise<AgentKey> => {
  const agent = await connectFakeAgent(url, { ...key, host: null });
  try {
    const { host } = await agent.request('enrol', {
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

/** Returns the report of an agent without capabilities, as up to 0.2.0. */
export const createFakeReport = (
  engine: { id: string; version?: string },
  swarm: object = {},
): Record<string, unknown> => ({
  agentVersion: '0',
  hostname: 'by-hand',
  bootId: 'boot-1',
  allow: ['InitSwarm'],
  addresses: [{ interface: 'eth0', address: '10.0.0.1', prefixLength: 24 }],
  engine: {
    version: '27.0.0',
    apiVersion: '1.46',
    minApiVersion: '1.24',
    operatingSystem: 'x',
    kernelVersion: 'x',
    osType: 'linux',
    architecture: 'x',
    cpus: 1,
    memoryBytes: 1,
    storageDriver: 'x',
    labels: [],
    ...engine,
  },
  swarm: { localState: 'INACTIVE', controlAvailable: false, remoteManagers: [], ...swarm },
});
