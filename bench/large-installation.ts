// Creates the data folder of a large installation: a long audit log about the nodes of one cluster. Writing and
// indexing a million records takes minutes, so the result is cached in bench/.data.
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startServer } from '../lab/processes.ts';
import { openSqlite } from '../server/platform/database/open-sqlite.ts';
import { formatTimestamp } from '../server/platform/database/sqlite-queries.ts';
import type { Change } from '../server/platform/events/event.ts';
import { uuidv7 } from '../server/platform/ids.ts';
import type { ObservedNode } from '../server/swarm/clusters/cluster.ts';
import { type CreateChange, writeAuditLog } from '../test/server/audit/write-audit-log.ts';
import { type FleetHost, seedFleet } from '../test/support/fleet.ts';
import { until } from '../test/support/until.ts';
import type { MeasureContext } from './measure.ts';

export type InstallationSize = { hosts: number; records: number };

const cacheFolder = fileURLToPath(new URL('./.data', import.meta.url));
const migrationsFolder = fileURLToPath(new URL('../prisma/migrations', import.meta.url));
export const clusterId = 'c'.repeat(25);

export const listNodeIds = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => `node${String(index).padStart(21, '0')}`);

/** The log also has this many nodes that are gone. They are numbered after the current ones. */
const formerNodeCount = 10;

/**
 * Each successful operation changes its nodes, so a million records yield about 740,000 entries of their history.
 * The busiest key, `key-0`, only sets labels. The label `owner` and paused nodes are rare.
 */
const createChange: CreateChange = ({ action, actor, seq }) => {
  const isRare = seq % 2_000 === 1;
  const key = isRare ? 'owner' : seq % 3 === 0 ? 'rack' : 'zone';
  const label = { path: `labels.${key}`, old: null, new: `${key[0]}${seq % 7}` };
  const settings: Readonly<Record<string, Change>> = {
    drainNodes: { path: 'availability', old: 'ACTIVE', new: 'DRAIN' },
    setNodeAvailability: { path: 'availability', old: 'DRAIN', new: isRare ? 'PAUSE' : 'ACTIVE' },
    promoteNodes: { path: 'role', old: 'WORKER', new: 'MANAGER' },
    demoteNodes: { path: 'role', old: 'MANAGER', new: 'WORKER' },
  };
  return actor === 0 ? label : (settings[action ?? ''] ?? label);
};

/** A million records have about 12,000 refusals, but none of the busiest key. */
const isRefused = ({ actor, seq }: { actor: number; seq: number }): boolean => actor > 0 && seq % 4 === 1;

/** @returns a folder with `data` and `admin-key`. */
const getCachedAuditLog = async (
  { log }: MeasureContext,
  { hosts, records }: InstallationSize,
): Promise<string> => {
  const dir = join(cacheFolder, `audit-${records}-${hosts}`);
  const [dataDir, keyFile] = [join(dir, 'data'), join(dir, 'admin-key')];
  const migration = readdirSync(migrationsFolder).findLast((name) => /^\d/.test(name));
  const readyFile = join(dir, `ready-${migration}`);
  if (existsSync(readyFile)) return dir;
  // The key marks the log as written. The server then applies newer migrations, and resumes its indexing.
  const isWritten = existsSync(keyFile);
  if (!isWritten) {
    rmSync(dir, { recursive: true, force: true });
    mkdirSync(dataDir, { recursive: true, mode: 0o700 });
    log(`writing ${records} audit records into ${dir}, once`);
    const nodes = listNodeIds(hosts + formerNodeCount);
    await writeAuditLog(dataDir, records, { nodes, clusters: [clusterId], createChange, isRefused });
  }
  const server = await startServer({ dir });
  try {
    if (!isWritten) writeFileSync(keyFile, server.adminKey, { mode: 0o600 });
    const startedAt = performance.now();
    const isIndexed = () =>
      [
        'the audit log',
        'the history of joins and removals',
        'the history of refusals and token rotations',
      ].every((subject) => readFileSync(server.logPath, 'utf8').includes(`${subject} is indexed`));
    await until(isIndexed, 'the audit log is indexed', 1_800_000);
    log(`the server indexed them in ${((performance.now() - startedAt) / 1_000).toFixed(1)} s`);
  } finally {
    await server.stop();
  }
  for (const name of readdirSync(dataDir))
    if (name.startsWith('skep.db.before-')) rmSync(join(dataDir, name));
  writeFileSync(readyFile, '');
  return dir;
};

const createNode = (
  id: string,
  index: number,
  hostId: string,
  availability: ObservedNode['availability'],
  at: string,
): Omit<ObservedNode, 'unexplained'> => ({
  id,
  hostname: `worker-${index}`,
  role: 'WORKER',
  observedRole: 'WORKER',
  managerStatus: null,
  availability,
  status: { state: 'READY', message: '', address: `10.0.${index >> 8}.${index & 255}` },
  labels: { zone: 'z1' },
  engineLabels: {},
  platform: { os: 'linux', architecture: 'x86_64' },
  resources: { cpus: 8, memoryBytes: 34_359_738_368 },
  engineVersion: '28.5.1',
  plugins: [{ type: 'Volume', name: 'local' }],
  tlsInfo: null,
  joinedAt: at,
  updatedAt: at,
  version: 10,
  downSince: null,
  health: { state: 'HEALTHY', cause: null, since: null },
  hostId,
});

/**
 * Adds a cluster to the database of a stopped server. Every host is a worker, and no manager has an agent. A node has
 * the availability of its last change, because the server names no actor for another value. Without one, it is drained.
 */
export const seedWorkers = (file: string, count: number): FleetHost[] => {
  const nodeIds = listNodeIds(count);
  const hosts = seedFleet(file, count, { nodeIds });
  const database = openSqlite(file);
  const now = new Date();
  const at = formatTimestamp(now);
  const insertNode = database.prepare(
    'INSERT INTO Node (clusterId, id, observationJson, firstSeenAt) VALUES (?, ?, ?, ?)',
  );
  const setMembership = database.prepare('UPDATE Host SET membershipId = ?, clusterId = ? WHERE id = ?');
  const selectAvailability = database
    .prepare(
      `SELECT changeJson ->> 'new' FROM NodeChange WHERE nodeId = ? AND field = 'AVAILABILITY' ORDER BY seq DESC LIMIT 1`,
    )
    .pluck<ObservedNode['availability']>();
  database.exec('BEGIN');
  database
    .prepare('INSERT INTO Cluster (id, name, adoptedAt, createdAt, observedAt) VALUES (?, ?, ?, ?, ?)')
    .run(clusterId, 'large', at, at, at);
  for (const [index, { host }] of hosts.entries()) {
    const id = nodeIds[index] ?? '';
    const node = createNode(id, index, host, selectAvailability.get(id) ?? 'DRAIN', now.toISOString());
    insertNode.run(clusterId, id, JSON.stringify(node), at);
    setMembership.run(id, clusterId, host);
  }
  database.exec('COMMIT');
  database.close();
  return hosts;
};

const outagesPerNode = 20;
const dayMs = 86_400_000;

/** Adds a year of outages to the database of a stopped server. The last one ended yesterday. */
export const seedOutages = (file: string, hosts: number): void => {
  const nodeIds = listNodeIds(hosts + formerNodeCount);
  const count = nodeIds.length * outagesPerNode;
  const database = openSqlite(file);
  const insertOutage = database.prepare(
    `INSERT INTO Outage (id, clusterId, nodeId, machineName, startedAt, endedAt, cause, isStartExact, isEndExact, endReason) VALUES (?, ?, ?, ?, ?, ?, 'HOST_UNREACHABLE', 1, 1, 'RECOVERED')`,
  );
  const firstMs = Date.now() - 366 * dayMs;
  database.exec('BEGIN');
  for (let index = 0; index < count; index += 1) {
    const node = index % nodeIds.length;
    const startMs = firstMs + (index * 365 * dayMs) / count;
    const times = [startMs, startMs + 60_000].map((ms) => formatTimestamp(new Date(ms)));
    insertOutage.run(uuidv7(), clusterId, nodeIds[node] ?? '', `worker-${node}`, ...times);
  }
  database.exec('COMMIT');
  database.close();
};

/** Writes the data folder into `dir`. */
export const createLargeInstallation = async (
  context: MeasureContext,
  dir: string,
  size: InstallationSize,
): Promise<{ adminKey: string; hosts: FleetHost[] }> => {
  const cached = await getCachedAuditLog(context, size);
  cpSync(join(cached, 'data'), join(dir, 'data'), { recursive: true });
  const hosts = seedWorkers(join(dir, 'data/skep.db'), size.hosts);
  return { adminKey: readFileSync(join(cached, 'admin-key'), 'utf8'), hosts };
};
