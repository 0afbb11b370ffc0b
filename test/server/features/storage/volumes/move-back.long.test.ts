// Moving a service back to the node that it came from, which needs the removal of its stale copy there.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { copyLabel } from '../../../../../protocol/volume-transfer.ts';
import { uuidv7 } from '../../../../../server/platform/ids.ts';
import { at } from '../../../../support/at.ts';
import { type DataSwarm, startDataSwarm } from '../../../../support/data-swarm.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { readVolume, writeVolume } from '../../../../support/volumes.ts';

let swarm: DataSwarm;
beforeAll(async () => {
  swarm = await startDataSwarm({ hosts: 3 });
});
afterAll(() => swarm?.system.stop());

const moveTo = async ({ host }: Member): Promise<void> => {
  const input = { service: 'db', to: host.hostname };
  await until(async () => (await swarm.dryRun('moveService', input)).failure?.code !== 'BUSY', 'db is idle');
  await swarm.succeed('moveService', input);
};

it('removes each stale copy in turn, but not one that a move unknown to Skep has replaced', async () => {
  const [first, second] = [at(swarm.system.members, 1), at(swarm.system.members, 2)];
  const volume = 'db_data';
  await swarm.createDatabase('db', first);
  for (const [from, to] of [
    [first, second],
    [second, first],
  ] as const) {
    await moveTo(to);
    await swarm.succeed('removeStaleVolume', { volume });
    expect(readVolume(from.host, volume)).toBeNull();
    expect(readVolume(to.host, volume)).toEqual({ rows: 'rows of db' });
  }

  await moveTo(second);
  // The volume was pruned, and the database has created a new one.
  writeVolume(second.host, volume, { rows: 'no rows, but a schema' }, { labels: {} });
  expect((await swarm.perform('removeStaleVolume', { volume })).failure).toMatchObject({
    code: 'LOCAL_DATA',
    message: expect.stringContaining('is not the volume that the move created'),
  });
  // A server that was restored from a backup of this moment finds such a volume after a move back.
  writeVolume(first.host, volume, { rows: 'newer rows' }, { labels: { [copyLabel]: uuidv7() } });
  expect((await swarm.perform('removeStaleVolume', { volume })).failure).toMatchObject({
    code: 'LOCAL_DATA',
    message: expect.stringContaining('may be the current copy'),
  });
  expect(readVolume(first.host, volume)).toEqual({ rows: 'newer rows' });
});
