// What mutations require besides their own permission, for the whole cluster. Their actions enforce it, and next
// steps predict it.
import type { Permission } from '../../shared/permissions.ts';

export const joinRolePermissions: Readonly<Record<'WORKER' | 'MANAGER', readonly Permission[]>> = {
  WORKER: [],
  MANAGER: ['node:promote'],
};

export const followPermissions = ['repository:write', 'service:write'] as const;

/** A next step does not know the role of its node, so it assumes a manager. */
export const listDecommissionPermissions = (input: {
  hasOnlyWorkers?: boolean;
  forget?: boolean;
  moveData?: boolean;
}): Permission[] => [
  'node:availability',
  ...(input.hasOnlyWorkers ? [] : (['node:demote'] as const)),
  'host:leave',
  ...(input.forget ? (['host:update'] as const) : []),
  ...(input.moveData ? (['volume:move'] as const) : []),
];
