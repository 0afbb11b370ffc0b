// Adds keys and joins to the database of a large installation, whose server is stopped.
import { openSqlite } from '../server/platform/database/open-sqlite.ts';
import { formatTimestamp } from '../server/platform/database/sqlite-queries.ts';
import { toTokenKey, unknownToken } from '../server/swarm/clusters/changes/history-entry.ts';
import { clusterId, listNodeIds } from './large-installation.ts';

const idleKeyCount = 200;

/**
 * `key-1` has created ten busy keys, each through the one before. `key-49`, which acts least, has created 200 keys
 * that never acted. All are revoked.
 */
export const seedCreatedKeys = (file: string): void => {
  const database = openSqlite(file);
  const insertKey = database.prepare(
    `INSERT INTO ApiKey (id, name, grantsJson, hash, createdAt, createdById, revokedAt) SELECT ?, ?, grantsJson, '', createdAt, ?, createdAt FROM ApiKey WHERE createdById IS NULL LIMIT 1`,
  );
  const toId = (index: number): string => `key-${String(index).padStart(2, '0')}`;
  database.exec('BEGIN');
  for (let index = 2; index < 12; index += 1) insertKey.run(toId(index), `key-${index}`, toId(index - 1));
  for (let index = 0; index < idleKeyCount; index += 1)
    insertKey.run(`idle-${index}`, `idle-${index}`, toId(49));
  database.exec('COMMIT');
  database.close();
};

export const fingerprints = { frequent: 'f'.repeat(12), rare: 'e'.repeat(12), absent: 'a'.repeat(12) };
const joinsPerNode = 10;

/** The oldest join has the rare token, the next one an unknown token, and all others the frequent one. */
export const seedJoins = (file: string, hosts: number): void => {
  const nodeIds = listNodeIds(hosts);
  const database = openSqlite(file);
  const actor = { kind: 'API_KEY', id: 'installer', name: 'installer' };
  const insertJoin = database.prepare(
    `INSERT INTO NodeChange (id, seq, nodeId, clusterId, machineName, at, labelKey, actorJson, actorId, version, field, changeJson, action, isInternal, newValue) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, 0, 'JOINED', '{"path":"membership","old":null,"new":"WORKER"}', 'joinHosts', 0, 'joined:worker:active')`,
  );
  database.exec('BEGIN');
  for (let index = 0; index < hosts * joinsPerNode; index += 1) {
    const [id, node] = [index - 100_000_000, index % hosts];
    const at = formatTimestamp(new Date(Date.UTC(2025, 0, 1) + index * 60_000));
    const token = toTokenKey([fingerprints.rare, unknownToken][index] ?? fingerprints.frequent);
    insertJoin.run(
      id,
      id,
      nodeIds[node] ?? '',
      clusterId,
      `worker-${node}`,
      at,
      token,
      JSON.stringify(actor),
      actor.id,
    );
  }
  database.exec('COMMIT');
  database.close();
};
