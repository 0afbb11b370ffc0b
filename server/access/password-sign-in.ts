// Password sign-in: checks the credentials, limits attempts and creates the session.
import { LRUCache } from 'lru-cache';
import type { Clock } from '../../shared/clock.ts';
import { sh } from '../../shared/shell-quote.ts';
import { anonymousActor, type Denials } from '../audit/denials.ts';
import { Failure } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import type { Account, Accounts } from './accounts.ts';
import { haveSameGrants, includesOwner, toSignInRecord } from './grants.ts';
import type { Passwords } from './passwords.ts';
import { toActor } from './principals.ts';
import { createFailedAttemptLimiter, toSourceKey } from './rate-limits.ts';
import type { SecondFactors } from './second-factors.ts';
import type { Session, Sessions } from './sessions.ts';
import { accountIssuer, type User, type Users } from './users.ts';

type Credentials = { name: string; password: string };

/**
 * @param confirm makes the remaining checks of a sign-in once the password is right, and throws if one fails.
 * @returns null if the name or the password is wrong.
 * @throws Failure RATE_LIMITED
 */
export type CheckPassword = (
  credentials: Credentials,
  sourceAddress: string | null,
  confirm?: (account: Account) => Promise<void>,
) => Promise<Account | null>;

type SignInCredentials = Credentials & { code?: string | undefined };

/** @throws Failure UNAUTHENTICATED, CODE_REQUIRED, CODE_INVALID, FORBIDDEN, RATE_LIMITED, AUDIT_UNAVAILABLE */
export type SignInWithPassword = (
  credentials: SignInCredentials,
  sourceAddress: string | null,
) => Promise<{ session: Session; secret: string }>;

/** How many pairs of user and source address with a successful sign-in are remembered. */
const maxKnownSources = 10_000;

/**
 * Wrong passwords are counted by address and by name. An attacker who guesses from many addresses must not
 * lock out the real user, so the addresses from which that user has signed in before are counted separately.
 * @param wrongPerMinute the limit for each address and each name.
 */
export const createCheckPassword = ({
  accounts,
  passwords,
  wrongPerMinute,
}: {
  accounts: Accounts;
  passwords: Passwords;
  wrongPerMinute: number;
}): CheckPassword => {
  const addressLimiter = createFailedAttemptLimiter({ max: wrongPerMinute });
  const nameLimiter = createFailedAttemptLimiter({
    max: wrongPerMinute,
    message: 'too many wrong passwords for this name',
  });
  const knownSources = new LRUCache<string, true>({ max: maxKnownSources });
  return async ({ name, password }, sourceAddress, confirm) => {
    const account = accounts.find(name);
    const normalizedName = account?.name ?? name.trim().toLowerCase();
    const nameAndSource = `${normalizedName} from ${toSourceKey(sourceAddress)}`;
    const limiterKey = knownSources.has(nameAndSource) ? nameAndSource : normalizedName;
    await addressLimiter.check(sourceAddress);
    await nameLimiter.check(limiterKey);
    if ((await passwords.matches(password, account && accounts.passwordHash(account.id))) && account) {
      await confirm?.(account);
      // With a second factor, the password alone must not give an address a limit of its own.
      if (confirm || account.totpAddedAt === null) knownSources.set(nameAndSource, true);
      return account;
    }
    await addressLimiter.recordFailure(sourceAddress);
    await nameLimiter.recordFailure(limiterKey);
    return null;
  };
};

export const createPasswordSignIn = ({
  accounts,
  checkPassword,
  secondFactors,
  users,
  sessions,
  denials,
  hours,
  clock,
}: {
  accounts: Accounts;
  checkPassword: CheckPassword;
  secondFactors: SecondFactors;
  users: Users;
  sessions: Sessions;
  denials: Denials;
  /** How long a session lasts. */
  hours: number;
  clock: Clock;
}): SignInWithPassword => {
  const check = async (credentials: SignInCredentials, sourceAddress: string | null): Promise<Account> => {
    const existing = accounts.find(credentials.name);
    let isPasswordRight = false;
    const confirm = async (account: Account): Promise<void> => {
      if (account.disabledAt)
        throw new Failure(
          'FORBIDDEN',
          'this account is disabled',
          `${includesOwner(account.grants) ? 'another owner' : 'an admin'} can enable it: ${sh`skep account update ${account.name} --enable`}`,
        );
      isPasswordRight = true;
      await secondFactors.verify(account, credentials.code);
    };
    try {
      const account = await checkPassword(credentials, sourceAddress, confirm);
      if (!account)
        throw new Failure(
          'UNAUTHENTICATED',
          'the name or the password is wrong',
          'try again, or have it reset: by an admin, or on the server with skep-server reset-password',
        );
      return account;
    } catch (error) {
      // An unknown name is not recorded, because it may be a password that was typed into the wrong field.
      // An attempt that has to wait was not checked, so it is not called wrong.
      const isUnchecked = isPasswordRight && error instanceof Failure && error.code === 'RATE_LIMITED';
      const attempt = isUnchecked ? 'unchecked code' : `wrong ${isPasswordRight ? 'code' : 'password'}`;
      const actor = existing
        ? { ...anonymousActor, id: existing.id, name: `${attempt} for ${existing.name}` }
        : anonymousActor;
      // Every sign-in with a second factor starts with CODE_REQUIRED, so that is no denial.
      if (error instanceof Failure && error.code !== 'CODE_REQUIRED')
        denials.note({ action: 'signIn', actor, failure: error, sourceAddress });
      throw error;
    }
  };
  return async (credentials, sourceAddress) => {
    const { id, name, grants, passwordSetAt, totpAddedAt } = await check(credentials, sourceAddress);
    const expiresAt = new Date(clock.now().getTime() + hours * 3_600_000);
    const user: User = {
      grants,
      kind: 'PERSON',
      id,
      name,
      issuer: accountIssuer,
      subject: name,
      expiresAt,
      endedAt: null,
    };
    const requester = { actor: toActor(user), requestId: uuidv7(), sourceAddress };
    return sessions.signIn(user, requester, 'PASSWORD', {
      input: toSignInRecord(grants),
      write: (tx) => {
        const current = accounts.find(id);
        // If the account changed after the check, its sessions were ended, and this one must not survive
        // that.
        const isUnchanged =
          current?.passwordSetAt.getTime() === passwordSetAt.getTime() &&
          current.totpAddedAt?.getTime() === totpAddedAt?.getTime() &&
          haveSameGrants(current.grants, grants);
        if (!isUnchanged || current.disabledAt)
          throw new Error(`the account ${name} was changed during the sign-in`);
        return users.write(tx, user);
      },
    });
  };
};
