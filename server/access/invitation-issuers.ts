// The principals as issuers of invitations. An invitation outlasts the session in which it was issued, so an issuer
// counts until its access is taken away, with the grants that it has now.
import type { Accounts } from './accounts.ts';
import { type ApiKeys, isSignInLinkKey } from './api-keys.ts';
import type { createPrincipals } from './principals.ts';
import type { User, Users } from './users.ts';

export const createIssuerStores = ({
  apiKeys,
  accounts,
  users,
}: {
  apiKeys: ApiKeys;
  accounts: Accounts;
  users: Users;
}): Pick<Parameters<typeof createPrincipals>[0], 'apiKeys' | 'users'> => {
  const findUser = (id: string): User | null => {
    const user = users.find(id);
    return user && { ...user, grants: accounts.find(id)?.grants ?? user.grants };
  };
  const isUserValid = (id: string): boolean => {
    const account = accounts.find(id);
    // Deleting an account ends its user, and so does revoking the last session of an OpenID user.
    return account ? account.disabledAt === null : users.find(id)?.endedAt === null;
  };
  const isKeyValid = (id: string): boolean => {
    const key = apiKeys.find(id);
    // The key of a sign-in link expires with its session.
    return apiKeys.isValid(id) || (key !== null && isSignInLinkKey(key) && key.revokedAt === null);
  };
  return {
    apiKeys: { ...apiKeys, isValid: isKeyValid },
    users: { ...users, find: findUser, isValid: isUserValid },
  };
};
