// The part of the audit log that a caller may read.
import type { SqlCondition } from './filter.ts';

/** The records of one stack, or of the stacks that a pattern matches, in these clusters. */
export type StackRecords = { stack: string; clusterIds: readonly string[] };

/** An id stands for all records of that cluster. Null means all records, including those of no cluster. */
export type AuditScope = readonly (string | StackRecords)[] | null;

export const listWholeClusters = (scope: AuditScope): string[] | null =>
  scope?.filter((part) => typeof part === 'string') ?? null;

export const listStackRecords = (scope: AuditScope): StackRecords[] =>
  scope?.filter((part) => typeof part !== 'string') ?? [];

export const narrowToCluster = (scope: AuditScope, clusterId: string): AuditScope =>
  scope === null
    ? [clusterId]
    : [
        ...scope.filter((part) => part === clusterId),
        ...listStackRecords(scope)
          .filter(({ clusterIds }) => clusterIds.includes(clusterId))
          .map(({ stack }) => ({ stack, clusterIds: [clusterId] })),
      ];

/** Returns the rule of `isInStackScope` as a condition on `owner`, a row of AuditStack, that can use its index. */
export const toStackCondition = (pattern: string): SqlCondition => {
  if (!pattern.endsWith('*')) return ['owner."stack" = ?', pattern];
  const prefix = pattern.slice(0, -1);
  const rest = `substr(owner."stack", ${[...prefix].length + 1})`;
  return [
    `owner."stack" >= ? AND owner."stack" < ? AND replace(${rest}, '_', '') = ${rest}`,
    prefix,
    `${prefix}\u{10FFFF}`,
  ];
};
