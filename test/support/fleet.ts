// Simulates many agents: seeds hosts into a database before its server starts, and opens connections that
// authenticate with real keys.

import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { WebSocket } from 'ws';
import { formatAgentProof, protocolName } from '../../protocol/messages.ts';
import { openSqlite } from '../../server/platform/database/open-sqlite.ts';

/** An enrolled host, with its agent's key and report. */
export type FleetHost = { host: string; engineId: string; privateKey: KeyObject; report: object };

const createReport = (name: string, number: number, engineId: string, nodeId: string | null): object => ({
  agentVersion: '0.1.0',
  hostname: name,
  bootId: `boot-${name}`,
  allow: ['InitSwarm', 'JoinSwarm', 'LeaveSwarm', 'ReadCluster', 'UpdateNode'],
  addresses: [
    {
      interface: 'eth0',
      address: `10.${number >> 16}.${(number >> 8) & 255}.${number & 255}`,
      prefixLength: 8,
    },
  ],
  engine: {
    id: engineId,
    version: '28.5.1',
    apiVersion: '1.51',
    minApiVersion: '1.24',
    operatingSystem: 'Debian GNU/Linux 12 (bookworm)',
    kernelVersion: '6.1.0',
    osType: 'linux',
    architecture: 'x86_64',
    cpus: 8,
    memoryBytes: 34_359_738_368,
    storageDriver: 'overlay2',
    labels: [],
  },
  engineFailure: null,
  swarm: {
    localState: nodeId === null ? 'INACTIVE' : 'ACTIVE',
    nodeId,
    nodeAddress: null,
    controlAvailable: false,
    clusterId: null,
    caDigest: null,
    remoteManagers: [],
    error: null,
  },
});

/**
 * Inserts enrolled hosts into the database of a stopped server, because enrolling them one by one is slow and
 * not under test. Each host last reported a minute ago, unless `reported` is false.
 * @param nodeIds the hosts report that they are these workers.
 */
export const seedFleet = (
  databaseFile: string,
  count: number,
  { reported = true, nodeIds = [] }: { reported?: boolean; nodeIds?: readonly string[] } = {},
): FleetHost[] => {
  const database = openSqlite(databaseFile);
  const insert = database.prepare(
    'INSERT INTO Host (id, name, publicKey, engineId, reportJson, enrolledAt, lastSeenAt) VALUES (?, ?, ?, ?, ?, ?, ?)',
  );
  const at = new Date(Date.now() - 60_000).toISOString();
  const fleet = Array.from({ length: count }, (_, number) => {
    const { privateKey, publicKey } = generateKeyPairSync('ed25519');
    const name = `fleet-${String(number).padStart(5, '0')}`;
    const engineId = `engine-${name}`;
    const host = `host_${randomBytes(8).toString('hex')}`;
    const report = createReport(name, number, engineId, nodeIds[number] ?? null);
    return { name, host, engineId, privateKey, publicKey, report };
  });
  database.exec('BEGIN');
  for (const { host, name, publicKey, engineId, report } of fleet)
    insert.run(
      host,
      name,
      publicKey.export({ type: 'spki', format: 'der' }).toString('base64url'),
      engineId,
      reported ? JSON.stringify(report) : null,
      at,
      reported ? at : null,
    );
  database.exec('COMMIT');
  database.close();
  return fleet.map(({ host, engineId, privateKey, report }) => ({ host, engineId, privateKey, report }));
};

/** The JSON form of a host, for the process that simulates its agent. */
export type SerializedFleetHost = Omit<FleetHost, 'privateKey'> & { privateKeyPem: string };

export const serializeFleetHost = ({ privateKey, ...host }: FleetHost): SerializedFleetHost => ({
  ...host,
  privateKeyPem: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
});

export const deserializeFleetHost = ({ privateKeyPem, ...host }: SerializedFleetHost): FleetHost => ({
  ...host,
  privateKey: createPrivateKey(privateKeyPem),
});

export type FleetConnection = {
  host: string;
  /**
   * Resolves when the connection is attached and its first report is accepted. Rejects with the error code if
   * the server refuses.
   */
  ready: Promise<void>;
  /** Resolves with the close code. */
  closed: Promise<number>;
  /** The `performance.now()` time of the response to `attach`, or null until then. */
  attachedAtMs(): number | null;
  /** The head of the audit log that this agent stores. */
  head(): object | null;
  ping(): void;
  /** Destroys the socket without a close frame. */
  cut(): void;
};

/**
 * Connects, authenticates, reports and subscribes as a real agent does. The server's own proof is not
 * verified, because the server is what is under test.
 * @param tamper modifies the signature, to provoke a refusal.
 */
export const connectFleetHost = (
  url: string,
  { host, engineId, privateKey, report }: FleetHost,
  {
    head = null,
    tamper = (text) => text,
  }: { head?: object | null; tamper?: (signature: string) => string } = {},
): FleetConnection => {
  const nonce = randomBytes(32).toString('base64url');
  const bootId = (report as { bootId: string }).bootId;
  const socket = new WebSocket(url, protocolName, { perMessageDeflate: false });
  let attachedAtMs: number | null = null;
  let storedHead: object | null = null;
  const send = (message: object): void => socket.send(JSON.stringify(message));
  const requestNames: string[] = [];
  const sendRequest = (name: string, input: object = {}): void =>
    send({ id: requestNames.push(name) - 1, ask: name, input });
  const closed = new Promise<number>((resolve) => socket.once('close', resolve));
  const ready = new Promise<void>((resolve, reject) => {
    closed.then((code) => reject(new Error(`closed ${code}`)));
    socket.on('error', () => undefined);
    socket.once('open', () => send({ hello: { agent: host, nonce, binding: 'none' } }));
    socket.on('message', (data) => {
      const { welcome, id, failure, head: announcement } = JSON.parse(String(data));
      if (failure) reject(new Error(failure.code));
      else if (welcome) {
        const text = formatAgentProof(
          { host, nonce, serverNonce: welcome.nonce, channel: 'none' },
          { bootId, engineId },
        );
        const signature = tamper(sign(null, Buffer.from(text), privateKey).toString('base64url'));
        sendRequest('attach', { signature, bootId, engineId, head });
      } else if (requestNames[id] === 'attach') {
        attachedAtMs = performance.now();
        sendRequest('report', report);
      } else if (requestNames[id] === 'report') {
        sendRequest('listen');
        resolve();
      } else if (announcement?.head) {
        storedHead = announcement.head;
        sendRequest('witness', { ask: null, heads: [storedHead], refused: null });
      }
    });
  });
  ready.catch(() => undefined);
  return {
    host,
    ready,
    closed,
    attachedAtMs: () => attachedAtMs,
    head: () => storedHead,
    ping: () => socket.ping(),
    cut: () => socket.terminate(),
  };
};
