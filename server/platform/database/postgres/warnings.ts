// What an operator should correct in a PostgreSQL that works.
import type { Session } from './connect.ts';

const maxClockMs = 5_000;

export const warnOfSettings = async (
  { ask, former, unranked }: Session,
  warn: (text: string) => void,
): Promise<void> => {
  const { rows } = await ask(
    `SELECT current_setting('synchronous_standby_names') AS "copies", extract(epoch FROM clock_timestamp()) * 1000 AS "now"`,
  );
  const [{ copies, now }] = rows;
  if (copies === '')
    warn('PostgreSQL has no synchronous copy: a failover can lose changes. Set synchronous_standby_names');
  const differenceMs = Math.abs(Number(now) - Date.now());
  if (differenceMs > maxClockMs)
    warn(
      `The clocks of this machine and of PostgreSQL differ by ${Math.round(differenceMs / 1_000)} seconds. Synchronize them, for example with chrony`,
    );
  for (const address of former)
    warn(
      `${address} takes writes too, though another PostgreSQL was promoted after it. Stop it or make it a copy`,
    );
  for (const address of unranked)
    warn(
      `${address} takes writes too, and PostgreSQL does not report which one was promoted last, so the first address is used. Name only one address that takes writes, or allow pg_current_wal_lsn()`,
    );
};
