// What sslmode and sslrootcert in a PostgreSQL address mean, against a server whose certificate has another name.
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Postgres, startPostgres } from '../../../lab/postgres.ts';
import {
  connectToPrimary,
  createReaderPool,
  disconnect,
} from '../../../server/platform/database/postgres/connect.ts';

const nobody = 65_534;
let folder: string;
let postgres: Postgres;

const createCertificate = (name: string): void => {
  const options = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2'.split(' ');
  execFileSync(
    'openssl',
    [...options, '-subj', `/CN=${name}`, '-keyout', `${name}.key`, '-out', `${name}.pem`],
    {
      cwd: folder,
      stdio: 'ignore',
    },
  );
  // PostgreSQL runs as nobody under root, and must own its key.
  if (process.getuid?.() === 0) chownSync(join(folder, `${name}.key`), nobody, nobody);
};

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-'));
  chmodSync(folder, 0o755);
  createCertificate('instance');
  createCertificate('other');
  writeFileSync(
    join(folder, 'pg_hba.conf'),
    'hostssl all plain 127.0.0.1/32 reject\nhost all all 127.0.0.1/32 trust\n',
  );
  postgres = await startPostgres([
    'fsync = off',
    'ssl = on',
    `ssl_cert_file = '${folder}/instance.pem'`,
    `ssl_key_file = '${folder}/instance.key'`,
    `hba_file = '${folder}/pg_hba.conf'`,
  ]);
  await postgres.query('CREATE ROLE plain LOGIN SUPERUSER');
});
afterAll(async () => {
  await postgres?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const addressWith = (query: string, user = 'skep'): string =>
  `postgres://${user}@127.0.0.1:${postgres.port}/postgres${query.replace('FOLDER', folder)}`;

/** Connects as the server does, and checks that its readers are protected in the same way. */
const usesTls = async (url: string): Promise<boolean> => {
  const query = 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()';
  const session = await connectToPrimary(url);
  const readers = createReaderPool(session.address);
  try {
    const { rows } = await session.query(query);
    expect((await readers.query(query)).rows).toEqual(rows);
    return rows[0].ssl;
  } finally {
    disconnect(session.client);
    await readers.end();
  }
};

it.each([
  ['', true],
  ['?sslmode=disable', false],
  ['?sslmode=no-verify', true],
  ['?sslmode=verify-ca&sslrootcert=FOLDER/instance.pem', true],
  ['?uselibpqcompat=true&sslmode=verify-ca&sslrootcert=FOLDER/instance.pem', true],
  ['?uselibpqcompat=true&sslmode=require', true],
])('connects with "%s", using TLS: %s', async (query, isEncrypted) => {
  expect(await usesTls(addressWith(query))).toBe(isEncrypted);
});

it('falls back to plain text without sslmode when PostgreSQL rejects TLS for the user', async () => {
  expect(await usesTls(addressWith('', 'plain'))).toBe(false);
});

it.each([
  ['?sslmode=verify-full&sslrootcert=FOLDER/instance.pem', /does not match.*use sslmode=verify-ca/],
  ['?sslmode=verify-ca&sslrootcert=FOLDER/other.pem', /self.signed certificate/],
  ['?sslmode=verify-ca', /self.signed certificate.*; add sslrootcert=FILE/],
  ['?sslmode=require', /self.signed certificate.*; add sslrootcert=FILE/],
  ['?sslrootcert=system', /self.signed certificate/],
  ['?uselibpqcompat=true&sslmode=require&sslrootcert=system', /self.signed certificate/],
])('refuses the certificate with "%s", and shows the address as it was written', async (query, reason) => {
  const { message } = await usesTls(addressWith(query)).then(
    () => new Error('connected'),
    (error: Error) => error,
  );
  expect(message).toMatch(reason);
  expect(message).toContain(`${addressWith(query)}: `);
});
