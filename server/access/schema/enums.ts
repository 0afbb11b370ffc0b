// The GraphQL enums for access control.

import type { roleNames } from '../../../shared/grants.ts';
import { builder } from '../../graphql/builder.ts';

export const RoleEnum = builder.enumType('Role', {
  description:
    'Role of an API key or person: viewer < operator < admin < owner. Only an owner has secret:reveal, config:reveal, service:privileged, service:engine, task:exec, volume:move, cluster:force and repository:write; others must be given them by name.',
  values: {
    VIEWER: {
      value: 'viewer',
      description: 'Can read, except logs, environment values, configs and secrets.',
    },
    OPERATOR: {
      value: 'operator',
      description:
        'Can also change services, networks and configs, read logs, and drain, label and promote nodes.',
    },
    ADMIN: { value: 'admin', description: 'Can also manage hosts, clusters, secrets, keys and accounts.' },
    OWNER: {
      value: 'owner',
      description:
        'Has every permission on all clusters, including future ones. Only an owner can create, change or remove an owner. Outside of `Grant`, `role` fields report ADMIN, and `isOwner` is true.',
    },
  } as const satisfies Record<string, { value: (typeof roleNames)[number]; description: string }>,
});
