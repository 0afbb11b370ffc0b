// The operations' table, and the events that tell of it. Every change of an operation passes here.

import { openStates } from '../../shared/operation-states.ts';
import type { Audited } from '../audit/audited.ts';
import type { AuditEntry } from '../audit/record.ts';
import type { Transaction } from '../platform/database/database.ts';
import { refuseUnrecorded } from '../platform/database/database-error.ts';
import type { Emit } from '../platform/events/event.ts';
import { failpoint } from '../platform/failpoints.ts';
import { yieldToEventLoop } from '../platform/time-slices.ts';
import { fromOperationRow, type Operation, toOperationRow, toOperationScalars } from './operation.ts';
import { redactOperation } from './redact-operation.ts';

export type OperationStore = ReturnType<typeof createOperationStore>;

/** The store gets snapshots, and gets each of them again as `previous` of the next save. */
const redactedSnapshots = new WeakMap<Operation, Operation>();
const redacted = (snapshot: Operation): Operation => {
  const result = redactedSnapshots.get(snapshot) ?? redactOperation(snapshot);
  redactedSnapshots.set(snapshot, result);
  return result;
};

/** With more targets, each part of a save takes tens of milliseconds, so other callers get a turn in between. */
const manyTargets = 500;

const emitOperation = (
  emit: Emit,
  kind: 'ADDED' | 'UPDATED',
  operation: Operation,
  before: Operation | null,
): Promise<void> => {
  const old = before?.state ?? null;
  return emit({
    topic: 'OPERATION',
    kind,
    clusterId: operation.clusterId,
    subjectId: operation.id,
    before: before && toOperationScalars(redacted(before)),
    after: toOperationScalars(redacted(operation)),
    changes: old === operation.state ? [] : [{ path: 'state', old, new: operation.state }],
    operationId: operation.id,
  });
};

export const createOperationStore = ({
  db,
  events,
  audit,
  clock,
  onEnd,
}: Audited & {
  /** Hears of each operation once its outcome is on record. */
  onEnd: (operation: Operation) => void;
}) => {
  const told = (operation: Operation): Omit<AuditEntry, 'phase'> => ({
    action: operation.action,
    actor: operation.actor,
    clusterId: operation.clusterId,
    targets: operation.targets.map(({ kind, id, name }) => ({ kind, id, name })),
    reason: operation.reason,
    requestId: operation.requestId,
    sourceAddress: operation.sourceAddress,
    operationId: operation.id,
  });

  const intent = (tx: Transaction, emit: Emit, operation: Operation) =>
    audit.append(tx, emit, { ...told(operation), phase: 'INTENT', input: operation.input });

  const outcome = (tx: Transaction, emit: Emit, operation: Operation) =>
    audit.append(tx, emit, {
      ...told(operation),
      phase: 'OUTCOME',
      outcome: operation.state,
      changes: operation.changes,
      failure: operation.failure,
      durationMs: Math.max(0, (operation.endedAt ?? clock.now()).getTime() - operation.startedAt.getTime()),
    });

  return {
    /** Intent and operation, durable together before anything is done. */
    open: async (operation: Operation): Promise<void> => {
      await failpoint('audit.beforeIntent');
      await events.transact(async (tx, emit) => {
        tx.$sql.insert('Operation', toOperationRow(redacted(operation)));
        await intent(tx, emit, operation);
        await emitOperation(emit, 'ADDED', operation, null);
        if (operation.endedAt) await outcome(tx, emit, operation);
        await failpoint('audit.intentWritten');
      });
      if (operation.endedAt) onEnd(operation);
      await failpoint('audit.afterIntent');
    },
    /**
     * The operation as it stands now.
     * @param unsaved as it was in between, in a state that was too short to be saved: subscribers hear of it, too.
     * @param ended with its outcome.
     */
    save: async (
      operation: Operation,
      { previous, unsaved, ended }: { previous: Operation; unsaved: Operation | null; ended: boolean },
    ): Promise<void> => {
      await failpoint(ended ? 'audit.beforeOutcome' : 'operation.beforeSave');
      const write = async (tx: Transaction, emit: Emit): Promise<void> => {
        const isLarge = operation.targets.length > manyTargets;
        if (isLarge) await yieldToEventLoop();
        tx.$sql.update(
          'Operation',
          operation.id,
          toOperationRow(redacted(operation)),
          toOperationRow(redacted(previous)),
        );
        if (isLarge) await yieldToEventLoop();
        if (unsaved) await emitOperation(emit, 'UPDATED', unsaved, previous);
        await emitOperation(emit, 'UPDATED', operation, unsaved ?? previous);
        if (!ended) return;
        if (isLarge) await yieldToEventLoop();
        await outcome(tx, emit, operation);
        await failpoint('audit.outcomeWritten');
      };
      // Committed together with what was seen of the change.
      await events.transact(write, undefined, true);
      if (!ended) return;
      onEnd(operation);
      await failpoint('audit.afterOutcome');
    },
    /** @throws Failure AUDIT_UNAVAILABLE */
    record: async (operation: Operation, { phase }: Pick<AuditEntry, 'phase'>): Promise<void> => {
      await events
        .transact(async (tx, emit) => void (await audit.append(tx, emit, { ...told(operation), phase })))
        .catch(refuseUnrecorded('the change, so it did nothing'));
      await failpoint('secret.recorded');
    },
    find: async (id: string): Promise<Operation | null> => {
      const row = await db.read.operation.findUnique({ where: { id } });
      return row && fromOperationRow(row);
    },
    findByKey: async (actorId: string, action: string, idempotencyKey: string): Promise<Operation | null> => {
      const row = await db.read.operation.findFirst({ where: { actorId, action, idempotencyKey } });
      return row && fromOperationRow(row);
    },
    /** An idempotency key is free again after 24 hours. */
    forgetKey: (id: string): Promise<void> =>
      events.transact(
        async (tx) => void (await tx.operation.update({ where: { id }, data: { idempotencyKey: null } })),
      ),
    listOpen: async (): Promise<Operation[]> => {
      const rows = await db.read.operation.findMany({
        where: { state: { in: [...openStates] } },
        orderBy: { id: 'asc' },
      });
      return rows.map(fromOperationRow);
    },
  };
};
