// Signing in with a name and a password: who it is, how often it may be tried, and the session.
import { LRUCache } from 'lru-cache';
import type { Clock } from '../../shared/clock.ts';
import { anonymous, type Denials } from '../audit/denials.ts';
import { Failure } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import type { Account, Accounts } from './accounts.ts';
import { createAttempts, sourceKey } from './attempts.ts';
import { actorOf } from './holders.ts';
import type { Passwords } from './passwords.ts';
import type { Person, Persons } from './persons.ts';
import { haveSameRights } from './rights.ts';
import type { Session, Sessions } from './sessions.ts';

type Given = { name: string; password: string };

/** @returns null: the name or the password is wrong. @throws Failure RATE_LIMITED */
export type CheckPassword = (given: Given, sourceAddress: string | null) => Promise<Account | null>;

/** @throws Failure UNAUTHENTICATED, FORBIDDEN, RATE_LIMITED, AUDIT_UNAVAILABLE */
export type EnterByPassword = (
  given: Given,
  sourceAddress: string | null,
) => Promise<{ session: Session; secret: string }>;

/** Where people signed in from, so many at a time. */
const maxKnown = 10_000;

/**
 * Wrong passwords are counted by address, and by name. Somebody who guesses at a name from many addresses must not lock
 * the right person out: the addresses where that person has signed in before are counted apart.
 * @param wrongPerMinute for each address and each name.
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
  const ofAddress = createAttempts({ most: wrongPerMinute });
  const ofName = createAttempts({ most: wrongPerMinute, what: 'too many wrong passwords for this name' });
  const known = new LRUCache<string, true>({ max: maxKnown });
  return async ({ name, password }, sourceAddress) => {
    const account = accounts.find(name);
    const typed = account?.name ?? name.trim().toLowerCase();
    const here = `${typed} from ${sourceKey(sourceAddress)}`;
    const counted = known.has(here) ? here : typed;
    await ofAddress.check(sourceAddress);
    await ofName.check(counted);
    if (await passwords.matches(password, account && accounts.passwordHash(account.id))) {
      known.set(here, true);
      return account;
    }
    await ofAddress.failed(sourceAddress);
    await ofName.failed(counted);
    return null;
  };
};

export const createPasswordSignIn = ({
  accounts,
  checkPassword,
  persons,
  sessions,
  denials,
  hours,
  clock,
}: {
  accounts: Accounts;
  checkPassword: CheckPassword;
  persons: Persons;
  sessions: Sessions;
  denials: Denials;
  /** How long a session lasts. */
  hours: number;
  clock: Clock;
}): EnterByPassword => {
  const check = async (given: Given, sourceAddress: string | null): Promise<Account> => {
    const known = accounts.find(given.name);
    try {
      const account = await checkPassword(given, sourceAddress);
      if (!account)
        throw new Failure(
          'UNAUTHENTICATED',
          'the name or the password is wrong',
          'try again, or ask an admin',
        );
      if (account.disabledAt) throw new Failure('FORBIDDEN', 'this account is disabled', 'ask an admin');
      return account;
    } catch (error) {
      // A name that nobody has may be a password that was typed into the wrong field.
      const actor = known
        ? { ...anonymous, id: known.id, name: `wrong password for ${known.name}` }
        : anonymous;
      if (error instanceof Failure) denials.note({ action: 'signIn', actor, failure: error, sourceAddress });
      throw error;
    }
  };
  return async (given, sourceAddress) => {
    const { id, name, role, permissions, clusters, passwordSetAt } = await check(given, sourceAddress);
    const expiresAt = new Date(clock.now().getTime() + hours * 3_600_000);
    const rights = { role, permissions, clusters };
    const person: Person = {
      ...rights,
      kind: 'PERSON',
      id,
      name,
      issuer: 'skep',
      subject: name,
      expiresAt,
      endedAt: null,
    };
    const requester = { actor: actorOf(person), requestId: uuidv7(), sourceAddress };
    return sessions.signIn(person, requester, 'PASSWORD', {
      input: rights,
      write: (tx) => {
        const now = accounts.find(id);
        // Changed since it was checked: then its sessions were ended, and this must not be one that stays.
        const isSame =
          now?.passwordSetAt.getTime() === passwordSetAt.getTime() && haveSameRights(now, rights);
        if (!isSame || now.disabledAt) throw new Error(`the account ${name} was changed during the sign-in`);
        return persons.write(tx, person);
      },
    });
  };
};
