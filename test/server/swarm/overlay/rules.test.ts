// The rules of the network watcher that need exact times, large swarms or engines that the simulation lacks.
import { describe, expect, it } from 'vitest';
import {
  createDataPathChecker,
  type DataPathLink,
} from '../../../../server/hosts/preflight/check-data-paths.ts';
import { blameNodes } from '../../../../server/swarm/overlay/blame.ts';
import { createProbeSchedule } from '../../../../server/swarm/overlay/probe-schedule.ts';
import { createTableChecks } from '../../../../server/swarm/overlay/table-checks.ts';

describe('blame', () => {
  /** Each broken path is two letters, and all other nodes reach each other. */
  const blame = (broken: string[], { upCount = 5, blamed = '' } = {}): string =>
    [
      ...blameNodes(
        broken.map(([from = '', to = '']) => ({ from, to })),
        {
          areConnected: (a, b) => !broken.includes(a + b) && !broken.includes(b + a),
          isBlamed: (id) => blamed.includes(id),
          isManager: () => false,
          upCount,
        },
      ),
    ].join('');

  it.each([
    ['one path', ['ax', 'xa'], ''],
    ['two peers that reach each other', ['ax', 'bx'], 'x'],
    ['a swarm in which nothing works', ['ab', 'ax', 'bx'], ''],
    ['two nodes that only reach each other', ['ax', 'bx', 'cx', 'ay', 'by', 'cy'], 'xy'],
  ])('%s', (_, broken, expected) => expect(blame(broken)).toBe(expected));

  it('ends with all paths but one, unless the other peers are down', () => {
    expect(blame(['ax'], { blamed: 'x', upCount: 3 })).toBe('');
    expect(blame(['ax'], { blamed: 'x', upCount: 2 })).toBe('x');
  });
});

describe('the schedule', () => {
  const takeRound = (schedule: ReturnType<typeof createProbeSchedule>, count: number, minute: number) =>
    schedule.take(
      Array.from({ length: count }, (_, index) => `h${index}`),
      10_000,
      minute * 60_000,
    );

  it('lets each of 1,000 nodes send once and receive once in a round', () => {
    const schedule = createProbeSchedule(1_800_000);
    const round = takeRound(schedule, 1_000, 0);
    expect(round).toHaveLength(1_000);
    for (const end of ['from', 'to'] as const)
      expect(new Set(round.map((probe) => probe[end])).size).toBe(1_000);
    expect(takeRound(schedule, 1_000, 0.9)).toEqual([]);
  });

  it('reaches every direction in turn, and sends full-size probes every 30 minutes', () => {
    const schedule = createProbeSchedule(1_800_000);
    const rounds = Array.from({ length: 31 }, (_, minute) => takeRound(schedule, 5, minute));
    expect(
      new Set(
        rounds
          .slice(0, 4)
          .flat()
          .map(({ from, to }) => from + to),
      ).size,
    ).toBe(5 * 4);
    expect(rounds.flatMap(([probe], minute) => (probe?.isSmall ? [] : minute))).toEqual([0, 30]);
  });
});

describe('a routine probe', () => {
  const toEnd = (id: string) => ({
    host: { id, report: { allow: ['CountDatagrams', 'SendDatagrams'] } },
    address: '10.0.0.1',
    mtu: 1_500,
  });
  const link = {
    from: toEnd('a'),
    to: toEnd('b'),
    port: 4_789,
    requiredMtu: 1_500,
    isSmall: true,
    allowsShortcut: true,
  } as unknown as DataPathLink;
  const { signal } = new AbortController();
  /** @param countReceived returns how much a burst raises the receiver's counter. */
  const createChecker = (countReceived: (count: number) => number) => {
    const bursts: { count: number; isRoutine: boolean }[] = [];
    let [count, atMs] = [0, 0];
    const read = async (_: string, body: any) => {
      if (body.kind === 'CountDatagrams') return { count, atMs: ++atMs };
      bursts.push(body);
      count += countReceived(body.count);
      return { error: null };
    };
    return { bursts, ...createDataPathChecker({ commands: { read } } as never) };
  };

  it('needs one burst on a quiet host', async () => {
    const { probe, bursts } = createChecker((count) => count);
    expect(await probe([link], signal)).toMatchObject([{ result: { state: 'OPEN' } }]);
    expect(bursts).toMatchObject([{ isRoutine: true }]);
  });

  it('does not take other traffic for its datagrams', async () => {
    const { probe } = createChecker(() => 70);
    expect(await probe([link], signal)).toMatchObject([{ result: { state: 'BLOCKED' } }]);
  });

  it('yields to a user’s check, and has no result then', async () => {
    const { probe, measure } = createChecker((count) => count);
    const [routine, checked] = await Promise.all([
      probe([link], signal),
      measure([link], { signal, cancel: signal }),
    ]);
    expect(routine).toEqual([]);
    expect(checked).toMatchObject([{ result: { state: 'OPEN' } }]);
  });
});

describe('the tables of an engine', () => {
  const createTables = (version: string) => {
    const engine = { taskIds: [] as string[], readCount: 0 };
    const tasks = ['a', 'b'].map((nodeId) => ({
      id: `task-${nodeId}`,
      serviceId: 'web',
      nodeId,
      state: 'RUNNING',
      desiredState: 'RUNNING',
      spec: {},
    }));
    const service = { id: 'web', networks: ['back'], ports: [] };
    const state = {
      networks: () => [{ id: 'net', name: 'back', driver: 'overlay' }],
      readAt: () => ({ tasks: new Date(0) }),
      services: () => [service],
      service: () => service,
      tasks: () => tasks,
    };
    const read = async () => {
      engine.readCount += 1;
      return { taskIds: [engine.taskIds] };
    };
    const cluster: any = {
      id: 'c',
      nodes: new Map(['a', 'b'].map((id) => [id, { id, status: { state: 'READY' } }])),
    };
    const viewer: any = {
      node: { id: 'a' },
      host: { report: { allow: ['ReadOverlayState'], engine: { version } } },
    };
    const tables = createTableChecks({ state, commands: { read } } as never);
    tables.request(viewer, 0);
    const observe = async (second: number) => {
      await tables.runDue(cluster, [viewer], second * 1_000);
      return tables.listGaps();
    };
    return { engine, observe };
  };

  it('are read until they agree, and a task that stays missing is a lasting gap', async () => {
    const { engine, observe } = createTables('29.10.0');
    expect(await observe(0)).toMatchObject([{ from: 'a', to: 'b', isLasting: false }]);
    expect(await observe(120)).toMatchObject([{ serviceIds: ['web'], isLasting: true }]);
    engine.taskIds.push('task-b');
    expect(await observe(180)).toEqual([]);
    await observe(1_000);
    expect(engine.readCount).toBe(3);
  });

  it.each(['26.1.5', '29.2.0'])('are never read unasked on %s', async (version) => {
    const { engine, observe } = createTables(version);
    expect(await observe(0)).toEqual([]);
    expect(engine.readCount).toBe(0);
  });
});
