// What a scan concludes about deleted volumes, and what the inventory guesses about renamed stacks and new images.
import { expect, it } from 'vitest';
import { updateImageVolumes } from '../../../../../../server/swarm/services/data/inventory/image-volumes.ts';
import { mergeScan } from '../../../../../../server/swarm/services/data/inventory/merge-scan.ts';
import type { DataRecord } from '../../../../../../server/swarm/services/data/inventory/record.ts';
import { findPredecessor } from '../../../../../../server/swarm/services/data/inventory/renamed-stacks.ts';
import { movedTo, recordOn } from './situation.ts';

const [earlier, later] = ['2026-01-01T10:00:00Z', '2026-01-02T10:00:00Z'];
const identity = { createdAt: earlier, container: 'db.1.old' };
const toVolume = (createdAt: string | undefined, ...names: string[]) => ({
  name: 'data',
  createdAt,
  containers: names.map((name) => ({ name, serviceId: name.includes('.') ? 'id' : null, isRunning: true })),
});
type Volume = ReturnType<typeof toVolume>;

const state = { service: () => null, readAt: () => ({ services: 0 }), hasService: () => true } as never;

/** Returns the records after the scan. @param isLate the records are newer than the response of the host. */
const scan = (
  all: DataRecord[],
  volume: Volume | null,
  { engineVersion = '26.1.5', isLate = false } = {},
) => {
  const ids = new Set(isLate ? [] : all.map(({ id }) => id));
  const { saved = [], removed = [] } = mergeScan(
    state,
    { records: all.filter(({ vanished }) => !vanished), vanished: all.filter(({ vanished }) => vanished) },
    {
      node: { id: 'a', hostname: 'a', engineVersion },
      volumes: volume ? [volume] : [],
      earlierIds: ids,
      expectedIds: ids,
      tasks: [],
      now: new Date(later),
    } as never,
  );
  const byId = new Map([...all, ...saved].map((record) => [record.id, record]));
  for (const { id } of removed) byId.delete(id);
  return [...byId.values()];
};
const describeLosses = (records: DataRecord[]): string =>
  records.flatMap(({ vanished }) => (vanished ? (vanished.hasStarted ? 'started' : 'vanished') : [])).join();

it.each<[string, Partial<DataRecord>, Volume | null, string]>([
  ['a missing home', {}, null, 'vanished'],
  ['the missing volume of a global service', { role: 'OTHER', isGlobal: true }, null, 'vanished'],
  ['a volume that was empty', { isEmpty: true }, null, ''],
  ['a disposable volume', { role: 'OTHER', isGlobal: true, isExempt: true }, null, ''],
  ['network storage', { isShared: true }, null, ''],
  ['a volume that the host never had', { isShared: null }, null, ''],
  ['data that was left behind', movedTo('b'), null, ''],
  ['the volume of a replica that was scaled away', { slot: null }, null, ''],
  ['a stale copy', { role: 'STALE' }, null, ''],
  ['the same volume with a new task', {}, toVolume(earlier, 'db.1.new'), ''],
  ['the same volume in another time zone', {}, toVolume('2026-01-01T12:00:00+02:00'), ''],
  ['a newer volume', {}, toVolume(later), 'vanished'],
  ['a newer volume that a restore fills', {}, toVolume(later, 'restore'), 'vanished'],
  ['a newer volume with a task', {}, toVolume(later, 'db.1.new'), 'started'],
  ['a copied data folder, with its old container', {}, toVolume(later, 'db.1.new', 'db.1.old'), ''],
  ['the volume of an older agent', {}, toVolume(undefined, 'db.1.new'), ''],
])('a scan judges %s', (_, fields, volume, expected) => {
  expect(describeLosses(scan([recordOn('a', { identity, ...fields })], volume))).toBe(expected);
});

it('ignores the creation times of an engine that changes them with the content', () => {
  const options = { engineVersion: '20.10.24' };
  const records = scan([recordOn('a')], toVolume(earlier), options);
  expect(describeLosses(scan(records, toVolume(later, 'db.1.new'), options))).toBe('');
});

it('concludes nothing from a response that is older than the records', () => {
  const home = recordOn('a', { identity });
  expect(describeLosses(scan([home], null, { isLate: true }))).toBe('');
  expect(describeLosses(scan(scan([home], null), toVolume(earlier, 'db.1.old'), { isLate: true }))).toBe(
    'vanished',
  );
});

it('follows a vanished volume through later scans', () => {
  const missing = scan([recordOn('a', { identity })], null);
  expect(describeLosses(scan(missing, null))).toBe('vanished');
  expect(describeLosses(scan(missing, toVolume(earlier)))).toBe('');
  const started = scan(missing, toVolume(later, 'db.1.new'));
  expect(describeLosses(scan(started, toVolume(later)))).toBe('started');
  expect(describeLosses(scan([...started.filter(({ vanished }) => vanished), recordOn('a')], null))).toBe(
    'vanished',
  );
});

it.each<[string, Partial<DataRecord>, boolean]>([
  ['the same service and volume', {}, true],
  ['an old name with an underscore', { serviceName: 'my_shop_db', mount: 'my_shop_data' }, true],
  ['another service', { serviceName: 'old_cache' }, false],
  ['another volume', { mount: 'old_files' }, false],
  ['an empty volume', { isEmpty: true }, false],
  ['the same stack', { serviceName: 'new_db', mount: 'new_data' }, false],
])('a rename is judged by %s', (_, fields, isFound) => {
  const old = recordOn('a', { serviceName: 'old_db', mount: 'old_data', ...fields });
  expect(findPredecessor({ stack: 'new', serviceName: 'new_db', mount: 'new_data' }, [old])).toBe(
    isFound ? old : undefined,
  );
});

it.each<[string, string, Partial<DataRecord>, number, string]>([
  ['adds a volume with data', 'pg:18', { path: '/var/lib/postgresql', isEmpty: false }, 48, 'pg:17'],
  ['adds a volume that is still empty', 'pg:18', { path: '/var/lib/postgresql', isEmpty: true }, 0, 'pg:17'],
  ['adds a volume that stays empty', 'pg:18', { path: '/var/lib/postgresql', isEmpty: true }, 2, 'pg:18'],
  ['adds a volume for logs', 'pg:18', { path: '/var/log/postgresql', isEmpty: false }, 0, 'pg:18'],
  ['adds a disposable volume', 'pg:18', { path: '/scratch', isExempt: true }, 0, 'pg:18'],
  ['has the same volume', 'pg:18', { path: '/backups', isEmpty: false }, 0, 'pg:18'],
])('the way back from an image that %s', (_, image, fields, ageHours, expected) => {
  const task = { image, ageMs: ageHours * 3_600_000, volumes: [recordOn('a', fields)] };
  expect(updateImageVolumes({ image: 'pg:17', paths: ['/backups'] }, task).image).toBe(expected);
});
