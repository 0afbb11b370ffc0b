// The GraphQL types for API keys and the viewer.

import { roleNames } from '../../../shared/grants.ts';
import { type Permission, permissions } from '../../../shared/permissions.ts';
import { ActorKindEnum } from '../../audit/schema/enums.ts';
import { builder, deprecateId } from '../../graphql/builder.ts';
import type { ApiKey } from '../api-keys.ts';
import { listGrantPermissions } from '../grants.ts';
import { roles, stackPermissions } from '../permissions.ts';
import type { Principal } from '../principals.ts';
import { createdByFieldOptions } from './created-by.ts';
import { RoleEnum } from './enums.ts';
import {
  createClustersFieldOptions,
  createRoleFieldOptions,
  getReportedGrant,
  grantsFieldOptions,
  isOwnerFieldOptions,
  stacksFieldOptions,
} from './grant.ts';

export const PermissionRef = builder.objectRef<Permission>('Permission').implement({
  description: 'A permission that a key can have.',
  fields: (t) => ({
    name: t.string({ resolve: (name) => name }),
    description: t.string({ resolve: (name) => permissions[name] }),
    appliesToStacks: t.boolean({
      description: 'Whether a grant for stacks can have it.',
      resolve: (name) => stackPermissions.includes(name),
    }),
    roles: t.field({
      type: [RoleEnum],
      description:
        'Roles that include it, apart from OWNER, which includes all. Empty: it must be given by name.',
      resolve: (name) => roleNames.filter((role) => role !== 'owner' && roles[role].includes(name)),
    }),
  }),
});

export const ApiKeyRef = builder.objectRef<ApiKey>('ApiKey').implement({
  description: 'A key for programs and people. Its secret is shown once, when you create it.',
  fields: (t) => ({
    id: t.exposeID('id'),
    name: t.exposeString('name'),
    actorName: t.string({
      description:
        'Its name in histories, which includes its id if the name could be mistaken for another actor.',
      resolve: ({ name, actorName }) => actorName ?? name,
    }),
    role: t.field(createRoleFieldOptions(getReportedGrant)),
    isOwner: t.boolean(isOwnerFieldOptions),
    permissions: t.field({
      type: [PermissionRef],
      description: 'The permissions of the grant that `role` describes, including those of the role.',
      resolve: (holder) => listGrantPermissions(getReportedGrant(holder)),
    }),
    clusters: t.idList(createClustersFieldOptions(getReportedGrant)),
    stacks: t.stringList(stacksFieldOptions),
    grants: t.field(grantsFieldOptions),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
    createdBy: t.field(createdByFieldOptions),
    expiresAt: t.expose('expiresAt', {
      type: 'DateTime',
      nullable: true,
      description: 'Null for keys without an expiry.',
    }),
    lastUsedAt: t.expose('lastUsedAt', {
      type: 'DateTime',
      nullable: true,
      description: 'Accurate to the minute.',
    }),
    revokedAt: t.expose('revokedAt', { type: 'DateTime', nullable: true }),
  }),
});

export const Viewer = builder.objectRef<Principal>('Viewer').implement({
  description: 'Who sends this request: an API key, or a person who signed in.',
  fields: (t) => ({
    kind: t.expose('kind', { type: ActorKindEnum }),
    id: t.exposeID('id', deprecateId('actorId')),
    actorId: t.exposeID('id'),
    name: t.exposeString('name'),
    role: t.field(createRoleFieldOptions(getReportedGrant)),
    isOwner: t.boolean(isOwnerFieldOptions),
    permissions: t.stringList({ resolve: (holder) => listGrantPermissions(getReportedGrant(holder)) }),
    hasPassword: t.boolean({
      description: 'True if it signed in with a password, which `setPassword` changes.',
      resolve: ({ kind, id }, _, { accounts }) => kind === 'PERSON' && accounts.find(id) !== null,
    }),
    hasSecondFactor: t.boolean({
      description: 'True if its account has a second factor.',
      resolve: ({ kind, id }, _, { accounts }) =>
        kind === 'PERSON' && Boolean(accounts.find(id)?.totpAddedAt),
    }),
    clusters: t.idList(createClustersFieldOptions(getReportedGrant)),
    stacks: t.stringList(stacksFieldOptions),
    grants: t.field(grantsFieldOptions),
  }),
});
