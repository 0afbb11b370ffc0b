// The action that ends a session: the actor's own, or with key:admin another's within the actor's scope.
import * as z from 'zod';
import type { Actor } from '../audit/actor.ts';
import { defineAction } from '../operations/action.ts';
import { defineMutation } from '../operations/mutation.ts';
import { Failure } from '../platform/failure.ts';
import { referenceSchema } from '../platform/reference-schema.ts';
import { assertCanManage, canAdminister, getOwnCluster } from './delegation.ts';
import type { AccountDeps } from './managed-accounts.ts';
import type { Session } from './sessions.ts';

type Deps = Pick<AccountDeps, 'sessions' | 'principals' | 'users' | 'tickets'>;

/** Whether the actor may see the session. */
export const canAccessSession = (
  { principals }: Pick<Deps, 'principals'>,
  actor: Actor,
  { holderId }: Session,
): boolean => {
  if (holderId === actor.id) return true;
  const principal = principals.find(holderId);
  return principal !== null && canAdminister(principals, actor, principal.grants);
};

export const revokeSessionMutation = defineMutation(
  'revokeSession',
  'session:create',
  z.object({ id: referenceSchema }),
);

export const revokeSessionAction = ({ sessions, principals, users, tickets }: Deps) =>
  defineAction({
    ...revokeSessionMutation,
    traits: { stackAccess: 'self' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'SESSION', name: id }],
    resolve: async ({ id }, { actor }) => {
      const session = sessions.find(id);
      if (!session || !canAccessSession({ principals }, actor, session))
        throw new Failure('NOT_FOUND', `no session ${id}`, 'list sessions');
      const { holderId } = session;
      assertCanManage(principals, actor, principals.find(holderId)?.grants ?? [], 'end an owner’s session');
      return {
        clusterId: getOwnCluster(principals, actor),
        plan: { id, holderId },
        // Use the principal's name, because the session id means nothing to a reader of the audit log.
        targets: [{ kind: 'SESSION', id, name: principals.find(holderId)?.name ?? id }],
        locks: [`session:${id}`],
      };
    },
    execute: (run, { id, holderId }) =>
      run.forEachTarget(async () => {
        await sessions.end(id);
        // A sign-in link that was created through the session must not restore access.
        tickets.revokeAll(holderId);
        // Without any session left, the user's running operations must not continue in their name either.
        if (!sessions.list().some((other) => other.holderId === holderId)) await users.end(holderId);
      }),
  });
