// The GraphQL schema for accounts, which sign in with a name and a password.

import { builder, withPermission } from '../../graphql/builder.ts';
import {
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../operations/schema/operation-mutation.ts';
import {
  createAccountMutation,
  deleteAccountMutation,
  setPasswordMutation,
  updateAccountMutation,
} from '../account-actions.ts';
import type { Account } from '../accounts.ts';
import { canAdminister } from '../delegation.ts';
import { formatInvitationLink } from '../invitations.ts';
import { inviteAccountMutation } from '../invite-account.ts';
import { addSecondFactorMutation, removeSecondFactorMutation } from '../second-factor-actions.ts';
import { createdByFieldOptions } from './created-by.ts';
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
    createdBy: t.field(createdByFieldOptions),
    hasPassword: t.exposeBoolean('hasPassword', {
      description: 'False until an invited person has chosen one.',
    }),
    passwordSetAt: t.expose('passwordSetAt', {
      type: 'DateTime',
      description: 'Without a password, this is `createdAt`.',
    }),
    hasSecondFactor: t.boolean({
      description: 'True if a sign-in also requires a TOTP code.',
      resolve: ({ totpAddedAt }) => totpAddedAt !== null,
    }),
    invitationExpiresAt: t.field({
      type: 'DateTime',
      nullable: true,
      description:
        'When the open invitation expires. Null if there is none, or if its issuer has lost the rights for it.',
      resolve: ({ id }, _, { invitations }) => invitations.findExpiry(id),
    }),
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
    'Changes the rights of an account, or disables or enables it. Fields you leave out stay. Its sessions end, unless you only enable it. If it loses access, warnings list what it leaves behind: see `revokeAccess`.',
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
  description:
    'Deletes an account and ends its sessions. What it created stays valid, and warnings list that: see `revokeAccess`.',
  fields: (t) => ({ account: t.string({ required: true, description: 'Name or id.' }) }),
});

operationMutation(setPasswordMutation, {
  description:
    'Sets the password of an account and ends its sessions. Its second factor stays. Setting another person’s password requires key:admin and at least the rights of that account.',
  fields: (t) => ({
    account: t.string({ description: 'Name or id. Default: your own account.' }),
    password: t.string({ required: true, description: 'At least 12 characters. Not recorded.' }),
    currentPassword: t.string({ description: 'Required for your own account.' }),
  }),
});

payloadMutation(inviteAccountMutation, {
  description:
    'Creates a link with which a person chooses the password of an account. With `role` or `grants`, it also creates the account; without them, the account must exist, and keeps its second factor. The link works once, for 72 hours, and only while you have at least the rights of that account. A newer link or any change of the account voids it. NAME_TAKEN.',
  fields: (t) => ({
    name: t.string({ required: true, description: 'Ignores case. For an existing account, also its id.' }),
    role: t.field({ type: RoleEnum, description: 'For a new account.' }),
    permissions: t.stringList({ description: 'Permissions in addition to the role.' }),
    clusters: t.idList({ description: 'Cluster ids. Null: all clusters.' }),
    grants: t.field({ type: [GrantInput], description: 'Instead of `role`, `permissions` and `clusters`.' }),
  }),
  payload: (t: PayloadFields<{ invitation: string; expiresAt: Date }>) => ({
    link: t.string({
      nullable: true,
      description: 'Shown only once. Null if the operation has not succeeded yet, or on a retry.',
      resolve: ({ secret }, _, { consoleUrl }) =>
        secret && formatInvitationLink(consoleUrl(), secret.invitation),
    }),
    expiresAt: t.field({ type: 'DateTime', nullable: true, resolve: ({ secret }) => secret?.expiresAt }),
  }),
});

operationMutation(addSecondFactorMutation, {
  description:
    'Adds a TOTP second factor (SHA-1, six digits, 30 seconds) to your own account, and ends your other sessions. The warning KEYS_NEED_NO_CODE lists the API keys that you created. CODE_INVALID, IN_USE.',
  fields: (t) => ({
    secret: t.string({
      required: true,
      description: 'At least 20 random bytes in base32, which you generate. Not recorded.',
    }),
    code: t.string({ required: true, description: 'The current code for this secret. Not recorded.' }),
    currentPassword: t.string({ required: true, description: 'Not recorded.' }),
  }),
});

operationMutation(removeSecondFactorMutation, {
  description:
    'Removes the second factor of an account and ends its sessions, except the one that sends this request, unless the server requires a second factor. Removing another person’s requires key:admin and at least the rights of that account. CODE_REQUIRED, CODE_INVALID.',
  fields: (t) => ({
    account: t.string({ description: 'Name or id. Default: your own account.' }),
    code: t.string({ description: 'Required for your own account. A dry run also uses it up.' }),
    currentPassword: t.string({ description: 'Required for your own account.' }),
  }),
});
