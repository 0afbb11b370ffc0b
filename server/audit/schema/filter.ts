// The audit record filter: its GraphQL input type and its predicate.

import type { AuditRecord as Row } from '../../../prisma/generated/client.ts';
import { isInStackScope } from '../../../shared/grants.ts';
import { builder } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { nodeFilterField, resolveNodeFilter } from '../../graphql/node-filter.ts';
import type { ExportFilter } from '../export-query.ts';
import { type RecordFilter, toTagConditions } from '../filter.ts';
import type { AuditTarget } from '../record.ts';
import { listTags } from '../record-tags.ts';
import type { AuditScope } from '../scope.ts';
import { getActionEnum } from './actions.ts';
import { AuditPhase, JoinTokenRoleEnum } from './enums.ts';

export const AuditFilter = builder.inputType('AuditFilter', {
  description:
    'All conditions must match. Names ignore case. NOT_FOUND: an unknown name. AMBIGUOUS_REFERENCE: a name fits several objects.',
  fields: (t) => ({
    cluster: t.id(),
    node: t.field(nodeFilterField),
    stack: t.string({ description: 'The exact name of a stack, or a pattern such as `shop-*`.' }),
    actor: t.id({ description: 'Id or name of a key, user or host, or `external` for changes with docker.' }),
    includeCreatedKeys: t.boolean({
      description:
        'Also match the API keys that `actor` created, and the keys that those created, even if they were revoked or have expired.',
    }),
    action: t.string({ description: 'A value of `AuditAction`.' }),
    actions: t.field({ type: [getActionEnum()], description: 'Any of these actions.' }),
    outcome: t.string({
      description: 'The final state of an operation, such as SUCCEEDED, in any letter case.',
    }),
    phase: t.field({ type: [AuditPhase] }),
    target: t.id({
      description:
        'Id or name of a node, host, cluster or other target, also if it was removed or renamed. An id means only that object. The name of a machine means the same as in `machine`.',
    }),
    machine: t.id({
      description:
        'Id or name of a host or of one of its nodes, also if it is gone. It means the host, all nodes that it has been, and the hosts that it replaced with theirs. A name also finds the machines that had it before. Not together with `target`.',
    }),
    operation: t.id(),
    hasOverride: t.boolean({ description: 'Whether the record has `overriddenChecks`.' }),
    overriddenChecks: t.stringList({
      description: 'Values of `Guard`. The record has any of them in `overriddenChecks`.',
    }),
    isRefused: t.boolean({
      description: 'Whether the record has the outcome REFUSED or the phase DENIED.',
    }),
    rotatedTokens: t.field({
      type: [JoinTokenRoleEnum],
      description:
        'Rotations of any of these join tokens, whether by `rotateJoinToken`, by docker, or by a rotation of the root CA. A `rotateJoinToken` with an unknown result matches too.',
    }),
    since: t.field({ type: 'DateTime', description: 'At or after this time.' }),
    until: t.field({ type: 'DateTime', description: 'Before this time.' }),
    from: t.field({
      type: 'DateTime',
      description: 'The older name of `since`, which wins if both are set.',
    }),
    to: t.field({ type: 'DateTime', description: 'The older name of `until`, which wins if both are set.' }),
    fromSeq: t.int({ description: 'This sequence number or higher.' }),
    toSeq: t.int({ description: 'Below this sequence number.' }),
  }),
});

type FilterContext = Pick<Context, 'resolveAuditFilter' | 'findNodes' | 'requester'>;

/** @throws Failure those of `resolveNodeFilter` and `ResolveAuditFilter` */
export const toRecordFilter = (
  context: FilterContext,
  { node, since, until, ...filter }: typeof AuditFilter.$inferInput | ExportFilter,
  scope: AuditScope,
): Promise<RecordFilter> => {
  const { cluster, machine, target, from, to } = filter;
  return context.resolveAuditFilter(
    {
      ...filter,
      machine: resolveNodeFilter(context, { node, cluster }, { machine, target }) ?? machine,
      from: since ?? from ?? null,
      to: until ?? to ?? null,
    },
    scope,
  );
};

/** GraphQL has resolved the cluster's name and checked the actions before a resolver runs, but an export has not. */
export const resolveExportFilter = async (
  context: FilterContext,
  filter: ExportFilter,
  scope: AuditScope,
): Promise<RecordFilter> => {
  for (const action of filter.actions ?? []) await context.resolveAuditFilter({ action }, scope);
  const { cluster } = await context.resolveAuditFilter({ cluster: filter.cluster }, scope);
  return toRecordFilter(context, { ...filter, cluster }, scope);
};

const matchesTags = (filter: RecordFilter, row: Row): boolean => {
  const { required, excluded } = toTagConditions(filter);
  const tags = listTags(row);
  const hasAny = (candidates: readonly string[]): boolean => candidates.some((tag) => tags.includes(tag));
  return required.every(hasAny) && !hasAny(excluded);
};

export const matchesAuditFilter = (
  filter: RecordFilter | null | undefined,
  row: Row,
  stack: string | null,
): boolean =>
  !filter ||
  ((filter.cluster == null || row.clusterId === filter.cluster) &&
    (filter.stack == null || isInStackScope([filter.stack], stack)) &&
    (filter.actor == null ||
      row.actorId === filter.actor ||
      filter.createdKeys?.includes(row.actorId) === true) &&
    (filter.action == null || row.action === filter.action) &&
    (filter.actions == null || filter.actions.includes(row.action)) &&
    (filter.outcome == null || row.outcome === filter.outcome) &&
    (filter.phase == null || filter.phase.some((phase) => phase === row.phase)) &&
    (filter.operation == null || row.operationId === filter.operation) &&
    matchesTags(filter, row) &&
    (filter.target == null ||
      (JSON.parse(row.targetsJson) as AuditTarget[]).some(
        ({ id }) => id !== null && [filter.target].flat().includes(id),
      )) &&
    (filter.from == null || new Date(row.at) >= filter.from) &&
    (filter.to == null || new Date(row.at) < filter.to) &&
    (filter.fromSeq == null || row.seq >= filter.fromSeq) &&
    (filter.toSeq == null || row.seq < filter.toSeq));
