// Invitations: secrets that work once, with which a user chooses the password of an account. Each account has at most
// one, and only its SHA-256 is stored.
import { hash, randomBytes } from 'node:crypto';
import type { Actor } from '../audit/actor.ts';
import type { AuditDeps } from '../audit/deps.ts';
import { auditUnavailable, Failure, ignoreFailure } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import { type Account, noInvitation } from './accounts.ts';
import { getRecordedCluster } from './delegation.ts';
import { type AccountDeps, assertCanResetCredentials, endAccess } from './managed-accounts.ts';
import { assertStrongPassword } from './password-strength.ts';
import type { Principals } from './principals.ts';

type Invitation = { account: Account; issuer: Actor; expiresAt: Date };

export type Invitations = Awaited<ReturnType<typeof createInvitations>>;

const lifetimeMs = 72 * 3_600_000;

const digest = (text: string): string => hash('sha256', text);

export const formatInvitationLink = (consoleUrl: string, invitation: string): string =>
  `${consoleUrl}/#invitation=${invitation}`;

const invalidInvitation = (message: string): Failure =>
  new Failure('INVITATION_INVALID', message, 'ask an admin for a new link');

/**
 * @param issuers the principals of invitation-issuers.ts.
 * @param wasRestored voids all invitations, because some may have been used after the backup was taken.
 */
export const createInvitations = async ({
  issuers,
  wasRestored,
  ...deps
}: Omit<AuditDeps, 'db'> &
  Omit<AccountDeps, 'checkPassword' | 'principals'> & { issuers: Principals; wasRestored: boolean }) => {
  const { accounts, passwords, events, audit, clock, log } = deps;
  if (wasRestored)
    for (const { id, invitationExpiresAt } of accounts.list())
      if (invitationExpiresAt) await accounts.update(id, noInvitation);

  /** @throws Failure INVITATION_INVALID */
  const requireOpen = (account: Account | null | undefined): Invitation => {
    const issuerJson = account && accounts.findRow(account.id)?.invitationIssuerJson;
    const expiresAt = account?.invitationExpiresAt;
    if (!account || !issuerJson || !expiresAt || expiresAt <= clock.now())
      throw invalidInvitation('the link is unknown, used, replaced or expired');
    const issuer: Actor = JSON.parse(issuerJson);
    try {
      assertCanResetCredentials({ accounts, principals: issuers }, account.id, issuer, 'the account');
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      throw invalidInvitation(
        `${issuer.name} created this link, and may no longer set the password of ${account.name}`,
      );
    }
    return { account, issuer, expiresAt };
  };

  /** @throws Failure INVITATION_INVALID */
  const requireValid = (secret: string): Invitation => {
    const hashed = digest(secret);
    return requireOpen(accounts.list().find(({ id }) => accounts.findRow(id)?.invitationHash === hashed));
  };

  return {
    /** Replaces the account's invitation. The returned secret is shown only once. */
    issue: async (accountId: string, issuer: Actor): Promise<{ invitation: string; expiresAt: Date }> => {
      const invitation = `skep_invitation_${randomBytes(32).toString('base64url')}`;
      const expiresAt = new Date(clock.now().getTime() + lifetimeMs);
      await accounts.update(accountId, {
        invitationHash: digest(invitation),
        invitationIssuerJson: JSON.stringify(issuer),
        invitationExpiresAt: expiresAt,
      });
      return { invitation, expiresAt };
    },
    requireValid,
    /** Returns null unless the account has an invitation that would work now. */
    findExpiry: (accountId: string): Date | null => {
      try {
        return requireOpen(accounts.find(accountId)).expiresAt;
      } catch (error) {
        return ignoreFailure(error);
      }
    },
    /**
     * Sets the password and ends the account's sessions. It signs no one in, so that a second factor still applies.
     * @throws Failure INVITATION_INVALID, BAD_USER_INPUT, RATE_LIMITED, AUDIT_UNAVAILABLE
     */
    accept: async (secret: string, password: string, sourceAddress: string | null): Promise<void> => {
      const { id, name } = requireValid(secret).account;
      assertStrongPassword(password, name);
      const passwordHash = await passwords.hash(password);
      await events
        .transact(
          async (tx, emit) => {
            // The invitation may have been used or voided while the password was hashed.
            const { account, issuer } = requireValid(secret);
            const now = clock.now();
            // `endAccess` repeats this, but the server may stop before then.
            await tx.session.updateMany({ where: { holderId: id, endedAt: null }, data: { endedAt: now } });
            await audit.append(tx, emit, {
              phase: 'OBSERVED',
              action: 'acceptInvitation',
              actor: { kind: 'PERSON', id, name },
              requestId: uuidv7(),
              sourceAddress,
              clusterId: getRecordedCluster(issuers, issuer, account.grants),
              targets: [{ kind: 'PERSON', id, name }],
              input: { issuedBy: issuer },
            });
            return accounts.write(tx, id, { passwordHash, passwordSetAt: now, ...noInvitation });
          },
          (updateCache) => updateCache(),
        )
        .catch((error: unknown) => {
          if (error instanceof Failure && error.code === 'INVITATION_INVALID') throw error;
          log.error({ err: error }, 'the use of an invitation could not be recorded');
          throw auditUnavailable('the new password, so it was not set');
        });
      await endAccess(deps, id);
    },
  };
};
