// GraphQL mutations for stacks.
import { deadlineFields, operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { RegistryCredentialsInput } from '../../../../swarm/registries/schema/registry-credentials.ts';
import { deployStackMutation } from '../deploy.ts';
import { removeStackMutation } from '../remove.ts';
import { rollbackStackMutation } from '../rollback/roll-back.ts';
import { sourceFields } from './inputs.ts';

operationMutation(deployStackMutation, {
  description:
    'Deploys stack files by the rules of `docker stack deploy`, also over a stack that docker deployed. Creates networks, secrets and configs, then deploys all services at once and waits until their tasks have stayed up for the monitor time and jobs have completed. A job runs if it is new, changed or failed last time. Stores a version; `stackReport` has the plan. If a network, secret or config fails, no service begins (NOT_BEGUN). A secret or config with another value gets a new name, such as `shop_key-v2`. The old one is removed when no service has it in its current or previous specification, and a rollback does not need it. Unchanged services keep their tasks. Warning STACK_FILE: what docker ignores, with the line. Warning CHANGED_BY_OTHERS: what others changed in a service during the deployment, and whether the deployment replaced it. Warnings OVERWRITES_CHANGES and ROTATION_REVERTED: earlier changes outside the files that it reverts. Warning LOCAL_DATA: a task can start on a node without its data. Codes: BAD_USER_INPUT and INVALID_ARGUMENT with the line. Networks, secrets and configs also need the permissions network:write, secret:write and config:write. Bind mounts and the like need service:privileged, as with createService. If the server restarts, what was not sent yet ends with INTERRUPTED; run it again. Deployments of one stack run one after the other.',
  fields: (t) => ({
    ...sourceFields(t),
    detach: t.boolean({
      description:
        'End as soon as the managers have taken the services. Default false: wait for their tasks.',
    }),
    queue: t.boolean({
      description:
        'Wait for earlier changes of the stack, in order of arrival, for up to `deadlineSeconds` instead of `waitSeconds`. The deployment is planned at its turn, and its deadline starts again then. Default false.',
    }),
    rollbackOnFailure: t.boolean({
      description:
        'If a service does not start, restore the state before this deployment, or the last good version if that state had failed too. That begins as soon as new tasks keep failing, or stay pending in place of running ones. Jobs are left alone. Restored targets are SKIPPED with ROLLED_BACK. Warning NOT_RESTORED: what stays, and why. Not with `detach`. Default false.',
    }),
    ...deadlineFields(t),
  }),
});
operationMutation(removeStackMutation, {
  description:
    'Removes the services, secrets, configs and networks of a stack. Volumes stay. Waits until the containers have ended and the networks are free. `rollbackStack` restores it, unless it had secrets (warning SECRETS_NOT_STORED). Needs the same permissions as deployStack. NOT_FOUND: the stack has nothing.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    stack: t.string({ required: true }),
    detach: t.boolean({
      description: 'Do not wait for the containers, except to remove their networks. Default false.',
    }),
    deadlineSeconds: t.int({ description: 'Limit for the containers to end: 1 to 86,400. Default 600.' }),
  }),
});
operationMutation(rollbackStackMutation, {
  description:
    'Deploys an earlier version of a stack, by default the last good one before the current release; replica counts and restarts are no release. Removes the services that it lacks, starts no job or other one-time service, and waits until the tasks run. Without a stored version, it uses Docker’s previous specifications. `stackReport` has the plan. NO_PREVIOUS_SPEC: there is no such version, a secret that it needs is gone, or `to` is missing and nothing would change or the last change was a rollback. If the stack already has the services of version `to`, it only checks that they run (warning NOTHING_CHANGED). Safety check CHANGED_SINCE: it would revert changes made outside the stack file. Safety check SERVICE_NOT_STORED: a removed service cannot be restored. Warnings: ROTATION_REVERTED, JOB_NOT_ROLLED_BACK, RUNS_AGAIN, RELEASE_SKIPPED, VERSION_NOT_GOOD, NOT_RESTORED, LOCAL_DATA. Needs the same permissions as deployStack.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    stack: t.string({ required: true }),
    to: t.int({ description: 'The number of the version.' }),
    credentials: t.field({ type: [RegistryCredentialsInput], description: 'For private registries.' }),
    ...deadlineFields(t),
  }),
});
