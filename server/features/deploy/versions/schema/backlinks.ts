// Adds the latest version and the failed deployment to the GraphQL type of a stack.
import type { GraphQLResolveInfo } from 'graphql';
import { findFailedDeployment } from '../../../../../shared/failed-deployment.ts';
import { builder } from '../../../../graphql/builder.ts';
import type { Context } from '../../../../graphql/context.ts';
import type { Version } from '../../../../swarm/versions/version.ts';
import { StackRef, type StackView } from '../../stacks/schema/stack.ts';
import { VersionRef } from './version.ts';

/** The stacks of one list share a read. The key is the list's path in the response. */
const readsByList = new WeakMap<object, Promise<ReadonlyMap<string, Version[]>>>();

const readLatestVersions = async (
  { name, services }: StackView,
  { versions }: Context,
  { path }: GraphQLResolveInfo,
): Promise<(Version & { isCurrent: boolean })[]> => {
  const list = path.prev?.prev ?? path;
  const read = readsByList.get(list) ?? versions.readLatestOfStacks(services[0]?.clusterId ?? '');
  readsByList.set(list, read);
  // Drift takes several live reads for each stack, which is too much for a list.
  return ((await read).get(name) ?? []).map((version) => ({ ...version, isCurrent: false }));
};

builder.objectFields(StackRef, (t) => ({
  latestVersion: t.field({
    type: VersionRef,
    nullable: true,
    description:
      'The first entry of `stackVersions`, whatever its outcome, without `differingServices`. Null if none is stored.',
    extensions: { cost: 100 },
    resolve: async (stack, _, context, info) => (await readLatestVersions(stack, context, info))[0],
  }),
  failedDeployment: t.field({
    type: VersionRef,
    nullable: true,
    description:
      'The last deployment if it failed, until the next release or requested rollback. If Skep rolled it back automatically, that rollback is `latestVersion`.',
    resolve: async (stack, _, context, info) =>
      findFailedDeployment(await readLatestVersions(stack, context, info)),
  }),
}));
