// Mutations that save and remove the registry credentials of a cluster.
import { operationMutation } from '../../../operations/schema/operation-mutation.ts';
import {
  removeRegistryCredentialsMutation,
  saveRegistryCredentialsMutation,
} from '../registry-credentials.ts';

const registry = 'As images name it, such as `registry.example.org:5000`. Docker Hub is `docker.io`.';

operationMutation(saveRegistryCredentialsMutation, {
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
operationMutation(removeRegistryCredentialsMutation, {
  description:
    'Removes saved credentials. The swarm keeps those that its services already have, so change the password at the registry too. Warning SERVICES_KEEP_CREDENTIALS names these services.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    registry: t.string({ required: true, description: registry }),
  }),
});
