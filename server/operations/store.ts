// Stores operations and emits their events. Every change to an operation goes through this store.

import type { Prisma } from '../../prisma/generated/client.ts';
import { openStates } from '../../shared/operation-states.ts';
import { redact, redactFields } from '../../shared/redact.ts';
import type { AuditDeps } from '../audit/deps.ts';
import type { AuditEntry } from '../audit/record.ts';
import type { Transaction } from '../platform/database/database.ts';
import { rethrowAsAuditUnavailable } from '../platform/database/database-error.ts';
import type { Emit } from '../platform/events/event.ts';
import { failpoint } from '../platform/failpoints.ts';
import { yieldToEventLoop } from '../platform/time-slices.ts';
import { shortenRefusal, shortenRequest } from './limit-refusal.ts';
import {
  fromOperationRow,
  isLargeOperation,
  lacksIntent,
  type Operation,
  toOperationRow,
  toOperationScalars,
} from './operation.ts';

/**
 * The sensitive values of a plan exist only in the memory of the process that accepted it.
 * Resuming and undoing send parts of `plan` and `changes` to an engine, so only their sensitive fields are
 * masked and all other text stays exact.
 */
const redactOperation = ({ plan, changes, ...rest }: Operation): Operation => ({
  ...redact(rest),
  plan: redactFields(plan),
  changes: redactFields(changes),
});

export type OperationStore = ReturnType<typeof createOperationStore>;

/** Each snapshot is passed again as `previous` in the next save, so what is derived from it is cached. */
const cachePerSnapshot = <Result extends object>(derive: (snapshot: Operation) => Result) => {
  const results = new WeakMap<Operation, Result>();
  return (snapshot: Operation): Result => {
    const result = results.get(snapshot) ?? derive(snapshot);
    results.set(snapshot, result);
    return result;
  };
};
const toStoredSnapshot = cachePerSnapshot((operation) =>
  operation.state === 'REFUSED' ? shortenRefusal(redactOperation(operation)) : redactOperation(operation),
);
/** A queued operation may yet be refused. Its row is then replaced, but its events stay. */
const toEventSnapshot = cachePerSnapshot((operation) => {
  const stored = toStoredSnapshot(operation);
  return lacksIntent(operation) ? shortenRequest(stored) : stored;
});
const toRow = cachePerSnapshot(toOperationRow);

const yieldIfLarge = (operation: Operation): Promise<void> | undefined =>
  isLargeOperation(operation) ? yieldToEventLoop() : undefined;

const emitOperation = (
  emit: Emit,
  kind: 'ADDED' | 'UPDATED',
  operation: Operation,
  before: Operation | null,
): Promise<void> => {
  const oldState = before?.state ?? null;
  return emit({
    topic: 'OPERATION',
    kind,
    clusterId: operation.clusterId,
    stack: operation.stack,
    subjectId: operation.id,
    before: before && toOperationScalars(toEventSnapshot(before)),
    after: toOperationScalars(toEventSnapshot(operation)),
    changes: oldState === operation.state ? [] : [{ path: 'state', old: oldState, new: operation.state }],
    operationId: operation.id,
  });
};

export const createOperationStore = ({
  db,
  events,
  audit,
  clock,
  onEnd,
}: AuditDeps & {
  /** Called for each operation once its outcome is recorded. */
  onEnd: (operation: Operation) => void;
}) => {
  const toAuditEntry = (operation: Operation): Omit<AuditEntry, 'phase'> => ({
    action: operation.action,
    actor: operation.actor,
    clusterId: operation.clusterId,
    stack: operation.stack,
    targets: operation.targets.map(({ kind, id, name, unchanged, memberNodeId, isSuperseded }) => ({
      kind,
      id,
      name,
      ...(unchanged && { unchanged }),
      ...(memberNodeId && { memberNodeId }),
      ...(isSuperseded && { isSuperseded }),
    })),
    reason: operation.reason,
    requestId: operation.requestId,
    sourceAddress: operation.sourceAddress,
    operationId: operation.id,
  });

  const appendIntent = (tx: Transaction, emit: Emit, operation: Operation) =>
    audit.append(tx, emit, {
      ...toAuditEntry(operation),
      phase: 'INTENT',
      input: operation.input,
      overrides: operation.overrides,
    });

  const appendOutcome = (tx: Transaction, emit: Emit, operation: Operation) =>
    audit.append(tx, emit, {
      ...toAuditEntry(operation),
      phase: 'OUTCOME',
      outcome: operation.state,
      overrides: operation.overriddenChecks,
      changes: operation.changes,
      failure: operation.failure,
      durationMs: Math.max(0, (operation.endedAt ?? clock.now()).getTime() - operation.startedAt.getTime()),
    });

  const findFirst = async (where: Prisma.OperationWhereInput): Promise<Operation | null> => {
    const row = await db.read.operation.findFirst({ where });
    return row && fromOperationRow(row);
  };

  return {
    /** Stores the operation and, unless that is deferred, its intent in one transaction, before anything is changed. */
    open: async (operation: Operation): Promise<void> => {
      await failpoint('audit.beforeIntent');
      await events.transact(async (tx, emit) => {
        const stored = toStoredSnapshot(operation);
        tx.$sql.insert('Operation', toRow(stored));
        await yieldIfLarge(operation);
        if (!operation.isIntentDeferred) await appendIntent(tx, emit, stored);
        await yieldIfLarge(operation);
        await emitOperation(emit, 'ADDED', operation, null);
        if (operation.endedAt) await appendOutcome(tx, emit, stored);
        await failpoint('audit.intentWritten');
      });
      if (operation.endedAt) onEnd(operation);
      await failpoint('audit.afterIntent');
    },
    /**
     * Saves the current state of the operation.
     * @param unsaved an intermediate state that was too brief to be saved. Subscribers still receive an event
     * for it.
     * @param ended true to record the outcome as well.
     */
    save: async (
      operation: Operation,
      { previous, unsaved, ended }: { previous: Operation; unsaved: Operation | null; ended: boolean },
    ): Promise<void> => {
      await failpoint(ended ? 'audit.beforeOutcome' : 'operation.beforeSave');
      const write = async (tx: Transaction, emit: Emit): Promise<void> => {
        await yieldIfLarge(operation);
        const stored = toStoredSnapshot(operation);
        await yieldIfLarge(operation);
        tx.$sql.update('Operation', operation.id, toRow(stored), toRow(toStoredSnapshot(previous)));
        if (lacksIntent(previous) && !lacksIntent(operation))
          await appendIntent(
            tx,
            emit,
            // A validation can add an implied override, which the request did not list.
            operation.state === 'REFUSED' ? { ...stored, overrides: previous.overrides } : previous,
          );
        await yieldIfLarge(operation);
        if (unsaved) await emitOperation(emit, 'UPDATED', unsaved, previous);
        await emitOperation(emit, 'UPDATED', operation, unsaved ?? previous);
        await yieldIfLarge(operation);
        if (!ended) return;
        await appendOutcome(tx, emit, stored);
        await failpoint('audit.outcomeWritten');
      };
      // This write shares a commit with the observations of the change.
      await events.transact(write, undefined, true);
      if (!ended) return;
      onEnd(operation);
      await failpoint('audit.afterOutcome');
    },
    /** @throws Failure AUDIT_UNAVAILABLE */
    record: async (operation: Operation, { phase }: Pick<AuditEntry, 'phase'>): Promise<void> => {
      await events
        .transact(
          async (tx, emit) => void (await audit.append(tx, emit, { ...toAuditEntry(operation), phase })),
        )
        .catch(rethrowAsAuditUnavailable('the change, so it did nothing'));
      await failpoint('secret.recorded');
    },
    find: (id: string): Promise<Operation | null> => findFirst({ id }),
    findByKey: (actorId: string, action: string, idempotencyKey: string): Promise<Operation | null> =>
      findFirst({ actorId, action, idempotencyKey }),
    findChild: (parentId: string, idempotencyKey: string): Promise<Operation | null> =>
      findFirst({ parentId, idempotencyKey }),
    listChildren: async (parentId: string): Promise<Operation[]> =>
      (await db.read.operation.findMany({ where: { parentId }, orderBy: { id: 'asc' } })).map(
        fromOperationRow,
      ),
    /** Frees the operation's idempotency key for reuse. */
    releaseKey: (id: string): Promise<void> =>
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
