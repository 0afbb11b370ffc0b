// Warns about problems that an operator should correct in an otherwise working PostgreSQL.
import type { Session } from './connect.ts';

const maxClockSkewMs = 5_000;

export const warnAboutSettings = async (
  { query, formerPrimaries, unrankedPrimaries }: Session,
  warn: (text: string) => void,
): Promise<void> => {
  const { rows } = await query(
    `SELECT current_setting('synchronous_standby_names') AS "copies", extract(epoch FROM clock_timestamp()) * 1000 AS "now"`,
  );
  const [{ copies, now }] = rows;
  if (copies === '')
    warn('PostgreSQL has no synchronous copy: a failover can lose changes. Set synchronous_standby_names');
  const differenceMs = Math.abs(Number(now) - Date.now());
  if (differenceMs > maxClockSkewMs)
    warn(
      `The clocks of this machine and of PostgreSQL differ by ${Math.round(differenceMs / 1_000)} seconds. Synchronize them, for example with chrony`,
    );
  for (const address of formerPrimaries)
    warn(
      `${address} takes writes too, though another PostgreSQL was promoted after it. Stop it or make it a copy`,
    );
  for (const address of unrankedPrimaries)
    warn(
      `${address} takes writes too, and PostgreSQL does not report which one was promoted last, so the first address is used. Name only one address that takes writes, or allow pg_current_wal_lsn()`,
    );
};
