// After kill -9 during writes, nothing acknowledged is lost, no write is partial, and the lock is free again.

import { copyFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { createDatabase } from '../../../server/platform/database/database.ts';
import { openSqlite } from '../../../server/platform/database/open-sqlite.ts';
import { postgresLacks } from '../../support/database.ts';
import { createRandom } from '../../support/random.ts';
import { bundleProgram, startChild } from './child-process.ts';
import { createTemporaryDatabase, createTemporaryDatabaseFile } from './temporary-database.ts';

const KILLS = 10;
const random = createRandom();
const writer = await bundleProgram('write-until-killed.ts');

const keysOf = (file: string): string[] => {
  const db = openSqlite(file);
  expect(db.pragma('integrity_check')).toBe('ok');
  const keys = db.prepare<string>('SELECT key FROM Setting ORDER BY key').pluck().all();
  db.close();
  return keys;
};

it(`keeps every acknowledged write through ${KILLS} kills`, async () => {
  const files = await Promise.all([createTemporaryDatabaseFile(), createTemporaryDatabaseFile()]);
  // One chain of kills per file, the next process starting on what the last one left.
  const chain = async (file: string) => {
    const acknowledged: string[] = [];
    for (let kill = 0; kill < KILLS / files.length; kill++) {
      const child = startChild(writer, [file, `run${kill}`]);
      const enough = random.below(30);
      await child.until((lines) => lines[0] === 'open' && lines.length > enough);
      await child.kill();
      acknowledged.push(...child.lines.slice(1));
    }
    return acknowledged;
  };
  const chains = await Promise.all(files.map(chain));

  for (const [i, file] of files.entries()) {
    const keys = keysOf(file);
    expect(keys).toEqual(expect.arrayContaining(chains[i] ?? []));
    expect(keys.filter((key) => key.endsWith('/never'))).toEqual([]);
    const halves = keys.filter(
      (key) => !keys.includes(key.endsWith('/twin') ? key.slice(0, -5) : `${key}/twin`),
    );
    expect(halves).toEqual([]);
  }
});

it.skipIf(postgresLacks('a file that another program can lock'))(
  'refuses a second process on the same file, and lets it in once the first was killed',
  async () => {
    const { db, file } = await createTemporaryDatabase();
    const second = startChild(writer, [file, 'second']);
    await second.waitForExit();
    expect(second.lines).toEqual(['DATABASE_IN_USE']);
    await db.close();

    const third = startChild(writer, [file, 'third']);
    await third.until((lines) => lines.length > 3);
    await expect(createDatabase({ file })).rejects.toMatchObject({
      code: 'DATABASE_IN_USE',
      message: expect.stringContaining(file),
    });
    await third.kill();
    const again = await createDatabase({ file });
    expect(await again.read.setting.count()).toBeGreaterThan(0);
    await again.close();
  },
);

it.skipIf(postgresLacks('a file that another program can lock'))(
  'refuses a second open in the same process, and the first keeps its lock afterwards',
  async () => {
    const { file, db } = await createTemporaryDatabase();
    await expect(createDatabase({ file })).rejects.toMatchObject({ code: 'DATABASE_IN_USE' });
    await expect(createDatabase({ file })).rejects.toMatchObject({ code: 'DATABASE_IN_USE' });
    await db.write((tx) => tx.setting.create({ data: { key: 'a', value: '' } }));
    copyFileSync(file, `${file}.copy`);
    const copy = await createDatabase({ file: `${file}.copy` });
    await copy.close();
  },
);
