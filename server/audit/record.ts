// Appends to the audit log. Each record contains the hash of the previous one (chain.ts verifies that).
import type { Clock } from '../../shared/clock.ts';
import { redact, redactText } from '../../shared/redact.ts';
import type { Transaction } from '../platform/database/database.ts';
import type { Change, Emit } from '../platform/events/event.ts';
import type { FailureInfo } from '../platform/failure.ts';
import { toIndexedStack } from '../platform/indexed-stack.ts';
import { mapInSlices } from '../platform/time-slices.ts';
import type { Actor } from './actor.ts';
import { type ChainLink, chainStart, hashRecord } from './chain.ts';
import { indexNames } from './names.ts';
import { addClientToInput } from './record-client.ts';
import { addOverridesToInput } from './record-overrides.ts';
import { indexTags } from './record-tags.ts';
import { blockSize, insertBlockSql } from './time-blocks.ts';

/**
 * INTENT: before an operation. OUTCOME: once it is final. SECRET_READ: a secret was read. AUDIT_EXPORT: the
 * audit log was exported. ACCESS: logs were read, or a program was run in a task. OBSERVED: a change that
 * Skep saw but did not make. DENIED: a rejected request.
 */
export const auditRecordPhases = [
  'INTENT',
  'OUTCOME',
  'SECRET_READ',
  'AUDIT_EXPORT',
  'ACCESS',
  'OBSERVED',
  'DENIED',
] as const;
export type AuditRecordPhase = (typeof auditRecordPhases)[number];
export type AuditTarget = {
  kind: string;
  id: string | null;
  name: string;
  unchanged?: true;
  memberNodeId?: string;
  isSuperseded?: true;
};

export type AuditEntry = {
  phase: AuditRecordPhase;
  action: string;
  /** An operation's final state; null in other phases. */
  outcome?: string | null;
  actor: Actor;
  clusterId?: string | null;
  /** Makes the record visible with a grant for this stack. It is stored beside the record, outside its hash. */
  stack?: string | null;
  targets?: readonly AuditTarget[];
  reason?: string | null;
  /** Sensitive fields of specs are redacted here; the caller leaves out all other secrets. */
  input?: unknown;
  /** For an intent, the safety checks that the request listed. For an outcome, those that were overridden. */
  overrides?: readonly string[] | undefined;
  changes?: readonly Change[];
  failure?: FailureInfo | null;
  durationMs?: number | null;
  requestId?: string | null;
  sourceAddress?: string | null;
  operationId?: string | null;
};

export type Audit = {
  /**
   * Appends within the caller's transaction, so that the record and the change that it describes are
   * committed together.
   */
  append(tx: Transaction, emit: Emit, entry: AuditEntry): Promise<{ seq: number }>;
};

/** Serializes a column and redacts secrets, even those that a user typed into a reason or a name. */
const toRedactedJson = (value: unknown): string => JSON.stringify(redact(value));

/**
 * Databases store neither lone surrogates nor NUL. They are replaced first, because the hash must cover what
 * is stored.
 */
const toStorableText = (text: string): string =>
  /\p{Surrogate}|\0/u.test(text) ? Buffer.from(text.replaceAll('\0', '\uFFFD')).toString() : text;

/** @param onAppend is called for each record, before its transaction is committed. */
export const createAudit = ({
  clock,
  onAppend = () => undefined,
}: {
  clock: Clock;
  onAppend?: (phase: AuditRecordPhase) => void;
}): Audit => ({
  append: async (tx, emit, entry) => {
    const [head] = await tx.$sql.all<ChainLink>(
      'SELECT "seq", "hash" FROM "AuditRecord" ORDER BY "seq" DESC LIMIT 1',
    );
    const targets = entry.targets ?? [];
    const overrides = entry.overrides ?? [];
    const input = addClientToInput(addOverridesToInput(entry.input, entry.phase, overrides), entry.actor);
    const content = {
      seq: (head?.seq ?? 0) + 1,
      at: clock.now(),
      phase: entry.phase,
      action: entry.action,
      outcome: entry.outcome ?? null,
      actorKind: entry.actor.kind,
      actorId: entry.actor.id,
      actorName: toStorableText(entry.actor.name),
      clusterId: entry.clusterId ?? null,
      targetsJson: toRedactedJson(targets),
      reason: entry.reason == null ? null : toStorableText(redactText(entry.reason)),
      inputJson: input === undefined ? null : toRedactedJson(input),
      changesJson: toRedactedJson(entry.changes ?? []),
      failureJson: entry.failure ? toRedactedJson(entry.failure) : null,
      durationMs: entry.durationMs ?? null,
      requestId: entry.requestId ?? null,
      sourceAddress: entry.sourceAddress ?? null,
      operationId: entry.operationId ?? null,
      previousHash: head?.hash ?? chainStart,
    };
    const row = { ...content, hash: hashRecord(content) };
    tx.$sql.insert('AuditRecord', row);
    const ids = new Map(
      targets.flatMap((target) => (target.id === null ? [] : [[`${target.kind}:${target.id}`, target]])),
    );
    await mapInSlices(ids.values(), ({ kind, id }) =>
      tx.$sql.insert('AuditTarget', { seq: row.seq, kind, targetId: id ?? '' }),
    );
    indexTags(tx.$sql, row);
    await indexNames(tx.$sql, row);
    if (row.seq % blockSize === 0) tx.$sql.run(insertBlockSql, [row.seq - blockSize]);
    const stack = toIndexedStack(entry.stack);
    if (stack !== null) tx.$sql.insert('AuditStack', { seq: row.seq, stack });
    await emit({
      topic: 'AUDIT',
      kind: 'ADDED',
      clusterId: row.clusterId,
      stack,
      subjectId: String(row.seq),
      before: null,
      after: row,
      changes: [],
      operationId: row.operationId,
    });
    onAppend(entry.phase);
    return { seq: row.seq };
  },
});
