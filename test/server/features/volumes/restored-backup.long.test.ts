// A server that was restored from a backup that is older than a move must not lead back to the older copy.
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { startDataSwarm } from '../../../support/data-swarm.ts';
import { postgresLacks } from '../../../support/database.ts';
import type { Member } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { readVolume, writeVolume } from '../../../support/volumes.ts';

it.skipIf(postgresLacks('a file to copy')).each([
  ['a move', 'DATA_LEFT_BEHIND'],
  ['a move back', 'STALE_DATA'],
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
  const replaceFolder = async (from: string, to: string): Promise<void> => {
    await server.stop();
    rmSync(join(dir, to), { recursive: true, force: true });
    cpSync(join(dir, from), join(dir, to), { recursive: true });
    await server.start();
    await until(async () => {
      const { volumes } = await swarm.system.graphql(
        `{ volumes(cluster: "${swarm.cluster}") { items { name } } }`,
      );
      const { hosts } = await swarm.system.graphql('{ hosts { edges { node { status } } } }');
      return volumes.items.length > 0 && hosts.edges.every(({ node }: any) => node.status === 'CONNECTED');
    }, 'the agents are back');
  };

  const isBack = kind === 'STALE_DATA';
  await swarm.createDatabase('db', isBack ? newer : older);
  if (isBack) await moveTo(older);
  await replaceFolder('data', 'backup');
  if (isBack) await swarm.succeed('removeStaleVolume', { volume });
  await moveTo(newer);
  if (title.includes('unpin')) await swarm.succeed('unpinService', { service: 'db' });
  writeVolume(newer.host, volume, { rows: 'the newer rows' });
  await replaceFolder('backup', 'data');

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
