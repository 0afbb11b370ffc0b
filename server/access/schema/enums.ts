// The GraphQL enums for access control.
import { builder } from '../../graphql/builder.ts';
import type { roleNames } from '../permissions.ts';

export const RoleEnum = builder.enumType('Role', {
  description:
    'Role of an API key or person: viewer < operator < admin. No role includes secret:reveal, service:privileged, service:engine, task:exec and cluster:force; they must be given by name.',
  values: {
    VIEWER: { value: 'viewer', description: 'Can read.' },
    OPERATOR: {
      value: 'operator',
      description: 'Can also change availability and labels, and promote nodes.',
    },
    ADMIN: { value: 'admin', description: 'Can do everything else too.' },
  } as const satisfies Record<string, { value: (typeof roleNames)[number]; description: string }>,
});

/** The options of the `clusters` field of keys, accounts and the viewer. */
export const clustersFieldOptions = {
  nullable: true,
  description: 'Cluster ids that it is limited to. Null: all clusters.',
} as const;
