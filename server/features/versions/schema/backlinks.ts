// Adds the latest version to the GraphQL type of a stack.
import { builder } from '../../../graphql/builder.ts';
import type { Version } from '../../../swarm/versions/version.ts';
import { StackRef } from '../../stacks/schema/stack.ts';
import { VersionRef } from './version.ts';

/** The stacks of one list share a read. The key is the list's path in the response. */
const readsByList = new WeakMap<object, Promise<ReadonlyMap<string, Version>>>();

builder.objectField(StackRef, 'latestVersion', (t) =>
  t.field({
    type: VersionRef,
    nullable: true,
    description:
      'The first entry of `stackVersions`, whatever its outcome, without `differingServices`. Null if none is stored.',
    extensions: { cost: 100 },
    resolve: async ({ name, services }, _, { versions }, { path }) => {
      const list = path.prev?.prev ?? path;
      const read = readsByList.get(list) ?? versions.readLatestOfStacks(services[0]?.clusterId ?? '');
      readsByList.set(list, read);
      const version = (await read).get(name);
      // Drift takes several live reads for each stack, which is too much for a list.
      return version && { ...version, isCurrent: false };
    },
  }),
);
