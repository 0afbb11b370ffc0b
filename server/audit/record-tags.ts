// Tags index what no column of an audit record says. They are derived from its content, so the records of earlier
// versions have them too. Each is a row of AuditTarget, but is not among the record's targets.
import type { AuditRecord } from '../../prisma/generated/client.ts';
import type { PreparedWrite } from '../platform/database/prepared-sql.ts';
import type { Change } from '../platform/events/event.ts';
import { readOverriddenChecks } from './record-overrides.ts';

type TaggedRecord = Pick<
  AuditRecord,
  'seq' | 'phase' | 'action' | 'outcome' | 'targetsJson' | 'inputJson' | 'changesJson' | 'failureJson'
>;

export const tagKind = 'TAG';
export const refusalTag = 'refused';
export const anyOverrideTag = 'override:*';
export const toOverrideTag = (check: string): string => `override:${check}`;
export const toRotationTag = (role: string): string => `rotated:${role}`;

export const joinTokenRoles = ['WORKER', 'MANAGER'] as const;

/** Returns the roles whose join token was replaced. A rotation with an unknown result counts, because it may have been. */
const listRotatedTokens = (record: TaggedRecord): readonly string[] => {
  const { phase, action, outcome } = record;
  if (phase === 'OBSERVED' && (action === 'swarmChanged' || action === 'caRotated')) {
    const changes: Change[] = JSON.parse(record.changesJson);
    return joinTokenRoles.filter((role) => changes.some(({ path }) => path === `joinTokens.${role}`));
  }
  if (action === 'rotateJoinToken' && (outcome === 'SUCCEEDED' || outcome === 'UNRESOLVED')) {
    const [target]: { id: string | null }[] = JSON.parse(record.targetsJson);
    return joinTokenRoles.filter((role) => target?.id?.endsWith(`:${role}`));
  }
  if (action !== 'rotateCA' || phase !== 'OUTCOME') return [];
  // Up to 0.6.0, a root from someone else's rotation left no record but the failure of the waiting operation.
  const hasOtherRoot =
    outcome === 'FAILED' && JSON.parse(record.failureJson ?? '{}').code === 'CLUSTER_CHANGED';
  return outcome === 'SUCCEEDED' || record.changesJson !== '[]' || hasOtherRoot ? joinTokenRoles : [];
};

export const listTags = (record: TaggedRecord): string[] => {
  const checks = readOverriddenChecks(record);
  return [
    ...(checks.length > 0 ? [anyOverrideTag, ...checks.map(toOverrideTag)] : []),
    ...(record.phase === 'DENIED' || record.outcome === 'REFUSED' ? [refusalTag] : []),
    ...listRotatedTokens(record).map(toRotationTag),
  ];
};

export const indexTags = (sql: PreparedWrite, record: TaggedRecord): void => {
  for (const tag of listTags(record))
    sql.insert('AuditTarget', { seq: record.seq, kind: tagKind, targetId: tag });
};
