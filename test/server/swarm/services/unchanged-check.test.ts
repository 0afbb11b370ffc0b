// Waiting services share one check, which never confirms a service that has changed.
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createUnchangedCheck } from '../../../../server/swarm/services/unchanged-check.ts';
import { createClock } from '../../../../shared/clock.ts';
import { at } from '../../../support/at.ts';
import { createCachedSwarm, toNode } from '../../../support/cached-swarm.ts';

const setUp = (readTasks: () => Promise<void> = async () => undefined) => {
  const specs = ['a', 'b'].map((Name) => ({
    Name,
    Mode: { Replicated: {} },
    TaskTemplate: { ContainerSpec: { Image: 'bb:1' } },
  }));
  const { state } = createCachedSwarm(
    [toNode('a')],
    specs.map((Spec) => ({ Spec })),
  );
  const reads: (readonly string[])[] = [];
  let timer = Promise.withResolvers<void>();
  const confirmUnchanged = createUnchangedCheck({
    state,
    changes: {
      services: async () => ({ found: [], gone: [], acknowledge: () => undefined }),
      tasks: (_, ids) => {
        reads.push(ids);
        return readTasks();
      },
    },
    clock: { ...createClock(), delay: () => timer.promise },
  });
  const snapshots = state.services('c').map((service) => ({ service, tasks: state.tasks('c', service.id) }));
  const stopping = new AbortController();
  return {
    state,
    reads,
    stopping,
    first: at(snapshots, 0),
    confirm: (index: number) => confirmUnchanged('c', at(snapshots, index), stopping.signal),
    endInterval: async (): Promise<void> => {
      await setImmediate();
      timer.resolve();
      timer = Promise.withResolvers();
      await setImmediate();
    },
  };
};

it('confirms all waiting services with one read, and reads nothing afterwards', async () => {
  const { confirm, endInterval, reads } = setUp();
  const results = Promise.all([confirm(0), confirm(1)]);
  await endInterval();
  expect(await results).toEqual([expect.any(Date), expect.any(Date)]);
  await endInterval();
  expect(reads).toEqual([['a', 'b']]);
});

type Setup = ReturnType<typeof setUp>;
const keepTasks = ({ state }: Setup, found: Setup['first']['tasks']) =>
  state.keepTasks('c', { found, of: new Map([['a', found.map(({ id }) => id)]]), at: new Date() });
const keepServices = ({ state }: Setup, found: Setup['first']['service'][], gone: string[] = []) =>
  state.keepServices('c', { found, gone, at: new Date(), isWhole: false });

it.each<[string, (setup: Setup) => unknown]>([
  ['a task changes', (setup) => keepTasks(setup, [{ ...at(setup.first.tasks, 0), version: 2 }])],
  ['a task is replaced', (setup) => keepTasks(setup, [{ ...at(setup.first.tasks, 0), id: 'next' }])],
  ['a task is removed', (setup) => keepTasks(setup, [])],
  ['the service changes', (setup) => keepServices(setup, [{ ...setup.first.service, version: 2 }])],
  ['the service is removed', (setup) => keepServices(setup, [], ['a'])],
])('ends the wait of only that service at once if %s', async (_, change) => {
  const setup = setUp();
  const [changed, other] = [setup.confirm(0), setup.confirm(1)];
  change(setup);
  expect(await changed).toBeNull();
  expect(await setup.confirm(0)).toBeNull();
  await setup.endInterval();
  expect(await other).toEqual(expect.any(Date));
});

it('confirms nothing if the read fails', async () => {
  const { confirm, endInterval } = setUp(() => Promise.reject(new Error('no manager')));
  const result = confirm(0);
  await endInterval();
  expect(await result).toBeNull();
});

it('does not confirm a service with a read that started before it waited', async () => {
  const read = Promise.withResolvers<void>();
  const { confirm, endInterval, reads } = setUp(() => read.promise);
  const early = confirm(0);
  await endInterval();
  const late = confirm(1);
  read.resolve();
  await early;
  await endInterval();
  await late;
  expect(reads).toEqual([['a'], ['b']]);
});

it('ends the wait when the server stops', async () => {
  const { confirm, stopping } = setUp();
  const result = confirm(0);
  stopping.abort();
  expect(await result).toBeNull();
});
