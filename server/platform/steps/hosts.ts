// The commands for hosts and install commands. Where a function also takes ids, the mutation uses them.
import type { MutationInputs } from '../../../shared/generated/mutations.ts';
import { joinRolePermissions } from '../additional-permissions.ts';
import { stepView } from '../next-step.ts';
import { defineCommands } from './command.ts';

const { read, change } = defineCommands({});

type Role = keyof typeof joinRolePermissions;

const toRoleFlag = (role: Role | null | undefined) => ({ role: role === 'MANAGER' && 'manager' });

/** A replacement requires the permissions of the steps in its plan. These are all that it can have for a worker. */
const replacementPermissions = [
  'host:join',
  'node:availability',
  'node:label',
  'node:demote',
  'node:remove',
] as const;

export const hostCommands = {
  listHosts: () => read(['skep host ls']),
  inspectHost: (host: string) => read(['skep host inspect', host]),
  showDiskUsage: (host: string) => read(['skep host df', host], { view: stepView('NODE_DISK') }),
  pruneHost: (host: string, flags: { all?: true; volumes?: string; logs?: string; force?: true } = {}) =>
    change('pruneHosts', ['skep host prune', host, flags], { view: stepView('NODE_DISK') }),
  addHosts: (flags: { hosts?: number; allow?: string | null } = {}, name?: string) =>
    change('createEnrolment', ['skep host add', ...(name ? [name] : []), flags], {
      view: stepView('ADD_HOST'),
    }),
  listEnrolments: () => read(['skep enrolment ls --all'], { permission: 'host:enrol' }),
  confirmEnrolments: () => change('confirmEnrolments', ['skep enrolment confirm --all'], { input: {} }),
  revokeEnrolment: (id: string) =>
    change('revokeEnrolment', ['skep enrolment revoke', id], { view: stepView('ADD_HOST') }),
  updateAgents: (hosts: readonly string[]) =>
    change('updateAgents', ['skep host update', ...hosts], { input: { hosts } }),
  releaseHost: ({ id, name }: { id: string; name: string }, flags: { engine?: string } = {}) =>
    change('releaseHost', ['skep host release', name, flags], { input: { id, ...flags } }),
  revokeHost: (host: string) => change('revokeHost', ['skep host revoke', host]),
  forgetHost: (host: string, id = host) =>
    change('forgetHost', ['skep host forget', host], { input: { id } }),
  replaceHost: (old: string, replacement: string, input: MutationInputs['replaceHost']) =>
    change('replaceHost', ['skep host replace', old, replacement, toRoleFlag(input.role)], {
      input,
      additionalPermissions: [...replacementPermissions, ...joinRolePermissions[input.role ?? 'WORKER']],
    }),
  joinSwarm: (host: string, role: Role = 'WORKER', restore = false) =>
    change('joinHosts', ['skep swarm join', { host, ...toRoleFlag(role), restore }], {
      needsCluster: true,
      additionalPermissions: [...joinRolePermissions[role], ...(restore ? (['node:label'] as const) : [])],
    }),
  restoreNode: (host: string) =>
    change('joinHosts', ['skep swarm join --restore', { host }], {
      needsCluster: true,
      additionalPermissions: ['node:label'],
    }),
  leaveSwarm: (hosts: readonly string[], ids = hosts) =>
    change('leaveSwarm', ['skep swarm leave', { host: hosts }], { input: { hosts: ids } }),
  leaveTemporarily: (host: string, id: string) =>
    change('leaveSwarm', ['skep swarm leave --temporary', { host }], {
      input: { hosts: [id], temporary: true },
    }),
  forceLeave: (host: string, id: string) =>
    change('leaveSwarm', ['skep swarm leave --force', { host }], {
      input: { hosts: [id], force: true },
      additionalPermissions: ['cluster:force'],
    }),
  /** The server reads the key from a manager, so the cluster needs a leader. */
  unlockHosts: (hosts: readonly string[], ids?: readonly string[]) =>
    change('unlockHosts', ['skep swarm unlock', { host: hosts }], { input: ids && { hosts: ids } }),
  unlockWithKey: (hosts: readonly string[]) =>
    change('unlockHosts', ['skep swarm unlock', { host: hosts, 'unlock-key-file': 'FILE' }]),
};
