// Reading logs is recorded before anything is shown: once for each reading, however many pages and reconnections it has.

import type { Requester } from '../../audit/actor.ts';
import type { Audited } from '../../audit/audited.ts';
import type { AuditTarget } from '../../audit/record.ts';
import { Failure } from '../../platform/failure.ts';

export type Access = {
  action: string;
  clusterId: string;
  target: AuditTarget;
  reason?: string | null;
  input?: object;
};

export type RecordAccess = {
  /** @throws Failure AUDIT_UNAVAILABLE: nothing may be shown. */
  (requester: Requester, access: Access): Promise<void>;
  /** The same, unless it was recorded in the last hour: for who goes on with a cursor. */
  again(requester: Requester, access: Access): Promise<void>;
};

const sameReadingMs = 3_600_000;
const maxKnown = 10_000;

export const createRecordAccess = ({
  events,
  audit,
  clock,
  log,
}: Pick<Audited, 'events' | 'audit' | 'clock' | 'log'>): RecordAccess => {
  /** When each was recorded last, the oldest first. */
  const known = new Map<string, number>();
  const keyOf = ({ actor }: Requester, { action, clusterId, target }: Access): string =>
    JSON.stringify([actor.id, action, clusterId, target.kind, target.id ?? target.name]);

  const record = async (requester: Requester, access: Access): Promise<void> => {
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
    const key = keyOf(requester, access);
    known.delete(key);
    known.set(key, clock.monotonicMs());
    const [oldest] = known.keys();
    if (known.size > maxKnown && oldest !== undefined) known.delete(oldest);
  };
  const again = async (requester: Requester, access: Access): Promise<void> => {
    const at = known.get(keyOf(requester, access));
    if (at === undefined || clock.monotonicMs() - at > sameReadingMs) await record(requester, access);
  };
  return Object.assign(record, { again });
};
