// Writes an audit record before any log line is shown: one per read, regardless of its pages and
// reconnections.

import type { Requester } from '../../../audit/actor.ts';
import type { AuditDeps } from '../../../audit/deps.ts';
import type { AuditTarget } from '../../../audit/record.ts';
import { Failure } from '../../../platform/failure.ts';

export type AuditedAccess = {
  action: string;
  clusterId: string;
  /** The stack of the target, or null if it has none or was not found. */
  stack: string | null;
  target: AuditTarget;
  reason?: string | null;
  input?: object;
};

export type RecordAccess = {
  /** @throws Failure AUDIT_UNAVAILABLE, in which case nothing may be shown. */
  (requester: Requester, access: AuditedAccess): Promise<void>;
  /** Records the access unless it was recorded in the last hour. Used when a caller resumes from a cursor. */
  unlessRecent(requester: Requester, access: AuditedAccess): Promise<void>;
};

const dedupeWindowMs = 3_600_000;
const maxTrackedAccesses = 10_000;

export const createRecordAccess = ({
  events,
  audit,
  clock,
  log,
}: Pick<AuditDeps, 'events' | 'audit' | 'clock' | 'log'>): RecordAccess => {
  /** When each access was last recorded, oldest first. */
  const lastRecordedAt = new Map<string, number>();
  const toKey = ({ actor }: Requester, { action, clusterId, target }: AuditedAccess): string =>
    JSON.stringify([actor.id, action, clusterId, target.kind, target.id ?? target.name]);

  const record = async (requester: Requester, access: AuditedAccess): Promise<void> => {
    const { target, ...rest } = access;
    try {
      await events.transact(async (tx, emit) => {
        await audit.append(tx, emit, { ...requester, ...rest, phase: 'ACCESS', targets: [target] });
      });
    } catch (error) {
      log.error({ err: error, action: access.action }, 'an access could not be recorded');
      throw new Failure(
        'AUDIT_UNAVAILABLE',
        'the server could not record this access, so it showed nothing',
        'check the server’s disk, then try again',
      );
    }
    const key = toKey(requester, access);
    lastRecordedAt.delete(key);
    lastRecordedAt.set(key, clock.monotonicMs());
    const [oldest] = lastRecordedAt.keys();
    if (lastRecordedAt.size > maxTrackedAccesses && oldest !== undefined) lastRecordedAt.delete(oldest);
  };
  const unlessRecent = async (requester: Requester, access: AuditedAccess): Promise<void> => {
    const at = lastRecordedAt.get(toKey(requester, access));
    if (at === undefined || clock.monotonicMs() - at > dedupeWindowMs) await record(requester, access);
  };
  return Object.assign(record, { unlessRecent });
};
