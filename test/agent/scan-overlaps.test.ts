// What the agent remembers between its scans for overlaps, and how much it asks of the engine.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Engine } from '../../agent/engine/engine.ts';
import type { Log } from '../../agent/log.ts';
import { scanOverlaps } from '../../agent/overlaps/scan.ts';
import { openOverlapStore } from '../../agent/overlaps/store.ts';

/** Times are in seconds. A container without a start is only created. */
type Container = { id: string; start?: number; end?: number; service?: string; mount?: object };

const createHost = () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-overlaps-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const host = {
    folder,
    bootId: 'first',
    bootTimeMs: 500_000,
    inspectCount: 0,
    exitTimesMs: new Map<string, number>(),
  };
  const format = (seconds?: number) =>
    seconds ? new Date(seconds * 1_000).toISOString() : '0001-01-01T00:00:00Z';
  /** Each scan opens the store again, as a restarted agent does. */
  const scan = async (...containers: Container[]): Promise<string[]> => {
    const engine = {
      containersOfService: async () =>
        containers.map(({ id, start, end, service = 'db', mount }) => ({
          Id: id,
          Names: [`/${service}.1.${id}`],
          State: end ? 'exited' : start ? 'running' : 'created',
          Labels: {
            'com.docker.swarm.task.id': id,
            'com.docker.swarm.task.name': `${service}.1.${id}`,
            'com.docker.swarm.service.id': service,
            'com.docker.swarm.service.name': service,
          },
          Mounts: [{ Type: 'volume', Name: 'data', RW: true, ...mount }],
        })),
      containerTimes: async (id: string) => {
        host.inspectCount += 1;
        const { start, end } = containers.find((container) => container.id === id) ?? {};
        return { State: { Running: !end, ExitCode: 0, StartedAt: format(start), FinishedAt: format(end) } };
      },
    } as unknown as Engine;
    const store = openOverlapStore({ folder, log: console as unknown as Log });
    const { signal } = new AbortController();
    const deps = { engine, store, signal, bootId: host.bootId, readBootTimeMs: () => host.bootTimeMs };
    await scanOverlaps(deps, null, host.exitTimesMs);
    return (store.get()?.overlaps ?? []).map(
      ({ containerIds, isOpen, endedAtMs }) => `${containerIds.join(' ')} ${isOpen ? 'open' : endedAtMs}`,
    );
  };
  return Object.assign(host, { scan });
};
const old = { id: 'a', start: 1 };

it.each([
  ['no state', () => {}],
  ['a damaged state', (folder: string) => writeFileSync(join(folder, 'overlaps.json'), '{"boot')],
])('with %s, reports only the containers that run, also later', async (_, prepare) => {
  const { folder, scan } = createHost();
  prepare(folder);
  const containers = [
    { ...old, end: 12 },
    { id: 'b', start: 10 },
    { id: 'c', start: 20 },
  ];
  expect(await scan(...containers)).toEqual(['b c open']);
  expect(await scan(...containers)).toEqual(['b c open']);
});

it('finds an overlap that began and ended while the agent was stopped, once', async () => {
  const { scan } = createHost();
  await scan(old);
  for (let count = 0; count < 2; count += 1)
    expect(await scan({ ...old, end: 12 }, { id: 'b', start: 10 })).toEqual(['a b 12000']);
});

it.each([
  ['the time of its die event', [['b', 30_000] as const], 'a b 30000'],
  ['no time without that event', [], 'a b null'],
])('ends the overlap of a removed container with %s', async (_, exits, expected) => {
  const host = createHost();
  await host.scan(old, { id: 'b', start: 10 });
  host.exitTimesMs = new Map(exits);
  expect(await host.scan(old)).toEqual([expected]);
});

it.each([
  ['is set back', { bootTimeMs: 440_000 }],
  ['is behind after a boot', { bootTimeMs: 900_000, bootId: 'second' }],
])('reports nothing if the clock %s', async (_, change) => {
  const host = createHost();
  await host.scan(old);
  Object.assign(host, change);
  for (let count = 0; count < 2; count += 1)
    expect(await host.scan({ ...old, end: 100 }, { id: 'b', start: 45 })).toEqual([]);
});

it('inspects no container during a stop-first update, for read-only mounts, or for other services', async () => {
  const host = createHost();
  const others = Array.from({ length: 200 }, (_, index) => [
    { id: `w${index}`, start: 1, service: `web${index}` },
    { id: `r${index}`, start: 1, service: 'reader', mount: { RW: false } },
    { id: `t${index}`, start: 1, service: 'cache', mount: { Type: 'tmpfs' } },
  ]).flat();
  await host.scan(...others, old, { id: 'b' });
  await host.scan(...others, { ...old, end: 10 }, { id: 'b' });
  expect(await host.scan(...others, { ...old, end: 10 }, { id: 'b', start: 11 })).toEqual([]);
  expect(host.inspectCount).toBe(0);
});

it('keeps the earliest overlaps of a service while the server is down', async () => {
  const { scan } = createHost();
  await scan();
  const chain = Array.from({ length: 30 }, (_, index) => ({
    id: `c${index}`,
    start: 10 * index + 1,
    end: 10 * index + 12,
  }));
  const overlaps = await scan(...chain);
  expect([overlaps.length, overlaps[0]]).toEqual([10, 'c0 c1 12000']);
});
