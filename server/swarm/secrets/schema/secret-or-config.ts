// A secret and a config: all that is told of them.

import type { UsingService } from '../../../../protocol/results/secrets.ts';
import { builder } from '../../../graphql/builder.ts';
import { counted } from '../../../graphql/pagination.ts';
import { requireCluster } from '../../clusters/find.ts';
import { ClusterRef } from '../../clusters/schema/cluster.ts';
import { LabelRef, toLabelList } from '../../nodes/schema/node.ts';
import { type Kept, rotationLabel, usersOf } from '../secret-or-config.ts';

/** With what was read beside it, so that who uses it is told of the same moment. */
export type KeptView = { id: string; clusterId: string; kept: Kept; services: readonly UsingService[] };

const UserRef = builder.objectRef<{ service: UsingService; keptId: string }>('KeptUser').implement({
  description: 'A service that uses a secret or config.',
  fields: (t) => ({
    id: t.id({ resolve: ({ service }) => service.id }),
    name: t.string({ resolve: ({ service }) => service.name }),
    files: t.stringList({
      description: 'Where containers find it: a path, or for a secret a name under /run/secrets.',
      resolve: ({ service, keptId }) =>
        service.uses.flatMap(({ id, file }) => (id === keptId && file !== null ? [file] : [])),
    }),
  }),
});

const typeOf = (name: 'Secret' | 'Config', description: string) =>
  builder.objectRef<KeptView>(name).implement({
    description,
    fields: (t) => ({
      id: t.exposeID('id'),
      name: t.string({ resolve: ({ kept }) => kept.name }),
      cluster: t.field({
        type: ClusterRef,
        resolve: ({ clusterId }, _, { clusters }) => requireCluster(clusters, clusterId),
      }),
      labels: t.field({ type: [LabelRef], resolve: ({ kept }) => toLabelList(kept.labels) }),
      rotationOf: t.string({
        nullable: true,
        description:
          'Name of the version before this one, if Skep rotated it. From the label skep.rotation-of.',
        resolve: ({ kept }) => kept.labels[rotationLabel] ?? null,
      }),
      createdAt: t.field({ type: 'DateTime', resolve: ({ kept }) => new Date(kept.createdAt) }),
      updatedAt: t.field({
        type: 'DateTime',
        description: 'When its labels last changed. The value never changes.',
        resolve: ({ kept }) => new Date(kept.updatedAt),
      }),
      version: t.int({ description: 'Docker’s Version.Index.', resolve: ({ kept }) => kept.version }),
      services: t.field({
        type: [UserRef],
        description: 'Services that use it, sorted by name.',
        resolve: ({ id, services }) => usersOf(services, id).map((service) => ({ service, keptId: id })),
      }),
    }),
  });

export const SecretRef = typeOf('Secret', 'A swarm secret. The API never returns its value.');
export const SecretConnection = builder.connectionObject({
  type: SecretRef,
  name: 'SecretConnection',
  fields: (t) => ({ totalCount: t.int(counted) }),
});
export const ConfigRef = typeOf(
  'Config',
  'A swarm config. Skep never returns its value, because configs often contain passwords. Docker does.',
);
export const ConfigConnection = builder.connectionObject({
  type: ConfigRef,
  name: 'ConfigConnection',
  fields: (t) => ({ totalCount: t.int(counted) }),
});
