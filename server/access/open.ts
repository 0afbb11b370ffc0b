// The parts of this slice, put together: keys, people, their sessions, and the tickets for one.

import type { Requester } from '../audit/actor.ts';
import type { Audited } from '../audit/audited.ts';
import { createAccounts } from './accounts.ts';
import { createApiKeys } from './api-keys.ts';
import { createHolders } from './holders.ts';
import { createCheckPassword } from './password-sign-in.ts';
import { createPasswords } from './passwords.ts';
import { createPersons } from './persons.ts';
import { createSessions } from './sessions.ts';
import { createTickets } from './tickets.ts';

export type Access = Awaited<ReturnType<typeof openAccess>>;

/** @param anew the database was restored: sessions of before have ended. */
export const openAccess = async ({
  db,
  events,
  audit,
  anew,
  clock,
  log,
  config: { sessionHours: hours, wrongKeysPerMinute: wrongPerMinute },
}: Audited & {
  config: { sessionHours: number; wrongKeysPerMinute: number };
  anew: boolean;
}) => {
  const apiKeys = await createApiKeys({ db, events, clock });
  const accounts = await createAccounts({ db, events, clock });
  const passwords = createPasswords();
  const persons = await createPersons({ db, events, clock });
  const holders = createHolders({ apiKeys, persons });
  const sessions = await createSessions({ db, events, audit, holders, hours, anew, clock, log });
  return {
    apiKeys,
    accounts,
    passwords,
    checkPassword: createCheckPassword({ accounts, passwords, wrongPerMinute }),
    persons,
    holders,
    /** Returns the clusters that a requester may see, or null for all. */
    scopeOf: ({ actor }: Requester) => holders.clustersOf(actor),
    sessions,
    tickets: createTickets(clock),
  };
};
