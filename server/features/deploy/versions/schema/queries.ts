// GraphQL queries for the versions of stacks and services.

import { isInStackScope } from '../../../../../shared/grants.ts';
import type { Permission } from '../../../../../shared/permissions.ts';
import { builder, type FieldArgBuilder, withPermission } from '../../../../graphql/builder.ts';
import type { Context } from '../../../../graphql/context.ts';
import { findCommonStack } from '../../../../platform/indexed-stack.ts';
import { listClustersInScope } from '../../../../swarm/clusters/find.ts';
import { emptyNetworksOnFailure, readNetworks } from '../../../../swarm/networks/network.ts';
import type { Version, VersionContent, VersionSubject } from '../../../../swarm/versions/version.ts';
import { findLastWritten } from '../../stacks/history.ts';
import { diffVersions } from '../differences.ts';
import { hideConfigContents } from '../hide-configs.ts';
import { VersionContentRef, VersionDifferenceRef } from './content.ts';
import { VersionKindEnum, VersionRef } from './version.ts';

type SubjectArgs = { cluster: string; kind: VersionSubject['kind']; name: string };

const listVisibleVersions = async (
  { clusters, scopeOf, requester, principals, state, versions }: Context,
  { cluster: clusterId, kind, name: ref }: SubjectArgs,
  permission: Permission = 'cluster:read',
): Promise<(Version & { isCurrent: boolean })[] | null> => {
  if (!listClustersInScope(clusters, scopeOf(requester)).some(({ id }) => id === clusterId)) return null;
  const name = (kind === 'SERVICE' && state.service(clusterId, ref)?.name) || ref;
  const stacks = principals.getStackScope(requester.actor, permission, clusterId);
  const all = await versions.list({ clusterId, kind, name });
  const written = findLastWritten({ versions: all });
  return all
    .map((version, index) => ({ ...version, isCurrent: index === 0 || version === written }))
    .filter(({ stack }) => isInStackScope(stacks, stack));
};

/** Records the access first. Returns null unless the caller may see all of these versions. */
const readContents = async (
  context: Context,
  action: string,
  subject: SubjectArgs,
  numbers: readonly number[],
): Promise<VersionContent[] | null> => {
  const { requester, principals, recordAccess, versions } = context;
  const visible = (await listVisibleVersions(context, subject, 'service:write')) ?? [];
  const found = numbers.flatMap((number) => visible.find((version) => version.number === number) ?? []);
  const [first] = found;
  if (!first || found.length < numbers.length) return null;
  const { clusterId, kind, name } = first;
  const revealsConfigs = found.every(({ stack }) =>
    principals.authorize(requester.actor, 'config:reveal', { cluster: clusterId, stack }),
  );
  await recordAccess(requester, {
    action,
    clusterId,
    stack: findCommonStack(found.map(({ stack }) => stack)),
    target: {
      kind,
      id: kind === 'SERVICE' ? (context.state.service(clusterId, name)?.id ?? null) : null,
      name,
    },
    input: { versions: numbers, revealsConfigs },
  });
  const contents = await Promise.all(found.map((version) => versions.readContent(version)));
  return revealsConfigs ? contents : contents.map(hideConfigContents);
};

const subjectArgs = (arg: FieldArgBuilder) => ({
  cluster: arg.id({ required: true }),
  kind: arg({ type: VersionKindEnum, required: true }),
  name: arg.string({ required: true }),
});

const listNote =
  'newest first, also after its removal. Null if the cluster does not exist or you may not see it.';
const contentNote =
  'Each reading is recorded in the audit log. Contents of configs also need config:reveal. Null if a version is not stored or you may not see it. Codes: AUDIT_UNAVAILABLE.';

builder.queryFields((t) => ({
  stackVersions: t.field({
    type: [VersionRef],
    nullable: true,
    ...withPermission('cluster:read', `The stored versions of a stack, ${listNote}`),
    extensions: { cost: 100 },
    args: { cluster: t.arg.id({ required: true }), stack: t.arg.string({ required: true }) },
    resolve: (_, { cluster, stack }, context) =>
      listVisibleVersions(context, { cluster, kind: 'STACK', name: stack }),
  }),
  serviceVersions: t.field({
    type: [VersionRef],
    nullable: true,
    ...withPermission(
      'cluster:read',
      `The stored versions of a service, by its name or id, ${listNote} Deployments are in \`stackVersions\`.`,
    ),
    extensions: { cost: 100 },
    args: { cluster: t.arg.id({ required: true }), service: t.arg.string({ required: true }) },
    resolve: (_, { cluster, service }, context) =>
      listVisibleVersions(context, { cluster, kind: 'SERVICE', name: service }),
  }),
  versionContent: t.field({
    type: VersionContentRef,
    nullable: true,
    ...withPermission('service:write', `The specs, files and variables of a version. ${contentNote}`),
    extensions: { cost: 1_000 },
    args: { ...subjectArgs(t.arg), number: t.arg.int({ required: true }) },
    resolve: async (_, { number, ...subject }, context) =>
      (await readContents(context, 'versionContent', subject, [number]))?.[0],
  }),
  versionDiff: t.field({
    type: [VersionDifferenceRef],
    nullable: true,
    ...withPermission('service:write', `The differences between two versions. ${contentNote}`),
    extensions: { cost: 1_000 },
    args: { ...subjectArgs(t.arg), from: t.arg.int({ required: true }), to: t.arg.int({ required: true }) },
    resolve: async (_, { from, to, ...subject }, context) => {
      const [before, after] = (await readContents(context, 'versionDiff', subject, [from, to])) ?? [];
      if (!before || !after) return null;
      const { networks } = await readNetworks(context, subject.cluster, true).catch(emptyNetworksOnFailure);
      return diffVersions(before, after, networks);
    },
  }),
}));
