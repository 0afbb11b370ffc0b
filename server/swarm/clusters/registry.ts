// The cluster registry: one row per cluster, cached in memory with its nodes as last observed. Operations
// never validate or execute against these cached observations; they read the cluster again.

import type { Cluster as Row } from '../../../prisma/generated/client.ts';
import { externalActor } from '../../audit/actor.ts';
import type { AuditDeps } from '../../audit/deps.ts';
import type { RemovedNode } from '../../hosts/memberships.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Transaction } from '../../platform/database/database.ts';
import type { Change, Emit } from '../../platform/events/event.ts';
import { Failure } from '../../platform/failure.ts';
import { remedies } from '../../platform/remedies.ts';
import { readRequestsFromHistory } from './availability-requests.ts';
import { describeRemovedNode, type IsDecommission } from './changes/removed-nodes.ts';
import { forgetTokenRotations } from './changes/token-actors.ts';
import type { ProtectionLevel } from './cluster.ts';
import { type Cluster, type ObservedNode, protectsData, toClusterScalars } from './cluster.ts';
import { getInitialHealth } from './health/node-health.ts';
import { replaceUnspecifiedAddress } from './observe/observation.ts';

export type Clusters = Awaited<ReturnType<typeof createClusters>>;

const toProtectionLevel = ({ protectData, protectFully }: Row): ProtectionLevel => {
  if (!protectData) return 'NONE';
  return protectFully ? 'FULL' : 'DATA';
};

const fromRow = (row: Row, nodes: ReadonlyMap<string, ObservedNode>, now: Date): Cluster => ({
  id: row.id,
  name: row.name,
  adoptedAt: row.adoptedAt,
  caDigest: row.caDigest,
  protection: toProtectionLevel(row),
  dissolvedAt: row.dissolvedAt,
  createdAt: row.createdAt,
  observedAt: row.observedAt,
  swarm: row.swarmJson === null ? null : JSON.parse(row.swarmJson),
  tokens: {
    WORKER: {
      rotatedAt: row.workerRotatedAt,
      revealedAt: row.workerRevealedAt,
      seenAt: row.workerTokenSeenAt,
    },
    MANAGER: {
      rotatedAt: row.managerRotatedAt,
      revealedAt: row.managerRevealedAt,
      seenAt: row.managerTokenSeenAt,
    },
  },
  unlockKey: {
    rotatedAt: row.unlockKeyRotatedAt,
    revealedAt: row.unlockKeyRevealedAt,
    seenAt: row.unlockKeySeenAt,
  },
  storedUnlockKey: null,
  caRotation: row.caRotationJson === null ? null : JSON.parse(row.caRotationJson),
  nodes,
  watchedThrough: null,
  formerManagers: row.formerManagersJson === null ? [] : JSON.parse(row.formerManagersJson),
  split: row.splitJson === null ? null : JSON.parse(row.splitJson),
  // Agents report this again when they connect.
  lockedManagers: [],
  readError: {
    code: 'CLUSTER_UNREACHABLE',
    message: 'not read yet',
    since: now,
    leaderlessSince: null,
    quorumLost: false,
  },
});

const toColumns = (cluster: Cluster): Omit<Row, 'id'> => ({
  name: cluster.name,
  adoptedAt: cluster.adoptedAt,
  caDigest: cluster.caDigest,
  protectData: protectsData(cluster),
  protectFully: cluster.protection === 'FULL',
  dissolvedAt: cluster.dissolvedAt,
  createdAt: cluster.createdAt,
  observedAt: cluster.observedAt,
  swarmJson: cluster.swarm && JSON.stringify(cluster.swarm),
  workerRotatedAt: cluster.tokens.WORKER.rotatedAt,
  workerRevealedAt: cluster.tokens.WORKER.revealedAt,
  managerRotatedAt: cluster.tokens.MANAGER.rotatedAt,
  managerRevealedAt: cluster.tokens.MANAGER.revealedAt,
  formerManagersJson: cluster.formerManagers.length > 0 ? JSON.stringify(cluster.formerManagers) : null,
  splitJson: cluster.split && JSON.stringify(cluster.split),
  workerTokenSeenAt: cluster.tokens.WORKER.seenAt,
  managerTokenSeenAt: cluster.tokens.MANAGER.seenAt,
  unlockKeyRotatedAt: cluster.unlockKey.rotatedAt,
  unlockKeyRevealedAt: cluster.unlockKey.revealedAt,
  unlockKeySeenAt: cluster.unlockKey.seenAt,
  caRotationJson: cluster.caRotation && JSON.stringify(cluster.caRotation),
});

const upsertNodeSql =
  'INSERT INTO "Node" ("clusterId", "id", "observationJson", "unexplained", "firstSeenAt") VALUES (?, ?, ?, ?, ?) ON CONFLICT ("clusterId", "id") DO UPDATE SET "observationJson" = excluded."observationJson", "unexplained" = excluded."unexplained"';

/** Writes the rows of the nodes that changed, and returns the removed nodes. */
const storeNodes = async (
  tx: Transaction,
  before: Cluster,
  after: Cluster,
  now: Date,
): Promise<ObservedNode[]> => {
  for (const node of after.nodes.values()) {
    if (before.nodes.get(node.id) === node) continue;
    const { unexplained, ...observation } = node;
    tx.$sql.run(upsertNodeSql, [after.id, node.id, JSON.stringify(observation), unexplained, now]);
  }
  const removed = [...before.nodes.values()].filter(({ id }) => !after.nodes.has(id));
  // The rows of a dissolved cluster stay for a rebuild.
  if (removed.length > 0 && !after.dissolvedAt)
    await tx.node.deleteMany({ where: { clusterId: after.id, id: { in: removed.map(({ id }) => id) } } });
  return removed;
};

export const createClusters = async ({
  db,
  events,
  audit,
  hosts,
  isDecommission,
  clock,
}: Omit<AuditDeps, 'log'> & { hosts: Pick<Hosts, 'recordRemovedNodes'>; isDecommission: IsDecommission }) => {
  const clusters = new Map<string, Cluster>();
  const readStoredNodes = async (clusterId: string): Promise<ObservedNode[]> =>
    (await db.read.node.findMany({ where: { clusterId } })).map(({ observationJson, unexplained }) => {
      const stored = replaceUnspecifiedAddress(JSON.parse(observationJson));
      // The defaults are for rows that were stored before these fields existed.
      return { downSince: null, hostId: null, health: getInitialHealth(stored), ...stored, unexplained };
    });
  for (const row of await db.read.cluster.findMany()) {
    const nodes = row.dissolvedAt ? [] : await readStoredNodes(row.id);
    for (const node of nodes)
      if (node.availability !== 'ACTIVE')
        node.requests ??= await readRequestsFromHistory(db.sql, { ...node, availability: node.availability });
    const storedUnlockKey = await db.read.storedUnlockKey.findUnique({
      where: { clusterId: row.id },
      select: { digest: true, specVersion: true, storedAt: true, revealedAt: true },
    });
    const cluster = fromRow(row, new Map(nodes.map((node) => [node.id, node])), clock.now());
    clusters.set(row.id, { ...cluster, storedUnlockKey });
  }
  let version = 0;
  const put = (cluster: Cluster): void => {
    version += 1;
    clusters.set(cluster.id, cluster);
  };
  const listeners: ((cluster: Cluster) => void)[] = [];
  const forgetListeners: ((id: string) => void)[] = [];
  const unrecordedListeners = new Set<() => void>();
  const notifyListeners = (id: string): void => {
    const cluster = clusters.get(id);
    if (cluster) for (const listener of listeners) listener(cluster);
  };

  /** This shares the transaction that deletes the nodes, so that a crash cannot lose their settings. */
  const recordRemovedNodes = async (
    tx: Transaction,
    nodes: Iterable<ObservedNode>,
    leftAt: Date | null,
  ): Promise<() => void> => {
    const removed: RemovedNode[] = [];
    for (const node of nodes) removed.push(await describeRemovedNode(tx.$sql, node, leftAt, isDecommission));
    return hosts.recordRemovedNodes(tx, removed);
  };

  const emitCluster = (
    emit: Emit,
    kind: 'ADDED' | 'UPDATED' | 'REMOVED',
    cluster: Cluster,
    old: Cluster | null,
    operationId: string | null,
  ) => {
    const after = toClusterScalars(cluster);
    const before = old && toClusterScalars(old);
    const changes: Change[] = kind === 'UPDATED' ? diffValues(before, after) : [];
    if (kind === 'UPDATED' && changes.length === 0) return Promise.resolve();
    return emit({
      topic: 'CLUSTER',
      kind,
      clusterId: cluster.id,
      subjectId: cluster.id,
      before,
      after,
      changes,
      operationId,
    });
  };

  return {
    /**
     * Increments synchronously with every change to a cluster, except for `setLastRead`. It restarts at 0
     * with the server.
     */
    version: (): number => version,
    find: (id: string): Cluster | null => clusters.get(id) ?? null,
    list: (): readonly Cluster[] => [...clusters.values()],
    /** Returns the nodes as last observed, also those that a dissolved cluster had. */
    readStoredNodes,
    /** Finds the cluster that contains this node, by NodeID alone. */
    findByNode: (nodeId: string): Cluster | null =>
      [...clusters.values()].find(({ nodes }) => nodes.has(nodeId)) ?? null,
    create: async ({
      id,
      name,
      adopted,
      caDigest,
      discoveredThrough,
    }: {
      id: string;
      name: string;
      adopted: boolean;
      caDigest: string | null;
      discoveredThrough?: string;
    }): Promise<Cluster> => {
      const createdAt = clock.now();
      const data = { id, name, adoptedAt: adopted ? createdAt : null, caDigest, createdAt };
      const cluster = await events.transact(async (tx, emit) => {
        const created = fromRow(await tx.cluster.create({ data }), new Map(), createdAt);
        await emitCluster(emit, 'ADDED', created, null, null);
        if (discoveredThrough !== undefined)
          await audit.append(tx, emit, {
            phase: 'OBSERVED',
            action: 'clusterDiscovered',
            actor: externalActor,
            clusterId: id,
            targets: [{ kind: 'CLUSTER', id, name }],
            input: { discoveredThrough },
          });
        return created;
      }, put);
      notifyListeners(id);
      return cluster;
    },
    /**
     * Changes a cluster inside the write queue. The callback can write related rows in the same transaction.
     * An event is emitted if the cluster's scalars changed.
     */
    change: async (
      id: string,
      change: (
        before: Cluster,
        tx: Transaction,
        emit: Emit,
      ) => Promise<Partial<Cluster> | null> | Partial<Cluster> | null,
      operationId: string | null = null,
    ): Promise<void> => {
      await events.transact(
        async (tx, emit) => {
          const before = clusters.get(id);
          if (!before) throw new Failure('NOT_FOUND', `no cluster ${id}`, remedies.listClusters);
          const changed = await change(before, tx, emit);
          if (!changed) return null;
          const after: Cluster = { ...before, ...changed };
          // Most changes affect only nodes and leave the cluster's own row untouched.
          tx.$sql.update('Cluster', id, toColumns(after), toColumns(before));
          const removed =
            after.nodes === before.nodes ? [] : await storeNodes(tx, before, after, clock.now());
          const updateHosts = await recordRemovedNodes(tx, removed, clock.now());
          await emitCluster(emit, 'UPDATED', after, before, operationId);
          return { after, updateHosts };
        },
        (stored) => {
          stored?.updateHosts();
          if (stored) put(stored.after);
        },
      );
      notifyListeners(id);
    },
    /** Records when and through which host the cluster was last read. This is not worth a database write. */
    setLastRead: (id: string, lastRead: Pick<Cluster, 'observedAt' | 'watchedThrough'>): void => {
      const cluster = clusters.get(id);
      if (cluster) clusters.set(id, { ...cluster, ...lastRead });
    },
    /** Marks all clusters without an event, which could not be stored. `change` removes the mark, with an event. */
    markUnrecorded: (since: Date): void => {
      for (const cluster of clusters.values()) {
        if (cluster.unrecordedSince || cluster.dissolvedAt) continue;
        // Lists of nodes are cached by the identity of this map.
        put({ ...cluster, unrecordedSince: since, nodes: new Map(cluster.nodes) });
        notifyListeners(cluster.id);
        for (const listener of unrecordedListeners) listener();
      }
    },
    /** Returns null unless a cluster is marked as unrecorded. */
    getUnrecordedSince: (): Date | null =>
      [...clusters.values()].find(({ unrecordedSince }) => unrecordedSince)?.unrecordedSince ?? null,
    /** @returns a function that removes the listener. */
    onUnrecorded: (listener: () => void): (() => void) => {
      unrecordedListeners.add(listener);
      return () => void unrecordedListeners.delete(listener);
    },
    forget: async (id: string): Promise<void> => {
      await events.transact(
        async (tx, emit) => {
          const cluster = clusters.get(id);
          if (!cluster) return null;
          await tx.node.deleteMany({ where: { clusterId: id } });
          await tx.swarmObject.deleteMany({ where: { clusterId: id } });
          await tx.objectSight.deleteMany({ where: { clusterId: id } });
          await tx.storedUnlockKey.deleteMany({ where: { clusterId: id } });
          forgetTokenRotations(tx.$sql, id);
          await tx.cluster.delete({ where: { id } });
          await emitCluster(emit, 'REMOVED', cluster, cluster, null);
          return recordRemovedNodes(tx, cluster.nodes.values(), null);
        },
        (updateHosts) => {
          updateHosts?.();
          version += 1;
          clusters.delete(id);
        },
      );
      for (const listener of forgetListeners) listener(id);
    },
    onChange: (listener: (cluster: Cluster) => void): void => void listeners.push(listener),
    /** Registers a listener that is called when a cluster is forgotten. */
    onForgotten: (listener: (id: string) => void): void => void forgetListeners.push(listener),
  };
};
