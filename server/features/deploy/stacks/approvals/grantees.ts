// Finds the key or user whom an approval names. It is stored by id, so a later one with the same name gains nothing.
import type { Accounts } from '../../../../access/accounts.ts';
import type { ApiKeys } from '../../../../access/api-keys.ts';
import { type Principals, toActor } from '../../../../access/principals.ts';
import type { Actor } from '../../../../audit/actor.ts';
import { Failure } from '../../../../platform/failure.ts';

export type GranteeDeps = { apiKeys: ApiKeys; accounts: Accounts; principals: Principals };

/**
 * A user of an OpenID provider is found only by id, because such users can choose their names.
 * @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE
 */
export const findGrantee = ({ apiKeys, accounts, principals }: GranteeDeps, ref: string): Actor => {
  const byId = principals.find(ref);
  if (byId) return toActor(byId);
  const account = accounts.find(ref);
  const matches: Actor[] = [
    ...apiKeys
      .list()
      .filter(({ id, name }) => name.toLowerCase() === ref.toLowerCase() && apiKeys.isValid(id))
      .map(toActor),
    ...(account ? [{ kind: 'PERSON' as const, id: account.id, name: account.name }] : []),
  ];
  const [found, other] = matches;
  if (!found)
    throw new Failure('NOT_FOUND', `no key or account ${ref}`, 'list them: skep key ls, skep account ls');
  if (other)
    throw new Failure(
      'AMBIGUOUS_REFERENCE',
      `${ref} fits several keys or accounts: ${matches.map(({ id }) => id).join(', ')}`,
      'use an id',
    );
  return found;
};
