// The queries for the viewer, permissions and API keys.

import { isPermission, permissions } from '../../../shared/permissions.ts';
import { builder, withPermission } from '../../graphql/builder.ts';
import { canAdminister } from '../delegation.ts';
import { ApiKeyRef, PermissionRef, Viewer } from './api-key.ts';

builder.queryFields((t) => ({
  viewer: t.field({
    type: Viewer,
    description: 'Who sends this request. Permission: none but a valid key.',
    resolve: (_, __, { viewer }) => viewer,
  }),
  serverVersion: t.string({
    description: 'The server’s version. Permission: none but a valid key.',
    resolve: (_, __, { version }) => version,
  }),
  permissions: t.field({
    type: [PermissionRef],
    description: 'All permissions that exist. Permission: none but a valid key.',
    resolve: () => Object.keys(permissions).filter(isPermission),
  }),
  apiKeys: t.field({
    type: [ApiKeyRef],
    ...withPermission(
      'key:admin',
      'All keys, including revoked ones. A key limited to clusters sees only keys for those.',
    ),
    resolve: (_, __, { apiKeys, principals, requester }) =>
      apiKeys.list().filter(({ grants }) => canAdminister(principals, requester.actor, grants)),
  }),
}));
