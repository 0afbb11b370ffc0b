// GraphQL schema of registry credentials: those that a caller sends with an image, and those saved for a
// cluster.
import { builder, withPermission } from '../../../graphql/builder.ts';
import { type InputFields, operationMutation } from '../../../operations/schema/operation-mutation.ts';
import { requireCluster } from '../../clusters/find.ts';
import { listQueriedClusters } from '../../clusters/query-scope.ts';
import { ClusterRef } from '../../clusters/schema/cluster.ts';
import type { SavedCredentials } from '../saved.ts';

export const RegistryCredentialsInput = builder.inputType('RegistryCredentialsInput', {
  description:
    'Credentials for one registry. Sent to the engine with images of this registry only. Not stored by Skep.',
  fields: (t) => ({
    registry: t.string({ required: true, description: '`docker.io`, `registry.example.org:5000` …' }),
    auth: t.string({ required: true, description: 'As Docker’s header X-Registry-Auth.' }),
  }),
});

/** The image-related input fields for creating or updating a service. */
export const imageFields = (t: InputFields) => ({
  credentials: t.field({
    type: [RegistryCredentialsInput],
    description: 'For a private registry. Default: those saved for the cluster.',
  }),
  resolveImage: t.boolean({
    description: 'Ask the registry for the digest of a new image. Default true.',
  }),
  requireDigest: t.boolean({
    description: 'Refuse with IMAGE_NOT_RESOLVED if the digest of `image` is unknown. Default: only warn.',
  }),
});

const RegistryCredentialsRef = builder.objectRef<SavedCredentials>('RegistryCredentials').implement({
  description:
    'Credentials that the services of a cluster use for images of one registry. The API never returns the password.',
  fields: (t) => ({
    cluster: t.field({
      type: ClusterRef,
      resolve: ({ clusterId }, _, { clusters }) => {
        const cluster = requireCluster(clusters, clusterId);
        return cluster;
      },
    }),
    registry: t.exposeString('registry', { description: '`docker.io`, `registry.example.org:5000` …' }),
    username: t.exposeString('username'),
    savedAt: t.expose('savedAt', { type: 'DateTime' }),
  }),
});

builder.queryFields((t) => ({
  registryCredentials: t.field({
    type: [RegistryCredentialsRef],
    ...withPermission(
      'cluster:read',
      'Saved registry credentials without their passwords, by cluster and registry.',
    ),
    args: { cluster: t.arg.id({ description: 'Default: all clusters that you can see.' }) },
    resolve: (_, { cluster }, context) =>
      listQueriedClusters(context, cluster).flatMap(({ id }) => context.registries.list(id)),
  }),
}));

const registry = 'As images name it, such as `registry.example.org:5000`. Docker Hub is `docker.io`.';

operationMutation('saveRegistryCredentials', {
  permission: 'registry:write',
  description:
    'Saves credentials for a registry, encrypted, and replaces earlier ones. A manager’s engine checks them first: INVALID_ARGUMENT if the registry refuses them, warning REGISTRY_NOT_CHECKED if it does not answer. Services of this cluster whose image comes from the registry get them when you create, update or scale them. A service with the label skep.saved-credentials=false does not.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    registry: t.string({ required: true, description: registry }),
    username: t.string({ required: true }),
    password: t.string({
      required: true,
      description: 'Or an access token. Pass it as a variable, not in the query text.',
    }),
    updateServices: t.boolean({
      description:
        'Also give them to the services that use this registry. Only tasks that started with other constraints restart, such as after a graceful drain (warning CREDENTIALS_RESTART_TASKS). A service that could then leave its data behind fails with the safety check LOCAL_DATA. Requires service:write too. Default false: they keep what they have until you update them, with the warning SERVICES_KEEP_CREDENTIALS.',
    }),
  }),
});
operationMutation('removeRegistryCredentials', {
  permission: 'registry:write',
  description:
    'Removes saved credentials. The swarm keeps those that its services already have, so change the password at the registry too. Warning SERVICES_KEEP_CREDENTIALS names these services.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    registry: t.string({ required: true, description: registry }),
  }),
});
