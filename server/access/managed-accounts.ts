// The rules and steps that the actions for accounts, invitations and second factors share.
import * as z from 'zod';
import type { Clock } from '../../shared/clock.ts';
import type { Actor, Requester } from '../audit/actor.ts';
import { needsPermission } from '../operations/needs-permission.ts';
import { refuseToken } from '../operations/token-refusal.ts';
import { Failure } from '../platform/failure.ts';
import { remedies } from '../platform/remedies.ts';
import type { Account, Accounts } from './accounts.ts';
import { assertCanGrant, assertCanManage, canAdminister, getRecordedCluster } from './delegation.ts';
import type { CheckPassword } from './password-sign-in.ts';
import type { Passwords } from './passwords.ts';
import type { Principals } from './principals.ts';
import type { Session, Sessions } from './sessions.ts';
import type { Tickets } from './tickets.ts';
import type { Users } from './users.ts';

export type AccountDeps = {
  accounts: Accounts;
  passwords: Passwords;
  checkPassword: CheckPassword;
  principals: Principals;
  users: Users;
  sessions: Sessions;
  tickets: Tickets;
  clock: Clock;
};

type LookupDeps = Pick<AccountDeps, 'accounts' | 'principals'>;

export const accountNameSchema = z
  .string()
  .trim()
  .toLowerCase()
  .regex(
    /^[\p{L}\p{N}][\p{L}\p{N}._@+-]{0,99}$/u,
    'must have only letters, digits and . _ @ + -, at most 100',
  );

export const newPasswordSchema = z
  .string()
  .min(12, 'must have at least 12 characters')
  .max(200, 'must have at most 200 characters');

/**
 * Actions call this again in `validate`, under the account's lock, because it may have become an owner meanwhile.
 * @throws Failure FORBIDDEN for an owner's account, or NOT_FOUND, also if the account is outside the actor's scope.
 */
export const requireManagedAccount = (
  { accounts, principals }: LookupDeps,
  ref: string,
  actor: Actor,
): Account => {
  const found = accounts.find(ref);
  if (!found || !canAdminister(principals, actor, found.grants))
    throw new Failure('NOT_FOUND', `no account ${ref}`, remedies.listAccounts);
  assertCanManage(principals, actor, found.grants, 'change an owner’s account');
  return found;
};

/**
 * Whoever replaces the credentials of another account can sign in with it, and so needs at least its permissions.
 * @param subject describes the account, for the message.
 * @throws Failure FORBIDDEN, NOT_FOUND
 */
export const assertCanResetCredentials = (
  deps: LookupDeps,
  id: string,
  actor: Actor,
  subject: string,
): void => assertCanGrant(deps.principals, actor, requireManagedAccount(deps, id, actor).grants, subject);

/**
 * Returns the actor's own account, or with key:admin the one that `ref` names.
 * @param activity what requires key:admin, for the message.
 * @throws Failure FORBIDDEN, NOT_FOUND
 */
export const requireOwnOrManagedAccount = (
  deps: LookupDeps,
  ref: string | null | undefined,
  actor: Actor,
  activity: string,
): Account => {
  const own = actor.kind === 'PERSON' ? deps.accounts.find(actor.id) : null;
  if (own && (!ref || deps.accounts.find(ref)?.id === own.id)) return own;
  if (!deps.principals.authorize(actor, 'key:admin', 'anywhere'))
    throw needsPermission(deps, actor, 'anywhere', activity, 'key:admin');
  if (!ref) throw new Failure('NOT_FOUND', 'you have no account with a password here', 'name the account');
  return requireManagedAccount(deps, ref, actor);
};

/**
 * Authorizes a change of the requester's own password or second factor. A token is refused before the password is
 * checked, so that a frontend cannot use this to guess it either.
 * @throws Failure FORBIDDEN, RATE_LIMITED
 */
export const assertCurrentPassword = async (
  { checkPassword }: Pick<AccountDeps, 'checkPassword'>,
  { name }: Account,
  password: string | null | undefined,
  { actor, sourceAddress }: Pick<Requester, 'actor' | 'sourceAddress'>,
): Promise<void> => {
  if (actor.client !== undefined) throw refuseToken('change its person’s password or second factor');
  if (!(await checkPassword({ name, password: password ?? '' }, sourceAddress)))
    throw new Failure(
      'FORBIDDEN',
      'the current password is wrong',
      'use the password that you signed in with',
    );
};

export const toResolution = <Plan>(
  { principals }: Pick<AccountDeps, 'principals'>,
  actor: Actor,
  { id, name, grants }: Pick<Account, 'id' | 'name' | 'grants'>,
  plan: Plan,
) => ({
  clusterId: getRecordedCluster(principals, actor, grants),
  plan,
  targets: [{ kind: 'PERSON', id, name }],
  locks: [`account:${name}`],
});

/**
 * Signs the user out everywhere. This is idempotent.
 * @param exceptSessionId a session of this user that stays open.
 */
export const endAccess = async (
  { users, sessions, tickets }: Pick<AccountDeps, 'users' | 'sessions' | 'tickets'>,
  id: string,
  exceptSessionId: string | null = null,
): Promise<void> => {
  tickets.revokeAll(id);
  // The list is read again each time, because a session that is still open can obtain a token meanwhile.
  const findOpen = (): Session | undefined =>
    sessions.list().find((session) => session.holderId === id && session.id !== exceptSessionId);
  for (let session = findOpen(); session; session = findOpen()) await sessions.end(session.id);
  if (exceptSessionId === null) await users.end(id);
};
