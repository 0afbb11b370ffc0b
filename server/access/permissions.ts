// Defines the roles and the permissions that they include.
import { isPermission, type Permission, permissions } from '../../shared/permissions.ts';

export type { Permission };

/** Only the role owner includes these. Others need them granted by name. */
const separatePermissions: readonly Permission[] = [
  'secret:reveal',
  'config:reveal',
  'service:privileged',
  'service:engine',
  'task:exec',
  'volume:move',
  'cluster:force',
  'repository:write',
];

/** What a key for stacks could have in 0.2.0. */
export const legacyStackPermissions: readonly Permission[] = [
  'cluster:read',
  'operation:read',
  'operation:cancel',
  'operation:undo',
  'service:write',
  'network:write',
  'config:write',
  'config:reveal',
  'secret:write',
  'log:read',
  'service:privileged',
  'service:engine',
  'task:exec',
];

/** The only permissions that a grant for stacks can have. Their scope is checked for each object. */
export const stackPermissions: readonly Permission[] = [
  ...legacyStackPermissions,
  'audit:read',
  'problem:silence',
  'session:create',
];

const viewer: readonly Permission[] = [
  'cluster:read',
  'host:read',
  'operation:read',
  'audit:read',
  'metrics:read',
  'session:create',
];
const operator: readonly Permission[] = [
  ...viewer,
  'node:availability',
  'maintenance:run',
  'node:label',
  'node:promote',
  'service:write',
  'log:read',
  'operation:cancel',
  'operation:undo',
  'network:write',
  'config:write',
  'host:preflight',
  'problem:silence',
];
const allPermissions = Object.keys(permissions).filter(isPermission);

/** viewer < operator < admin < owner. */
export const roles = {
  viewer,
  operator,
  admin: allPermissions.filter((permission) => !separatePermissions.includes(permission)),
  owner: allPermissions,
} as const;
