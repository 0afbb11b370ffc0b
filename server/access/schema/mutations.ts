// The mutations for API keys and sign-in links.

import { isPermission, permissions } from '../../../shared/permissions.ts';
import {
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../operations/schema/operation-mutation.ts';
import {
  createApiKeyMutation,
  createSignInLinkMutation,
  revokeApiKeyMutation,
  updateApiKeyMutation,
} from '../actions.ts';
import { ApiKeyRef } from './api-key.ts';
import { RoleEnum } from './enums.ts';
import { GrantInput } from './grant.ts';

const permissionNames = Object.keys(permissions).filter(isPermission);

payloadMutation(createApiKeyMutation, {
  description: 'Creates an API key. You cannot give it more rights than you have.',
  fields: (t) => ({
    name: t.string({ required: true }),
    role: t.field({ type: RoleEnum, description: 'Required without `grants`.' }),
    permissions: t.stringList({ description: `In addition to the role: ${permissionNames.join(', ')}.` }),
    clusters: t.idList({ description: 'Cluster ids. Null: all clusters.' }),
    stacks: t.stringList({
      description:
        'Exact names of stacks, for a pipeline that deploys only these: it sees and changes only what belongs to them. Null: not limited to stacks.',
    }),
    grants: t.field({
      type: [GrantInput],
      description: 'Instead of `role`, `permissions`, `clusters` and `stacks`.',
    }),
    expiresAt: t.field({ type: 'DateTime', description: 'At most 365 days ahead. Default: 365 days.' }),
  }),
  payload: (t: PayloadFields<{ id: string; key: string }>) => ({
    apiKey: t.field({
      type: ApiKeyRef,
      nullable: true,
      resolve: ({ secret }, _, { apiKeys }) => secret && apiKeys.find(secret.id),
    }),
    key: t.string({
      nullable: true,
      description: 'Shown only once. Null if the operation has not succeeded yet, or on a retry.',
      resolve: ({ secret }) => secret?.key,
    }),
  }),
});

operationMutation(updateApiKeyMutation, {
  description:
    'Replaces the grants of a key, and ends its open subscriptions, logs and shells. You cannot give it more rights than you have.',
  fields: (t) => ({ id: t.id({ required: true }), grants: t.field({ type: [GrantInput], required: true }) }),
});

operationMutation(revokeApiKeyMutation, {
  description:
    'Revokes a key and closes its connections at once. What it created stays valid, and warnings list that: see `revokeAccess`.',
  fields: (t) => ({ id: t.id({ required: true }) }),
});

payloadMutation(createSignInLinkMutation, {
  description:
    'Creates a link that signs a browser in to the console as you. It works once, within five minutes.',
  fields: () => ({}),
  payload: (t: PayloadFields<{ ticket: string; expiresAt: Date }>) => ({
    ticket: t.string({
      nullable: true,
      description:
        'Works for one sign-in. Shown only once. Null if the operation has not succeeded yet, or on a retry.',
      resolve: ({ secret }) => secret?.ticket,
    }),
    link: t.string({
      nullable: true,
      description: 'The console’s address with the ticket after a #, which browsers do not send to servers.',
      resolve: ({ secret }, _, { consoleUrl }) => secret && `${consoleUrl()}/#ticket=${secret.ticket}`,
    }),
    expiresAt: t.field({ type: 'DateTime', nullable: true, resolve: ({ secret }) => secret?.expiresAt }),
  }),
});
