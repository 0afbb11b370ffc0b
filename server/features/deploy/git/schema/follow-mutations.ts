// The GraphQL mutations for stacks that follow git.
import { type InputFields, operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { followStackMutation } from '../follow/follow.ts';
import { pauseStackMutation, resumeStackMutation } from '../follow/pause.ts';
import { syncRepositoryMutation } from '../follow/sync-repository.ts';
import { unfollowStackMutation } from '../follow/unfollow.ts';
import { FollowedStackInput, FollowVariableInput, LocalFileInput } from './follow-inputs.ts';

const repositoryFields = (t: InputFields) => ({
  cluster: t.id({ required: true }),
  repository: t.string({ required: true, description: 'Its name or id.' }),
  commit: t.string({
    description: 'The commit that you reviewed. If the branch is at another one: OUTDATED_VERSION.',
  }),
});

const stackFields = (t: InputFields) => ({
  cluster: t.id({ required: true }),
  stack: t.string({ required: true }),
});

operationMutation(followStackMutation, {
  description:
    'Makes stacks follow files of a repository, or changes how they do. Stores all of them with their approvals, or none; then deploys each, also a manual one, and waits. A stack stays followed if its target fails. Each sync is a `deployStack` by the stack’s own actor, which has your permissions to write the stack’s services, networks, secrets and configs, and host access only through approvals. Also requires repository:write, and all rights of a source that exists already. INVALID_ARGUMENT: files cannot be deployed, or an approval amounts to root and lacks `root`. Warnings MISSING_VARIABLES and UNCONFIRMED_VARIABLES: the stack waits. NOT_FOUND, FETCH_FAILED, TOO_MANY.',
  fields: (t) => ({
    ...repositoryFields(t),
    stacks: t.field({ type: [FollowedStackInput], required: true }),
    variables: t.field({
      type: [FollowVariableInput],
      description: 'Replaces the stored variables of all these stacks.',
    }),
    localFiles: t.field({ type: [LocalFileInput], description: 'Added to the local files of these stacks.' }),
    deploy: t.boolean({
      description: 'False does not wait, and leaves a manual stack as it is. Default true.',
    }),
  }),
});

operationMutation(syncRepositoryMutation, {
  description:
    'Fetches a repository, deploys its followed stacks in the order that their shared objects need, and waits. It also deploys manual stacks, tries a failed commit again, and reverts drift. NOT_FOUND, FETCH_FAILED. SYNC_PAUSED: a named stack is paused; for the others, that is a warning.',
  fields: (t) => ({
    ...repositoryFields(t),
    stacks: t.stringList({ description: 'Default: all that you can deploy.' }),
    pull: t.boolean({ description: 'Resolve the tags of unchanged images again. Default false.' }),
    waitOnDataRisk: t.boolean({
      description:
        'A stack waits where an automatic sync would: its target fails with LOCAL_DATA if its data is at risk, and with CANNOT_RUN if no node fits. A dry run has the warning SYNC_WAITS. Default false, which deploys it with a warning.',
    }),
  }),
});

operationMutation(pauseStackMutation, {
  description:
    'Stops the syncs of a followed stack. `reason` is shown with the pause. `rollbackStack`, `rollbackService` and `removeStack` also pause it. Warning SYNC_IN_PROGRESS: a deployment that has begun goes on. NOT_FOUND.',
  fields: stackFields,
});

operationMutation(resumeStackMutation, {
  description:
    'Lets a paused stack deploy commits again. Warning SYNC_STARTS names a commit that it deploys at once. Warning OUT_OF_SYNC: it was rolled back, and stays so until its files change or you sync it. NOT_FOUND.',
  fields: stackFields,
});

operationMutation(unfollowStackMutation, {
  description:
    'Removes the source of a stack, with its variables, local files and options, once an open deployment has ended. Services and approvals stay, but a later source cannot use those that amount to root. Warning SOURCE_FORGOTTEN names what is lost. Like `followStack`, it also requires repository:write, and all rights of the source. NOT_FOUND.',
  fields: stackFields,
});
