// The commands for stacks, and for the repositories that they follow.
import { sh } from '../../../shared/shell-quote.ts';
import { followPermissions } from '../additional-permissions.ts';
import { stepView } from '../next-step.ts';
import { defineCommands, type FlagValue, withFlags } from './command.ts';

const { read, change } = defineCommands({ inStack: true, concernsStack: true, needsCluster: true });

const following = { inStack: false, additionalPermissions: followPermissions };
const repositorySettings = { inStack: false, view: stepView('REPOSITORIES') };

export const stackCommands = {
  deployStack: (stack: string) => change('deployStack', ['skep stack deploy -c FILE', stack]),
  removeStack: (stack: string) => change('removeStack', ['skep stack rm', stack]),
  markMounts: (stack: string) =>
    change('updateService', ['skep stack mark', stack, { disposable: 'MOUNT' }], { fields: ['labels'] }),
  rollBackStack: (stack: string) =>
    change('rollbackStack', ['skep stack rollback', stack], { input: { stack } }),
  /** @param command a shell script that exports stacks and services, and names their cluster. */
  exportSpecs: (command: string) => read([command], { needsCluster: false }),
  followStack: (stack: string, repo: string, paths: readonly string[], flags: readonly string[]) => {
    const command = change('followStack', ['skep stack follow', stack, { repo }], following);
    return withFlags(command, ...paths.map((path) => sh`-c ${path}`), ...flags);
  },
  unfollowStack: (stack: string) => change('unfollowStack', ['skep stack unfollow', stack], following),
  pauseStack: (stack: string) => change('pauseStack', ['skep stack pause', stack], { input: { stack } }),
  resumeStack: (stack: string) => change('resumeStack', ['skep stack resume', stack]),
  syncStack: (stack: string, repository: string, id: string) =>
    change('syncRepository', ['skep repo sync', repository, stack], {
      input: { repository: id, stacks: [stack] },
    }),
  revokeApproval: (stack: string, id: string) =>
    change('revokeStackApprovals', ['skep stack revoke', stack, id], { inStack: false }),
  removeRepository: (name: string) => change('removeRepository', ['skep repo rm', name], repositorySettings),
  showRepository: (name: string) => read(['skep repo show', name], repositorySettings),
  planRepository: (name: string, ref: string) => read(['skep repo plan', name, { ref }]),
  updateRepository: (name: string, flags: Record<string, FlagValue>) =>
    change('updateRepository', ['skep repo update', name, flags], repositorySettings),
};
