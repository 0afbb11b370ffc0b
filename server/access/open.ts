// Creates the access slice: keys, users, their sessions and sign-in tickets.

import type { Requester } from '../audit/actor.ts';
import type { AuditDeps } from '../audit/deps.ts';
import type { Seal } from '../platform/seal.ts';
import { createAccounts } from './accounts.ts';
import { createApiKeys, isSignInLinkKey } from './api-keys.ts';
import { includesOwner } from './grants.ts';
import { createIssuerStores } from './invitation-issuers.ts';
import { createInvitations } from './invitations.ts';
import type { OidcConfig } from './oidc-config.ts';
import { createCheckPassword } from './password-sign-in.ts';
import { createPasswords } from './passwords.ts';
import { createPrincipals } from './principals.ts';
import { createSecondFactors } from './second-factors.ts';
import { createSessions } from './sessions.ts';
import { createTickets } from './tickets.ts';
import { createUsers } from './users.ts';

export type Access = Awaited<ReturnType<typeof openAccess>>;

/** @param wasRestored the database was restored, which ends all earlier sessions. */
export const openAccess = async ({
  db,
  events,
  audit,
  wasRestored,
  totpSeal,
  clock,
  log,
  config: { sessionHours: hours, wrongKeysPerMinute: wrongPerMinute, dataDir, oidc, requireSecondFactor },
}: AuditDeps & {
  config: {
    sessionHours: number;
    wrongKeysPerMinute: number;
    dataDir: string;
    oidc: OidcConfig | null;
    requireSecondFactor: boolean;
  };
  wasRestored: boolean;
  totpSeal: Seal;
}) => {
  const onNewName = (): void => apiKeys.updateActorNames();
  const accounts = await createAccounts({ db, events, clock, onNewName });
  const passwords = createPasswords();
  const users = await createUsers({ db, events, clock, onNewName });
  const listUsers = () => [...accounts.list(), ...users.list()];
  const apiKeys = await createApiKeys({ db, events, clock, listUsers });
  const principalDeps: Parameters<typeof createPrincipals>[0] = {
    apiKeys,
    users,
    isAccount: (id) => accounts.find(id) !== null,
    isKeyNameUnique: (name) =>
      apiKeys.list().filter((key) => key.name === name && apiKeys.isValid(key.id)).length === 1,
    hasOwner: () =>
      [
        ...apiKeys.list().filter((key) => apiKeys.isValid(key.id) && !isSignInLinkKey(key)),
        ...accounts.list().filter(({ disabledAt, hasPassword }) => disabledAt === null && hasPassword),
        ...(oidc?.rules ?? []),
      ].some(({ grants }) => includesOwner(grants)),
    dataDir,
  };
  const principals = createPrincipals(principalDeps);
  const sessions = await createSessions({ db, events, audit, principals, hours, wasRestored, clock, log });
  const tickets = createTickets(clock);
  const invitations = await createInvitations({
    accounts,
    passwords,
    users,
    sessions,
    tickets,
    issuers: createPrincipals({ ...principalDeps, ...createIssuerStores({ apiKeys, accounts, users }) }),
    wasRestored,
    events,
    audit,
    clock,
    log,
  });
  return {
    apiKeys,
    accounts,
    passwords,
    invitations,
    secondFactors: createSecondFactors({ accounts, isRequired: requireSecondFactor, seal: totpSeal, clock }),
    checkPassword: createCheckPassword({ accounts, passwords, wrongPerMinute }),
    users,
    principals,
    /** Returns the clusters that a request may use, or null for all. See `Requester.scope`. */
    scopeOf: ({ actor, scope }: Requester) =>
      principals.getClusterScope(
        actor,
        scope?.permission ?? 'cluster:read',
        scope?.includesStackGrants ?? false,
      ),
    sessions,
    tickets,
  };
};
