// Translates a filter for audit records to SQL conditions.
import type { ColumnValue } from '../platform/database/prepared-sql.ts';
import { anyOverrideTag, refusalTag, toOverrideTag, toRotationTag } from './record-tags.ts';

/** All conditions that are set must match. */
export type RecordFilter = {
  cluster?: string | null;
  /** The name of a stack, or a pattern. */
  stack?: string | null;
  actor?: string | null;
  /** The ids of the keys that `actor` created. Their records match too. */
  createdKeys?: readonly string[] | undefined;
  action?: string | null;
  actions?: readonly string[] | null;
  outcome?: string | null;
  phase?: readonly string[] | null;
  /** The id of one of the record's targets, or several ids of which it must have one. */
  target?: string | readonly string[] | null | undefined;
  operation?: string | null;
  hasOverride?: boolean | null;
  /** Safety checks, of which the operation must have overridden one. */
  overriddenChecks?: readonly string[] | null;
  isRefused?: boolean | null;
  /** Roles, of which the join token of one must have been rotated. */
  rotatedTokens?: readonly string[] | null;
  /** Inclusive. */
  from?: Date | null;
  /** Exclusive. */
  to?: Date | null;
  /** Inclusive. */
  fromSeq?: number | null;
  /** Exclusive. */
  toSeq?: number | null;
};

/** A record matches if it has a tag of each list in `required`, and none of `excluded`. */
export const toTagConditions = (filter: RecordFilter): { required: string[][]; excluded: string[] } => {
  const { hasOverride, overriddenChecks, isRefused, rotatedTokens } = filter;
  return {
    required: [
      overriddenChecks?.map(toOverrideTag) ?? (hasOverride ? [anyOverrideTag] : null),
      isRefused ? [refusalTag] : null,
      rotatedTokens?.map(toRotationTag) ?? null,
    ].filter((tags) => tags !== null),
    excluded: [
      ...(hasOverride === false ? [anyOverrideTag] : []),
      ...(isRefused === false ? [refusalTag] : []),
    ],
  };
};

/** A condition on `record`, a row of AuditRecord. Each `?` is a placeholder for one of the values. */
export type SqlCondition = readonly [text: string, ...values: ColumnValue[]];

export const allOf = (conditions: readonly SqlCondition[]): SqlCondition => [
  conditions.map(([text]) => text).join(' AND ') || 'TRUE',
  ...conditions.flatMap(([, ...values]) => values),
];

const oneOf = (column: string, values: readonly string[]): SqlCondition =>
  values.length === 0 ? ['FALSE'] : [`record."${column}" IN (${values.map(() => '?').join()})`, ...values];

/**
 * Returns the conditions for everything but the target, the stack, tags, created keys and the sequence numbers.
 * @param scope the ids of the visible clusters. Null means all, including records of no cluster.
 */
export const buildConditions = (
  filter: RecordFilter | null | undefined,
  scope: readonly string[] | null,
): SqlCondition[] => {
  const conditions: SqlCondition[] = [];
  const equal = (column: string, value: string | null | undefined): void => {
    if (value != null) conditions.push([`record."${column}" = ?`, value]);
  };
  if (scope !== null) conditions.push(oneOf('clusterId', scope));
  equal('clusterId', filter?.cluster);
  equal('actorId', filter?.actor);
  equal('action', filter?.action);
  equal('outcome', filter?.outcome);
  equal('operationId', filter?.operation);
  if (filter?.actions != null) conditions.push(oneOf('action', filter.actions));
  if (filter?.phase != null) conditions.push(oneOf('phase', filter.phase));
  if (filter?.from != null) conditions.push(['record."at" >= ?', filter.from]);
  if (filter?.to != null) conditions.push(['record."at" < ?', filter.to]);
  return conditions;
};
