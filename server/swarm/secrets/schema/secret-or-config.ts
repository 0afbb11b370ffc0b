// The GraphQL types for secrets and configs.

import type { UsingService } from '../../../../protocol/results/secrets.ts';
import { toLabelList } from '../../../../shared/labels.ts';
import { builder, deprecateId } from '../../../graphql/builder.ts';
import { totalCountField } from '../../../graphql/pagination.ts';
import { clusterField } from '../../clusters/schema/cluster.ts';
import { LabelRef } from '../../nodes/schema/node.ts';
import { findServicesUsing, rotationLabel, type SecretOrConfig } from '../secret-or-config.ts';

/** Includes the services that were read together with the object, so that both describe the same moment. */
export type SecretOrConfigView = {
  id: string;
  clusterId: string;
  object: SecretOrConfig;
  services: readonly UsingService[];
};

const UsingServiceRef = builder.objectRef<{ service: UsingService; objectId: string }>('KeptUser').implement({
  description: 'A service that uses a secret or config.',
  fields: (t) => ({
    id: t.id({ ...deprecateId('serviceId'), resolve: ({ service }) => service.id }),
    serviceId: t.id({ resolve: ({ service }) => service.id }),
    name: t.string({ resolve: ({ service }) => service.name }),
    files: t.stringList({
      description: 'Where containers find it: a path, or for a secret a name under /run/secrets.',
      resolve: ({ service, objectId }) =>
        service.uses.flatMap(({ id, file }) => (id === objectId && file !== null ? [file] : [])),
    }),
  }),
});

const defineSecretOrConfigType = (name: 'Secret' | 'Config', description: string) =>
  builder.objectRef<SecretOrConfigView>(name).implement({
    description,
    fields: (t) => ({
      id: t.exposeID('id'),
      name: t.string({ resolve: ({ object }) => object.name }),
      cluster: t.field(clusterField),
      labels: t.field({ type: [LabelRef], resolve: ({ object }) => toLabelList(object.labels) }),
      rotationOf: t.string({
        nullable: true,
        description:
          'Name of the version before this one, if Skep rotated it. From the label skep.rotation-of.',
        resolve: ({ object }) => object.labels[rotationLabel] ?? null,
      }),
      createdAt: t.field({ type: 'DateTime', resolve: ({ object }) => new Date(object.createdAt) }),
      updatedAt: t.field({
        type: 'DateTime',
        description: 'When its labels last changed. The value never changes.',
        resolve: ({ object }) => new Date(object.updatedAt),
      }),
      version: t.int({ description: 'Docker’s Version.Index.', resolve: ({ object }) => object.version }),
      services: t.field({
        type: [UsingServiceRef],
        description: 'Services that use it, sorted by name.',
        resolve: ({ id, services }) =>
          findServicesUsing(services, id).map((service) => ({ service, objectId: id })),
      }),
    }),
  });

const SecretRef = defineSecretOrConfigType('Secret', 'A swarm secret. The API never returns its value.');
export const SecretConnection = builder.connectionObject({
  type: SecretRef,
  name: 'SecretConnection',
  fields: (t) => ({ totalCount: t.int(totalCountField) }),
});
export const ConfigRef = defineSecretOrConfigType(
  'Config',
  'A swarm config. Only `configContent` returns its value, because configs often contain passwords.',
);
export const ConfigConnection = builder.connectionObject({
  type: ConfigRef,
  name: 'ConfigConnection',
  fields: (t) => ({ totalCount: t.int(totalCountField) }),
});
