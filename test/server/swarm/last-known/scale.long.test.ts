// Saving and loading 20,000 tasks lets other callers in, and a burst of changes costs one small write.
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Log } from '../../../../server/platform/log.ts';
import { createSeal } from '../../../../server/platform/seal.ts';
import type { Clusters } from '../../../../server/swarm/clusters/registry.ts';
import { createLastKnown } from '../../../../server/swarm/last-known/last-known.ts';
import { createSwarmState } from '../../../../server/swarm/services/state.ts';
import { engineServiceSchema } from '../../../../server/swarm/services/swarm-service.ts';
import { parseTasks } from '../../../../server/swarm/tasks/tasks.ts';
import { createFastClock } from '../../../../shared/fast-clock.ts';
import { until } from '../../../support/until.ts';
import { createTemporaryDatabase } from '../../platform/temporary-database.ts';

const times = { CreatedAt: '2026-01-01T00:00:00Z', UpdatedAt: '2026-01-01T00:00:00Z' };
const toId = (index: number): string => String(index).padStart(25, 'x');

/** Returns the most CPU time between two turns of the event loop, which a busy machine does not change. */
const measureLongestTurnMs = async (work: () => Promise<unknown>): Promise<number> => {
  // `process.cpuUsage` would include the threads of the compiler and the garbage collector.
  const readMs = (): number => Number.parseInt(readFileSync('/proc/thread-self/schedstat', 'utf8'), 10) / 1e6;
  let [longestMs, lastMs] = [0, readMs()];
  const timer = setInterval(() => {
    [longestMs, lastMs] = [Math.max(longestMs, readMs() - lastMs), readMs()];
  }, 1);
  await work().finally(() => clearInterval(timer));
  return Math.max(longestMs, readMs() - lastMs);
};

it.each([
  [2_000, 10],
  [1, 20_000],
])('with %i services of %i tasks', async (serviceCount, taskCount) => {
  const { db } = await createTemporaryDatabase();
  // A client's first query starts its query compiler, which a running server has behind it.
  await db.read.lastKnownObject.count();
  const seal = createSeal(randomBytes(32));
  let [writtenRows, saves] = [0, 0];
  const encrypt: typeof seal.encrypt = (text, context) => {
    writtenRows += 1;
    if (context.endsWith('observedAt')) saves += 1;
    return seal.encrypt(text, context);
  };
  const clock = createFastClock({ speed: 20 });
  const clusters = { find: () => ({ readError: null }), onForgotten: () => undefined } as unknown as Clusters;
  const deps = {
    db,
    seal: { ...seal, encrypt },
    clusters,
    withValues: true,
    clock,
    log: console as unknown as Log,
  };
  const state = createSwarmState();
  const lastKnown = await createLastKnown({ ...deps, state });
  const setTasks = (service: number, version: number): void => {
    const found = parseTasks(
      Array.from({ length: taskCount }, (_, slot) => ({
        ...times,
        ID: toId(service * taskCount + slot),
        Version: { Index: slot === 0 ? version : 1 },
        ServiceID: toId(service),
        NodeID: toId(slot),
        Slot: slot,
        DesiredState: 'running',
        Status: { State: 'running', ContainerStatus: { ContainerID: 'c'.repeat(64) } },
      })),
    );
    state.keepTasks('c', {
      found,
      of: new Map([[toId(service), found.map(({ id }) => id)]]),
      at: clock.now(),
    });
  };
  for (let index = 0; index < serviceCount; index += 1) {
    const Spec = {
      Name: `s${index}`,
      Mode: { Replicated: {} },
      TaskTemplate: { ContainerSpec: { Env: ['A=b'] } },
    };
    const raw = { ...times, ID: toId(index), Version: { Index: 1 }, Spec };
    const service = engineServiceSchema.parse(raw);
    state.keepServices('c', { found: [service], gone: [], at: clock.now(), isWhole: true });
    lastKnown.noteService('c', service, raw);
    setTasks(index, 1);
  }
  state.hasAllTasks('c', clock.now());
  const isSaved = async () => (await db.read.lastKnownObject.count({ where: { key: 'observedAt' } })) > 0;
  const saveMs = await measureLongestTurnMs(() => until(isSaved, 'the state is saved'));

  [writtenRows, saves] = [0, 0];
  for (let version = 2; version < 12; version += 1) setTasks(0, version);
  await until(() => saves > 0, 'the changes are saved');
  await lastKnown.stop();
  expect(writtenRows).toBe(2);

  const restarted = await createLastKnown({ ...deps, state: createSwarmState() });
  const loadMs = await measureLongestTurnMs(() => restarted.getState('c'));
  const loaded = await restarted.getState('c');
  expect(loaded?.tasks('c')).toHaveLength(20_000);
  expect(loaded?.tasks('c', toId(0)).find(({ slot }) => slot === 0)?.version).toBe(11);
  expect(saveMs).toBeLessThan(100);
  expect(loadMs).toBeLessThan(250);
});
