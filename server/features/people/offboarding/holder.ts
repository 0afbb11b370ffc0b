// Finds the user or key whose access ends.
import type { Accounts } from '../../../access/accounts.ts';
import type { ApiKeys } from '../../../access/api-keys.ts';
import { canAdminister } from '../../../access/delegation.ts';
import type { Principal, Principals } from '../../../access/principals.ts';
import { isOidcUser, type Users } from '../../../access/users.ts';
import type { Actor } from '../../../audit/actor.ts';
import { Failure } from '../../../platform/failure.ts';

export type Holder = Pick<Principal, 'kind' | 'id' | 'name' | 'grants'>;
export type HolderDeps = { accounts: Accounts; apiKeys: ApiKeys; users: Users; principals: Principals };

/** An account has its current grants, and a user those of the last sign-in. The user outlives the account. */
export const findHolderById = ({ accounts, apiKeys, users }: HolderDeps, id: string): Holder | null => {
  const account = accounts.find(id);
  return account?.id === id ? { ...account, kind: 'PERSON' } : (apiKeys.find(id) ?? users.find(id));
};

/**
 * @param reference the id of a key or user, or the name of a user. A deleted account counts only if no one has its name.
 * @returns null also if the holder is outside the actor's scope.
 * @throws Failure AMBIGUOUS_REFERENCE
 */
export const findHolder = (deps: HolderDeps, reference: string, actor: Actor): Holder | null => {
  const name = reference.trim().toLowerCase();
  const namesakes = deps.users.list().filter((user) => user.name.toLowerCase() === name);
  const listVisible = (ids: readonly string[]): Holder[] =>
    ids
      .flatMap((id) => findHolderById(deps, id) ?? [])
      .filter(({ grants }) => canAdminister(deps.principals, actor, grants));
  const currentUsers = [deps.accounts.find(name) ?? [], namesakes.filter(isOidcUser)].flat();
  const matches =
    [[reference], currentUsers.map(({ id }) => id), namesakes.map(({ id }) => id)]
      .map(listVisible)
      .find((holders) => holders.length > 0) ?? [];
  if (matches.length <= 1) return matches[0] ?? null;
  const describe = ({ id }: Holder): string => {
    const user = deps.users.find(id);
    return `${id} (${user && isOidcUser(user) ? `OpenID subject ${user.subject}` : 'account'})`;
  };
  throw new Failure(
    'AMBIGUOUS_REFERENCE',
    `${reference} matches ${matches.length} users: ${matches.map(describe).join(', ')}`,
    'use the id',
  );
};
