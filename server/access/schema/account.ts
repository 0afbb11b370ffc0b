// The GraphQL schema for accounts, which sign in with a name and a password.
import { builder, withPermission } from '../../graphql/builder.ts';
import { operationMutation } from '../../operations/schema/operation-mutation.ts';
import {
  createAccountMutation,
  deleteAccountMutation,
  setPasswordMutation,
  updateAccountMutation,
} from '../account-actions.ts';
import type { Account } from '../accounts.ts';
import { canAdminister } from '../delegation.ts';
import { RoleEnum } from './enums.ts';
import {
  createClustersFieldOptions,
  createRoleFieldOptions,
  GrantInput,
  getReportedClusterGrant,
  grantsFieldOptions,
  isOwnerFieldOptions,
} from './grant.ts';

const AccountRef = builder.objectRef<Account>('Account').implement({
  description: 'A person who signs in to the console with a name and password.',
  fields: (t) => ({
    id: t.exposeID('id', { description: 'Also the actor’s id in the audit log.' }),
    name: t.exposeString('name'),
    role: t.field(createRoleFieldOptions(getReportedClusterGrant)),
    isOwner: t.boolean(isOwnerFieldOptions),
    permissions: t.stringList({
      description: 'Permissions in addition to the role.',
      resolve: (account) => getReportedClusterGrant(account).permissions,
    }),
    clusters: t.idList(createClustersFieldOptions(getReportedClusterGrant)),
    grants: t.field(grantsFieldOptions),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
    passwordSetAt: t.expose('passwordSetAt', { type: 'DateTime' }),
    disabledAt: t.expose('disabledAt', {
      type: 'DateTime',
      nullable: true,
      description: 'Null if the account is enabled.',
    }),
  }),
});

builder.queryField('accounts', (t) =>
  t.field({
    type: [AccountRef],
    ...withPermission(
      'key:admin',
      'All accounts, sorted by name. A key limited to clusters sees only accounts for those.',
    ),
    resolve: (_, __, { accounts, principals, requester }) =>
      accounts.list().filter(({ grants }) => canAdminister(principals, requester.actor, grants)),
  }),
);

operationMutation(createAccountMutation, {
  description:
    'Creates an account, which signs in to the console with its name and password. You cannot give it more rights than you have. NAME_TAKEN.',
  fields: (t) => ({
    name: t.string({ required: true, description: 'Ignores case.' }),
    password: t.string({ required: true, description: 'At least 12 characters. Not recorded.' }),
    role: t.field({ type: RoleEnum, description: 'Required without `grants`.' }),
    permissions: t.stringList({ description: 'Permissions in addition to the role.' }),
    clusters: t.idList({ description: 'Cluster ids. Null: all clusters.' }),
    grants: t.field({ type: [GrantInput], description: 'Instead of `role`, `permissions` and `clusters`.' }),
  }),
});

operationMutation(updateAccountMutation, {
  description:
    'Changes the rights of an account, or disables or enables it. Fields you leave out stay. Its sessions end, unless you only enable it.',
  fields: (t) => ({
    account: t.string({ required: true, description: 'Name or id.' }),
    role: t.field({ type: RoleEnum }),
    permissions: t.stringList({ description: 'Replaces the permissions in addition to the role.' }),
    clusters: t.idList({ description: 'Replaces the cluster ids.' }),
    allClusters: t.boolean({ description: 'True: allow all clusters. Not with `clusters`.' }),
    grants: t.field({
      type: [GrantInput],
      description:
        'Replaces all grants. The four fields before it change only an account with one grant and no stacks.',
    }),
    disabled: t.boolean({ description: 'True: the account cannot sign in.' }),
  }),
});

operationMutation(deleteAccountMutation, {
  description: 'Deletes an account and ends its sessions. API keys that it created stay valid.',
  fields: (t) => ({ account: t.string({ required: true, description: 'Name or id.' }) }),
});

operationMutation(setPasswordMutation, {
  description:
    'Sets the password of an account and ends its sessions. Setting another person’s password requires key:admin and at least the rights of that account.',
  fields: (t) => ({
    account: t.string({ description: 'Name or id. Default: your own account.' }),
    password: t.string({ required: true, description: 'At least 12 characters. Not recorded.' }),
    currentPassword: t.string({ description: 'Required for your own account.' }),
  }),
});
