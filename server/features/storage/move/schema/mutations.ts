// The moveService mutation.
import { operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { moveServiceMutation } from '../plan.ts';

operationMutation(moveServiceMutation, {
  description:
    'Stops a service, copies its named volumes to another node, checks the copy, and starts the service there with a pin. Services that share these volumes move too. Both nodes are paused meanwhile, and both agents must allow `volumes`. A failure or cancellation before the switch puts everything back. The old volumes stay as stale copies. `Operation.move` has the plan, also in a dry run. Codes: NOT_MOVABLE, NO_TARGET, NOT_ALLOWED, HOST_OFFLINE, IN_USE, CHANGED_BY_OTHERS, MOVE_DEADLINE, NOT_CONVERGED. Warnings: MOVE_DOWNTIME, IMAGE_PULL, COPY_LOSES_METADATA, CONSTRAINTS_REPLACED, RESTART_BLOCKED, LOCAL_DATA (another service could restart away from its data while the nodes are paused), STRAY_TASK, MOVE_UNFINISHED.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    service: t.string({ required: true, description: 'Id or exact name.' }),
    to: t.string({
      description: 'Name or id of the target node. Default: the node that fits and has the most free disk.',
    }),
    replaceConstraints: t.boolean({
      description:
        'Replace the constraints that tie the services to their host, such as `node.hostname==web-2`, with the pin. They stay if the move ends before the switch. A service with host access needs the same permission as for an update. Default false.',
    }),
    deadlineSeconds: t.int({
      description:
        'Puts everything back if the copy is not complete by then: 1 to 604800. Default: ten times the expected downtime, and at least an hour.',
    }),
  }),
});
