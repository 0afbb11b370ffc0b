// GraphQL mutations for stacks.
import { operationMutation } from '../../../operations/schema/operation-mutation.ts';
import { sourceFields } from './inputs.ts';

operationMutation('deployStack', {
  permission: 'service:write',
  description:
    'Deploys stack files by the rules of `docker stack deploy`, also over a stack that docker deployed. Creates networks, secrets and configs, then deploys all services at once and waits until their tasks run. If a network, secret or config fails, no service begins (NOT_BEGUN). A secret or config with another value gets a new name, such as `shop_key-v2`. The old one is removed when no service has it in its current or previous specification. Unchanged services keep their tasks. Warning STACK_FILE: what docker ignores, with the line. Warning CHANGED_BY_OTHERS: what others changed in a service during the deployment, and whether the deployment replaced it. Codes: BAD_USER_INPUT and INVALID_ARGUMENT with the line. Networks, secrets and configs also need the permissions network:write, secret:write and config:write. Bind mounts and the like need service:privileged, as with createService. If the server restarts, what was not sent yet ends with INTERRUPTED; run it again. Deployments of one stack run one after the other.',
  fields: (t) => ({
    ...sourceFields(t),
    detach: t.boolean({
      description:
        'End as soon as the managers have taken the services. Default false: wait for their tasks.',
    }),
    rollbackOnFailure: t.boolean({
      description:
        'If a service does not start, restore what this deployment changed: services get their previous specification from Docker, with its environment. Restored targets are SKIPPED with ROLLED_BACK. Warning NOT_RESTORED: what stays, and why. Not with `detach`. Default false.',
    }),
    deadlineSeconds: t.int({
      description: 'Limit for the whole operation, counted from `startedAt`: 1 to 86,400. Default 600.',
    }),
  }),
});
operationMutation('removeStack', {
  permission: 'service:write',
  description:
    'Removes the services, secrets, configs and networks of a stack. Volumes stay. Waits until the networks are free. Needs the same permissions as deployStack. NOT_FOUND: the stack has nothing.',
  fields: (t) => ({ cluster: t.id({ required: true }), stack: t.string({ required: true }) }),
});
operationMutation('rollbackStack', {
  permission: 'service:write',
  description:
    'Takes the last deployment of a stack back: its services get their previous specification from Docker, with its environment, and what the deployment created is removed. Waits until the tasks run. NO_PREVIOUS_SPEC: there is no earlier version, or Skep did not deploy the stack. Guard CHANGED_SINCE: a service was changed after the deployment. Warning NOT_RESTORED: what stays, and why. Needs the same permissions as deployStack.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    stack: t.string({ required: true }),
    deadlineSeconds: t.int({
      description: 'Limit for the whole operation, counted from `startedAt`: 1 to 86,400. Default 600.',
    }),
  }),
});
