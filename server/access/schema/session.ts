// The GraphQL schema for sessions.

import { ActorRef } from '../../audit/schema/record.ts';
import { builder } from '../../graphql/builder.ts';
import { operationMutation } from '../../operations/schema/operation-mutation.ts';
import { includesOwner } from '../grants.ts';
import { narrowGrants } from '../oauth/token-limits.ts';
import { canAccessSession, revokeSessionMutation } from '../revoke-session.ts';
import { type Session, toSessionActor } from '../sessions.ts';
import { RoleEnum } from './enums.ts';
import {
  getReportedClusterGrant,
  grantsFieldOptions,
  isOwnerFieldOptions,
  roleDescription,
  toReportedRole,
} from './grant.ts';

const SessionRef = builder.objectRef<Session>('Session').implement({
  description: 'A browser that is signed in as a person or API key, or the token of an OAuth client.',
  fields: (t) => ({
    id: t.exposeID('id'),
    actor: t.field({
      type: ActorRef,
      nullable: true,
      description:
        'Who is signed in. For a token, it has the `client`. Null if that key or person no longer exists.',
      resolve: (session, _, { principals }) => {
        const principal = principals.find(session.holderId);
        return principal && toSessionActor(session, principal);
      },
    }),
    role: t.field({
      type: RoleEnum,
      nullable: true,
      description: `${roleDescription} Null if \`actor\` is null.`,
      resolve: ({ holderId }, _, { principals }) => {
        const principal = principals.find(holderId);
        return principal && toReportedRole(getReportedClusterGrant(principal));
      },
    }),
    isOwner: t.boolean({
      description: isOwnerFieldOptions.description,
      resolve: ({ holderId }, _, { principals }) => includesOwner(principals.find(holderId)?.grants ?? []),
    }),
    clusters: t.idList({
      nullable: true,
      description: 'Cluster ids that it is limited to. Null: all clusters.',
      resolve: ({ holderId }, _, { principals }) =>
        getReportedClusterGrant(principals.find(holderId) ?? { grants: [] }).clusters,
    }),
    grants: t.field({
      ...grantsFieldOptions,
      resolve: (session, _, { principals }) =>
        narrowGrants(principals.find(session.holderId)?.grants ?? [], session),
    }),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
    expiresAt: t.expose('expiresAt', { type: 'DateTime' }),
    sourceAddress: t.exposeString('sourceAddress', {
      nullable: true,
      description: 'IP address of the sign-in. Null if unknown.',
    }),
    isCurrent: t.boolean({
      description: 'True for the session that sends this request.',
      resolve: ({ id }, _, { session }) => id === session,
    }),
  }),
});

builder.queryField('sessions', (t) =>
  t.field({
    type: [SessionRef],
    description:
      'Open sessions, oldest first. You see your own; with key:admin also those of others for your clusters. Permission: none but a valid key.',
    resolve: (_, __, { sessions, principals, requester }) =>
      sessions.list().filter((session) => canAccessSession({ principals }, requester.actor, session)),
  }),
);

operationMutation(revokeSessionMutation, {
  description:
    'Ends a session and closes its connections at once. Sessions of others also require key:admin. If it was a person’s last session, their operations that still wait do not begin.',
  fields: (t) => ({ id: t.id({ required: true }) }),
});
