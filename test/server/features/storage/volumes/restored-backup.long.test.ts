// A server that was restored from a backup that is older than a move must not lead back to the older copy.

import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { startDataSwarm } from '../../../../support/data-swarm.ts';
import { postgresLacks, queryDatabase } from '../../../../support/database.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { readVolume, writeVolume } from '../../../../support/volumes.ts';

it.skipIf(postgresLacks('a file to copy')).each([
  ['a move', 'DATA_LEFT_BEHIND'],
  ['a move back and an unpin', 'STALE_DATA'],
])('keeps the newer copy after %s', async (title, kind) => {
  const swarm = await startDataSwarm({ hosts: 3 });
  const { server, members, dir } = swarm.system;
  onTestFinished(() => swarm.system.stop());
  const [older, newer, volume] = [at(members, 1), at(members, 2), 'db_data'];
  const moveTo = async ({ host }: Member): Promise<void> => {
    const input = { service: 'db', to: host.hostname };
    await until(async () => (await swarm.dryRun('moveService', input)).failure === null, 'db can move');
    await swarm.succeed('moveService', input);
  };
  const [database, backup] = [join(dir, 'data', 'skep.db'), join(dir, 'backup.db')];

  const isBack = kind === 'STALE_DATA';
  await swarm.createDatabase('db', isBack ? newer : older);
  if (isBack) await moveTo(older);
  await queryDatabase(dir, 'VACUUM INTO ?', backup);
  if (isBack) await swarm.succeed('removeStaleVolume', { volume });
  await moveTo(newer);
  if (title.includes('unpin')) await swarm.succeed('unpinService', { service: 'db' });
  writeVolume(newer.host, volume, { rows: 'the newer rows' });
  await server.stop();
  for (const suffix of ['-wal', '-shm']) rmSync(`${database}${suffix}`, { force: true });
  copyFileSync(backup, database);
  await server.start();
  await waitForAgents(swarm.system.graphql);

  await until(async () => {
    expect(await swarm.listDataProblems()).toMatchObject([
      {
        kind,
        what: 'db may run on newer data than Skep knows of',
        nextStep: { command: 'skep service accept-move db' },
      },
    ]);
    return true;
  }, 'the problem offers to keep the newer copy');
  const removal = await swarm.perform('removeStaleVolume', { volume, node: newer.host.hostname });
  expect(removal.state).toBe('REFUSED');

  await swarm.succeed('acceptDataMove', { service: 'db' });
  await swarm.succeed('pinService', { service: 'db' });
  await until(async () => (await swarm.listDataProblems()).length === 0, 'the problem ends');
  await swarm.waitForTasks('db', newer);
  expect([readVolume(older.host, volume), readVolume(newer.host, volume)]).toEqual([
    { rows: 'rows of db' },
    { rows: 'the newer rows' },
  ]);
});
