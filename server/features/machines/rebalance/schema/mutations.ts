// The GraphQL mutation for rebalancing.
import { operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { rebalanceClusterMutation } from '../rebalance.ts';

operationMutation(rebalanceClusterMutation, {
  description:
    'Spreads the tasks of uneven services, for example after a node has returned. For each task that moves, the service runs one extra replica until the new task is healthy, so it stays at its replica count. The targets are the services that move. Jobs, global services and single replicas never do. Warnings: EXTRA_REPLICA for each target; NOT_REBALANCED for an uneven service that is skipped, such as one with local data. Codes: REPLACEMENT_FAILED.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    services: t.stringList({ description: 'Names or ids. Default: all services.' }),
    deadlineSeconds: t.int({ description: 'How long each new task may take to run. Default 600.' }),
  }),
});
