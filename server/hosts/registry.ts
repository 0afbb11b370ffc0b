// The host registry. Each host is a database row, and is cached in memory with its agent's latest report.

import { isDeepStrictEqual } from 'node:util';
import type { HostReport } from '../../protocol/report.ts';
import { sh } from '../../shared/shell-quote.ts';
import { createBatcher } from '../platform/batcher.ts';
import { diffValues } from '../platform/changes.ts';
import type { Transaction } from '../platform/database/database.ts';
import type { PreparedWrite } from '../platform/database/prepared-sql.ts';
import type { Emit } from '../platform/events/event.ts';
import { Failure, nameTaken } from '../platform/failure.ts';
import type { Platform } from '../platform/platform.ts';
import { remedies } from '../platform/remedies.ts';
import { formatCopyReset } from './copies.ts';
import { followEngineRun } from './engine-run.ts';
import { type Host, toHostScalars } from './host.ts';
import { type HostHistory, loadHostHistories, sortFormerHosts } from './host-history.ts';
import { createHostIndex } from './host-index.ts';
import { fromRow, toColumns } from './host-row.ts';
import {
  applyRemovedNode,
  followMembership,
  isFormerCopy,
  type RemovedNode,
  storeMemberships,
  storeRemovedNode,
} from './memberships.ts';
import { storeReplacedHost } from './replaced-hosts.ts';
import { type ReturnTerms, releaseEnrolmentUse, toReturnJson } from './return-ticket.ts';

export type Hosts = Awaited<ReturnType<typeof createHosts>>;

/** A host that is still connected is another machine. Otherwise its agent was probably reinstalled. */
const engineClaimedHint = (owner: Host): string => {
  const { id, name, status } = owner;
  const copyHint = `this machine is a clone of ${name}, ${formatCopyReset(owner)}. Then start Docker and the agent`;
  return status === 'CONNECTED'
    ? `if ${copyHint}`
    : `if you reinstalled its agent, run ${sh`skep host revoke ${id} && skep host forget ${id}`} to remove the earlier host ${name} and free its name. If ${copyHint}`;
};

/** The maximum number of changes per transaction. Each blocks other callers for up to a quarter of a millisecond. */
const maxBatchSize = 100;
/**
 * The pause between two batches. Each needs an fsync, which blocks the whole process regardless of the batch
 * size.
 */
const batchIntervalMs = 20;

/**
 * An unchanged report within this time is not stored. That happens after each reconnect: the attach was just
 * stored, and the agent repeats its report.
 */
const duplicateReportWindowMs = 5_000;

type HostChange = Partial<Omit<Host, 'id' | keyof HostHistory>>;
type HostUpdate = { id: string; change: HostChange; operationId: string | null };
type HostUpdateResult = { before: Host; next: Host };

/** Writes rows about a change of a host, in the transaction of that change. */
export type HostUpdateRecorder = (sql: PreparedWrite, before: Host, after: Host) => Promise<void>;

export const createHosts = async ({
  db,
  events,
  recordUpdate,
  clock,
  log,
}: Platform & { recordUpdate?: HostUpdateRecorder }) => {
  const rows = await db.read.host.findMany();
  const getHistory = await loadHostHistories(
    db.read,
    rows.map(({ id }) => id),
  );
  const hosts = createHostIndex(rows.map((row) => fromRow(row, getHistory(row.id))));
  const listeners: ((host: Host, before: Host | null) => void)[] = [];
  const removeListeners: ((hostId: string) => void)[] = [];
  const notifyChange = (host: Host, before: Host | null): void => {
    for (const listener of listeners) {
      try {
        listener(host, before);
      } catch (error) {
        log.error({ err: error, host: host.id }, 'a listener of hosts failed');
      }
    }
  };

  const emitHost = (
    emit: Emit,
    kind: 'ADDED' | 'UPDATED' | 'REMOVED',
    host: Host,
    before: Host | null,
    operationId: string | null,
  ) => {
    const after = toHostScalars(host);
    const old = before && toHostScalars(before);
    const changes = kind === 'UPDATED' ? diffValues(old, after) : [];
    if (kind === 'UPDATED' && changes.length === 0) return Promise.resolve();
    return emit({
      topic: 'HOST',
      kind,
      // The event for a host that left its cluster goes to that cluster's subscribers.
      clusterId: after.clusterId ?? old?.clusterId ?? null,
      subjectId: host.id,
      before: old,
      after,
      changes,
      operationId,
    });
  };

  const assertEngineUnclaimed = (engineId: string, hostId: string): void => {
    const owner = hosts.findByEngine(engineId);
    if (owner && owner.id !== hostId)
      throw new Failure(
        'ENGINE_CLAIMED',
        `engine ${engineId} already belongs to host ${owner.name}`,
        engineClaimedHint(owner),
      );
  };

  const applyUpdate = (before: Host | null, { id, change }: HostUpdate): Host => {
    if (!before) throw new Failure('NOT_FOUND', `no host ${id}`, remedies.listHosts);
    const next: Host = { ...before, ...change, ...followMembership(before, change, clock.now()) };
    // An unchanged report, as after each reconnect, needs neither a write nor a second copy in memory.
    if (isDeepStrictEqual(next.report, before.report)) next.report = before.report;
    if (change.report) next.engineRun = followEngineRun(before.engineRun, change.report, clock.now());
    // A connection that was just admitted or just closed overrides neither state.
    if (next.revokedAt) next.status = 'REVOKED';
    else if (next.quarantine) next.status = 'QUARANTINED';
    if (change.engineId != null) assertEngineUnclaimed(change.engineId, id);
    const named = change.name === undefined ? null : hosts.findByName(change.name);
    if (named && named.id !== id) throw nameTaken(change.name, 'host');
    return next;
  };

  const store = async (
    tx: Transaction,
    emit: Emit,
    update: HostUpdate,
    before: Host | null,
  ): Promise<HostUpdateResult> => {
    const next = applyUpdate(before, update);
    // Avoid serializing a report only to find that it is unchanged.
    const columns = (host: Host) =>
      toColumns(before?.report === next.report ? { ...host, report: null } : host);
    tx.$sql.update('Host', next.id, columns(next), columns(before as Host));
    storeMemberships(tx.$sql, before as Host, next);
    await recordUpdate?.(tx.$sql, before as Host, next);
    await emitHost(emit, 'UPDATED', next, before, update.operationId);
    return { before: before as Host, next };
  };

  /**
   * Batches the changes that agents cause by connecting and disconnecting. Otherwise a thousand reconnecting
   * agents would wait for a thousand commits. The changes are applied inside the write queue, so that
   * concurrent ones cannot overwrite each other.
   */
  const changeBatched = createBatcher<HostUpdate, HostUpdateResult>(
    maxBatchSize,
    (take) =>
      events.transact(
        async (tx, emit) => {
          const updatedHosts = new Map<string, Host>();
          const results: (HostUpdateResult | Failure)[] = [];
          for (const update of take()) {
            try {
              const stored = await store(
                tx,
                emit,
                update,
                updatedHosts.get(update.id) ?? hosts.find(update.id),
              );
              updatedHosts.set(update.id, stored.next);
              results.push(stored);
            } catch (error) {
              // The update was rejected before anything was written.
              if (!(error instanceof Failure)) throw error;
              results.push(error);
            }
          }
          return results;
        },
        (results) => {
          for (const stored of results) if (!(stored instanceof Failure)) hosts.upsert(stored.next);
        },
      ),
    batchIntervalMs,
  );

  /** A change that can conflict with others, or that writes additional rows, gets its own transaction. */
  const changeUnbatched = (
    update: HostUpdate,
    writeMore: (tx: Transaction, emit: Emit) => Promise<void> = async () => undefined,
  ): Promise<HostUpdateResult> =>
    events.transact(
      async (tx, emit) => {
        const stored = await store(tx, emit, update, hosts.find(update.id));
        await writeMore(tx, emit);
        return stored;
      },
      ({ next }) => hosts.upsert(next),
    );

  const changeHost = async (
    id: string,
    change: HostChange,
    operationId: string | null = null,
    writeMore?: (tx: Transaction, emit: Emit) => Promise<void>,
  ): Promise<Host> => {
    const update = { id, change, operationId };
    const isUnbatched = writeMore !== undefined || change.name !== undefined || change.engineId !== undefined;
    const { before, next } = await (isUnbatched ? changeUnbatched(update, writeMore) : changeBatched(update));
    notifyChange(next, before);
    return next;
  };

  /** A host that has returned is no longer the past of its replacement. */
  const unlinkReplaced = (returned: Host): void => {
    const ids = new Set([returned, ...returned.replaces].map(({ id }) => id));
    for (const host of hosts.list())
      if (host.replaces.some(({ id }) => ids.has(id)))
        hosts.upsert({ ...host, replaces: host.replaces.filter(({ id }) => !ids.has(id)) });
  };

  return {
    /** Finds the host that an engine belongs to. Revoked hosts have no engine. */
    findByEngine: hosts.findByEngine,
    findByName: hosts.findByName,
    find: hosts.find,
    list: hosts.list,
    /** All, by name. */
    sorted: hosts.sorted,
    /**
     * Finds the host whose engine is this node, preferring a connected one. It is matched by NodeID alone.
     */
    findByNode: hosts.findByNode,
    listByNode: hosts.listByNode,
    /** Falls back to the last known membership if the engine does not currently report its node id. */
    findByMember: (nodeId: string): Host | null => hosts.findByNode(nodeId) ?? hosts.findByMembership(nodeId),
    /** Those whose engines say that they are managers. */
    listLocked: hosts.listLocked,
    listManagers: hosts.listManagers,
    /** Lists the hosts that are or were this node. There are several after a machine was copied. */
    listByPastNode: hosts.listByPastNode,
    /** A forgotten host that enrols again with its key and line has its old id, and gets its history back. */
    add: async (tx: Transaction, emit: Emit, host: Host): Promise<Host> => {
      if (host.engineId !== null) assertEngineUnclaimed(host.engineId, host.id);
      const existing = hosts.findByKey(host.publicKey);
      if (existing)
        throw new Failure(
          'KEY_KNOWN',
          `this key already belongs to host ${existing.name}, or did before it was revoked`,
          'start the agent with an empty state folder so that it creates a new key, or forget the host first',
        );
      await tx.host.create({ data: { id: host.id, ...toColumns(host) } });
      await emitHost(emit, 'ADDED', host, null, null);
      const { count } = await tx.formerHost.deleteMany({ where: { id: host.id } });
      return count === 0 ? host : { ...host, ...(await loadHostHistories(tx, [host.id]))(host.id) };
    },
    /** Adds a new host to the cache. Call it once the transaction of `add` is committed. */
    markAdded: (host: Host): void => {
      if (host.memberships.length + host.replaces.length > 0) unlinkReplaced(host);
      hosts.upsert(host);
      notifyChange(host, null);
    },
    /** Stores an agent's report, unless it is unchanged and the host was seen moments ago. */
    storeReport: async (id: string, report: HostReport, at: Date): Promise<Host> => {
      const host = hosts.find(id);
      const ageMs = at.getTime() - (host?.lastSeenAt?.getTime() ?? 0);
      if (host && ageMs >= 0 && ageMs < duplicateReportWindowMs && isDeepStrictEqual(host.report, report))
        return host;
      return changeHost(id, { report, lastSeenAt: at });
    },
    /**
     * @param writeMore runs in the same transaction.
     * @throws Failure NOT_FOUND, NAME_TAKEN, ENGINE_CLAIMED.
     */
    change: changeHost,
    /**
     * Completes the memberships in nodes that their cluster no longer lists.
     * @returns a function that updates the cache. Call it once the transaction is committed.
     */
    recordRemovedNodes: (tx: Transaction, nodes: readonly RemovedNode[]): (() => void) => {
      const updates = nodes.map((node) => ({
        node,
        copyIds: hosts
          .listByPastNode(node.nodeId)
          .flatMap((host) => (isFormerCopy(host, node) ? [host.id] : [])),
      }));
      for (const { node, copyIds } of updates) storeRemovedNode(tx.$sql, node, copyIds);
      return () => {
        for (const { node, copyIds } of updates)
          for (const host of hosts.listByPastNode(node.nodeId))
            if (!copyIds.includes(host.id)) hosts.upsert(applyRemovedNode(host, node));
      };
    },
    /**
     * Forgets a host. Its name and its memberships stay in the history.
     * @param replacedById the host that continues that history.
     * @param returnTerms lets an ephemeral host return.
     * @throws Failure NOT_FOUND if there is no such replacement.
     */
    remove: async (
      id: string,
      {
        replacedById = null,
        operationId = null,
        returnTerms = null,
      }: { replacedById?: string | null; operationId?: string | null; returnTerms?: ReturnTerms | null } = {},
    ): Promise<void> => {
      await events.transact(
        async (tx, emit): Promise<Host | null> => {
          const host = hosts.find(id);
          if (!host) return null;
          const replacement = replacedById === null || replacedById === id ? null : hosts.find(replacedById);
          if (replacedById !== null && !replacement)
            throw new Failure('NOT_FOUND', `no host ${replacedById}`, remedies.listHosts);
          const forgottenAt = clock.now();
          await tx.host.delete({ where: { id } });
          const returnJson = toReturnJson(host, returnTerms);
          await tx.formerHost.create({
            data: { id, name: host.name, forgottenAt, replacedById, returnJson },
          });
          if (replacement) await storeReplacedHost(tx, host);
          await releaseEnrolmentUse(tx, host);
          await emitHost(emit, 'REMOVED', host, host, operationId);
          const replaced = [{ id, name: host.name, replacedAt: forgottenAt }, ...host.replaces];
          return (
            replacement && {
              ...replacement,
              replaces: sortFormerHosts([...replaced, ...replacement.replaces]),
            }
          );
        },
        (replacement) => {
          hosts.remove(id);
          if (replacement) hosts.upsert(replacement);
        },
      );
      for (const listener of removeListeners) listener(id);
      log.info({ host: id, at: clock.now() }, 'host forgotten');
    },
    /** The listener is called after each change is stored. */
    onChange: (listener: (host: Host, before: Host | null) => void): void => void listeners.push(listener),
    /** The listener is called for each host that is forgotten. */
    onRemove: (listener: (hostId: string) => void): void => void removeListeners.push(listener),
  };
};
