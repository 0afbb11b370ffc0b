// The GraphQL type for a stack: the services that share a Docker namespace label, whoever created them.
import { builder } from '../../../../graphql/builder.ts';
import { dependsOn } from '../../../../graphql/projection.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import { ServiceRef, type ServiceView } from '../../../../swarm/services/schema/swarm-service.ts';

export type StackView = { name: string; services: ServiceView[] };

export const StackRef = builder.objectRef<StackView>('Stack').implement({
  description: 'A stack of a cluster, also one that docker deployed.',
  fields: (t) => ({
    name: t.exposeString('name'),
    services: t.expose('services', { type: [ServiceRef], description: 'Sorted by name.' }),
    stale: t.boolean({
      description: 'The managers cannot be read, so this is the last known state.',
      resolve: ({ services }) => services.some(({ staleState }) => staleState !== undefined),
    }),
  }),
});

builder.objectField(ServiceRef, 'stack', (t) =>
  t.string({
    nullable: true,
    ...dependsOn('itself'),
    description: 'Name of its stack. Null: it is in none.',
    resolve: getStackName,
  }),
);
