// Stores each cluster's declaration: the document that applyFleet last applied, and the drift from it.

import type { Fleet as Row } from '../../../../prisma/generated/client.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { EventKind } from '../../../platform/events/event.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { type Drift, diffDrift } from './drift.ts';
import type { Difference } from './fleet-plan.ts';

export type Declaration = {
  clusterId: string;
  document: string;
  /** The applyFleet operation that applied the document. */
  operationId: string;
  /** The actor that requested that operation. */
  actor: Actor;
  appliedAt: Date;
  /** The last observed differences. `since` is null if there are none. */
  drift: Drift;
};

/** A declaration with the status of its drift check, which is held only in memory. */
export type WatchedDeclaration = Declaration & {
  /** When the comparison behind `drift` started, or null if none has run since the server started. */
  checkedAt: Date | null;
  /** Why the last comparison failed. If set, `drift` is from an earlier one. */
  failure: Error | null;
};

const fromRow = ({ actorJson, driftJson, driftSince, ...row }: Row): WatchedDeclaration => ({
  ...row,
  actor: JSON.parse(actorJson),
  drift: { differences: JSON.parse(driftJson), since: driftSince },
  checkedAt: null,
  failure: null,
});
const toRow = ({ actor, drift, checkedAt: _, failure: __, ...columns }: WatchedDeclaration): Row => ({
  ...columns,
  actorJson: JSON.stringify(actor),
  driftJson: JSON.stringify(drift.differences),
  driftSince: drift.since,
});

/** Events omit the document, which may be long. */
const toEventPayload = ({ document: _, checkedAt: __, failure: ___, ...payload }: WatchedDeclaration) =>
  payload;
export type DeclarationEventPayload = ReturnType<typeof toEventPayload>;

const isGone = (cluster: Cluster | null): boolean => cluster === null || cluster.dissolvedAt !== null;

export type Declarations = Awaited<ReturnType<typeof createDeclarations>>;

export const createDeclarations = async ({
  db,
  events,
  clusters,
  clock,
}: Omit<Platform, 'log'> & {
  clusters: Clusters;
}) => {
  const declarations = new Map<string, WatchedDeclaration>();
  const listeners: ((clusterId: string) => void)[] = [];
  for (const row of await db.read.fleet.findMany()) declarations.set(row.clusterId, fromRow(row));

  const toEvent = (
    kind: EventKind,
    before: WatchedDeclaration | null,
    after: WatchedDeclaration,
    operationId: string | null,
  ) => ({
    topic: 'FLEET' as const,
    kind,
    clusterId: after.clusterId,
    subjectId: after.clusterId,
    before: before && toEventPayload(before),
    after: toEventPayload(after),
    changes: diffDrift(before?.drift.differences ?? [], after.drift.differences),
    operationId,
  });

  /** Writes the row and its event in one queued transaction, and updates the cache once both are durable. */
  const write = (
    clusterId: string,
    change: (before: WatchedDeclaration | null) => WatchedDeclaration | null,
    operationId: string | null,
  ) =>
    events.transact(
      async (tx, emit) => {
        const before = declarations.get(clusterId) ?? null;
        const after = change(before);
        if (!after) return null;
        const row = toRow(after);
        await tx.fleet.upsert({ where: { clusterId }, create: row, update: row });
        await emit(toEvent(before ? 'UPDATED' : 'ADDED', before, after, operationId));
        return after;
      },
      (after) => after && declarations.set(clusterId, after),
    );

  const forget = (clusterId: string, operationId: string | null): Promise<void> =>
    events.transact(
      async (tx, emit) => {
        const before = declarations.get(clusterId);
        if (!before) return;
        await tx.fleet.delete({ where: { clusterId } });
        await emit(toEvent('REMOVED', before, before, operationId));
      },
      () => void declarations.delete(clusterId),
    );

  return {
    find: (clusterId: string): WatchedDeclaration | null => declarations.get(clusterId) ?? null,
    list: (): readonly WatchedDeclaration[] => [...declarations.values()],
    /** Stores the document after an operation has observed that the cluster matches it. */
    declare: async ({
      clusterId,
      document,
      operationId,
      actor,
    }: Omit<Declaration, 'appliedAt' | 'drift'>): Promise<void> => {
      await write(
        clusterId,
        (before) =>
          isGone(clusters.find(clusterId)) || before?.operationId === operationId
            ? null
            : {
                clusterId,
                document,
                operationId,
                actor,
                appliedAt: clock.now(),
                drift: { differences: [], since: null },
                checkedAt: clock.now(),
                failure: null,
              },
        operationId,
      );
      for (const listener of listeners) listener(clusterId);
    },
    /**
     * Stores the observed differences. Writes nothing if they are unchanged or the declaration has been
     * replaced in the meantime.
     * @param operationId identifies the declaration that was compared.
     * @param startedAt when the comparison started.
     */
    recordDrift: async (
      clusterId: string,
      operationId: string,
      observed: readonly Difference[],
      startedAt: Date,
    ): Promise<void> => {
      // Normalize through JSON, so that a value that JSON omits does not appear as a change later.
      const differences: Difference[] = JSON.parse(JSON.stringify(observed));
      const current = declarations.get(clusterId);
      if (current?.operationId !== operationId) return;
      const checked = { checkedAt: startedAt, failure: null };
      const isSame = (drift: Drift): boolean => diffDrift(drift.differences, differences).length === 0;
      if (isSame(current.drift)) {
        declarations.set(clusterId, { ...current, ...checked });
        return;
      }
      await write(
        clusterId,
        (before) => {
          if (before?.operationId !== operationId || isSame(before.drift)) return null;
          const since = differences.length === 0 ? null : (before.drift.since ?? startedAt);
          return { ...before, ...checked, drift: { differences, since } };
        },
        null,
      );
    },
    /** Records that the comparison failed. The drift is left unchanged. */
    recordFailure: (clusterId: string, failure: Error): void => {
      const current = declarations.get(clusterId);
      if (current) declarations.set(clusterId, { ...current, failure });
    },
    /**
     * @param operationId the operation that removes the declaration, or null if the cluster itself is gone.
     */
    forget,
    onDeclared: (listener: (clusterId: string) => void): void => void listeners.push(listener),
  };
};
