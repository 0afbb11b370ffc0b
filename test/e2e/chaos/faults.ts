// The faults that chaos picks from. Each lasts a moment and then heals itself, so nothing is broken twice at
// once.

import { setTimeout as delay } from 'node:timers/promises';
import type { LabHost } from '../../../lab/host.ts';
import type { FaultRule } from '../../../lab/simulated/faults.ts';
import { lockSqlite } from '../../support/database.ts';
import type { FaultProxy, MessageFault } from '../../support/fault-proxy.ts';
import type { Member } from '../../support/system.ts';
import type { Arena } from './arena.ts';
import type { Clients } from './clients.ts';
import { agentKillpoints, killOnce, serverKillpoints } from './kills.ts';

export type Fault = {
  name: string;
  weight: number;
  /** Whether the fault takes half a minute. */
  isLong: boolean;
  play(arena: Arena, clients: Clients): Promise<void>;
};

const pickMember = ({ random, system }: Arena): Member => random.pick(system.members);
const randomMs = ({ random }: Arena, minMs: number, maxMs: number): number =>
  minMs + random.below(maxMs - minMs);

const createProxyFault =
  (inject: (proxy: FaultProxy, arena: Arena) => void, minMs = 300, maxMs = 4_000) =>
  async (arena: Arena): Promise<void> => {
    // The fault affects one agent, or all at once like a failing switch.
    const candidates = [...arena.proxies.values()];
    const affected = arena.random.below(4) === 0 ? candidates : [arena.random.pick(candidates)];
    for (const proxy of affected) inject(proxy, arena);
    await delay(randomMs(arena, minMs, maxMs));
    for (const proxy of affected) proxy.heal();
  };

const createMessageFault = (defineFault: MessageFault): Fault['play'] =>
  createProxyFault(
    (proxy, { random }) => proxy.disturb(defineFault, random.pick([0.05, 0.2, 0.5])),
    1_000,
    4_000,
  );

const createMachineFault =
  (inject: (host: LabHost) => Promise<void>, heal: (host: LabHost) => Promise<void>, maxMs = 5_000) =>
  async (arena: Arena): Promise<void> => {
    const { host } = pickMember(arena);
    await inject(host);
    await delay(randomMs(arena, 200, maxMs));
    await heal(host);
  };

const engineCallPatterns = [
  'POST /nodes/*/update',
  'POST /nodes/*/update',
  'POST /swarm/*',
  'DELETE /nodes/*',
  'GET /nodes',
  'GET /swarm',
  'GET /info',
  'GET /nodes/*',
];

/** Creates a fault that affects the next matching calls to simulated engines. */
const createEngineCallFault =
  (rule: (arena: Arena) => Omit<FaultRule, 'match'>) =>
  async (arena: Arena): Promise<void> => {
    for (const { host } of arena.system.members)
      arena.simulated(host)?.fault({
        match: arena.random.pick(engineCallPatterns),
        times: 1 + arena.random.below(3),
        ...rule(arena),
      });
    await delay(randomMs(arena, 1_000, 4_000));
    for (const { host } of arena.system.members) arena.simulated(host)?.clearFaults();
  };

const pickTiming = ({ random }: Arena): 'before' | 'after' => random.pick(['before', 'after']);

/** SIGSTOP leaves a process alive but unresponsive. */
const createFreezeFault =
  (getPid: (arena: Arena) => number): Fault['play'] =>
  async (arena) => {
    const pid = getPid(arena);
    process.kill(pid, 'SIGSTOP');
    await delay(randomMs(arena, 200, 4_000));
    process.kill(pid, 'SIGCONT');
  };

/** Restarts a process with a non-fatal failpoint armed, and after a while without it. */
const withFailpoint =
  (target: 'server' | 'agent', action: (arena: Arena) => string): Fault['play'] =>
  async (arena) => {
    const member = pickMember(arena);
    const subject = target === 'server' ? target : member;
    const env = target === 'server' ? arena.serverEnv : arena.agentEnv(member.host);
    const variable = target === 'server' ? 'SKEP_FAILPOINTS' : 'SKEP_AGENT_FAILPOINTS';
    env[variable] = action(arena);
    await arena.kill(subject, 'kill9');
    await arena.start(subject);
    await delay(randomMs(arena, 1_000, 5_000));
    delete env[variable];
    await arena.kill(subject, 'kill9');
    await arena.start(subject);
  };

/**
 * The failpoints that may throw without a crash: before a write is durable, or outside of it. Nothing throws
 * after a commit.
 */
const throwingFailpoints = [
  'audit.beforeIntent',
  'audit.intentWritten',
  'operation.beforeSave',
  'command.beforeResult',
  'command.resultWritten',
  'audit.beforeOutcome',
  'audit.outcomeWritten',
];

/** Simulates another program that holds the database lock. */
const lockDatabase: Fault['play'] = async (arena) => {
  const db = await lockSqlite(arena.system.dir);
  try {
    await delay(randomMs(arena, 100, 4_000));
  } finally {
    db.close();
  }
};

const stopServer: Fault['play'] = async (arena) => {
  const exited = arena.system.server.whenEnded();
  const startedAt = performance.now();
  await arena.kill('server', 'stop');
  const { code, signal } = await exited;
  const tookMs = Math.round(performance.now() - startedAt);
  if (code !== 0)
    arena.violations.push(`the server was asked to stop and ended with code ${code}, signal ${signal}`);
  if (tookMs > 10_000) arena.violations.push(`the server took ${tookMs} ms to stop`);
  await arena.start('server');
};

const defineFault = (name: string, weight: number, play: Fault['play']): Fault => ({
  name,
  weight,
  isLong: name.includes('until it is noticed'),
  play,
});

const processFaults: readonly Fault[] = [
  defineFault(
    'server kill -9',
    4,
    async (arena, clients) => void (await killOnce(arena, clients, 'server', null)),
  ),
  defineFault(
    'server kill -9 at a failpoint',
    4,
    async (arena, clients) =>
      void (await killOnce(arena, clients, 'server', arena.random.pick(serverKillpoints))),
  ),
  defineFault('server asked to stop', 2, stopServer),
  defineFault(
    'server frozen',
    2,
    createFreezeFault(({ system }) => system.server.pid()),
  ),
  defineFault(
    'server slow at a failpoint',
    2,
    withFailpoint(
      'server',
      ({ random }) => `${random.pick(serverKillpoints)}=sleep(${100 + random.below(900)})@0.3`,
    ),
  ),
  defineFault(
    'server failing at a failpoint',
    2,
    withFailpoint('server', ({ random }) => `${random.pick(throwingFailpoints)}=throw@0.2`),
  ),
  defineFault(
    'agent kill -9',
    4,
    async (arena, clients) => void (await killOnce(arena, clients, pickMember(arena), null)),
  ),
  defineFault(
    'agent kill -9 at a failpoint',
    4,
    async (arena, clients) =>
      void (await killOnce(arena, clients, pickMember(arena), arena.random.pick(agentKillpoints))),
  ),
  defineFault('agent asked to stop', 1, async (arena) => {
    const member = pickMember(arena);
    await arena.kill(member, 'stop');
    await arena.start(member);
  }),
  defineFault(
    'agent frozen',
    2,
    createFreezeFault((arena) => pickMember(arena).agent.pid()),
  ),
  defineFault(
    'agent slow at a failpoint',
    2,
    withFailpoint(
      'agent',
      ({ random }) => `${random.pick(agentKillpoints)}=sleep(${100 + random.below(900)})@0.5`,
    ),
  ),
  defineFault('server and all agents kill -9', 1, async (arena) => {
    const candidates = ['server' as const, ...arena.system.members];
    await Promise.all(candidates.map((target) => arena.kill(target, 'kill9')));
    await Promise.all(candidates.map((target) => arena.start(target)));
  }),
  defineFault('database locked by another program', 2, lockDatabase),
];

const connectionFaults: readonly Fault[] = [
  defineFault(
    'way cut',
    2,
    createProxyFault((proxy) => proxy.cut()),
  ),
  defineFault(
    'way reset',
    2,
    createProxyFault((proxy) => proxy.reset()),
  ),
  defineFault(
    'way half-open',
    2,
    createProxyFault((proxy) => proxy.freeze(true), 1_000, 8_000),
  ),
  defineFault(
    'way half-open until it is noticed',
    1,
    createProxyFault((proxy) => proxy.freeze(true), 22_000, 32_000),
  ),
  defineFault(
    'way closed',
    2,
    createProxyFault((proxy) => {
      proxy.refuse(true);
      proxy.reset();
    }),
  ),
  defineFault('way flapping', 1, async (arena) => {
    const proxy = arena.random.pick([...arena.proxies.values()]);
    for (let i = 0; i < 8; i += 1) {
      proxy.reset();
      await delay(randomMs(arena, 50, 400));
    }
  }),
  defineFault(
    'way late',
    2,
    createProxyFault((proxy, { random }) => proxy.delayBy(20 + random.below(500))),
  ),
  defineFault(
    'way slow',
    1,
    createProxyFault((proxy, { random }) => proxy.slowTo(2_000 + random.below(20_000))),
  ),
  defineFault('messages twice', 2, createMessageFault('duplicate')),
  defineFault('messages out of order', 2, createMessageFault('reorder')),
  defineFault('messages of before again', 2, createMessageFault('replay')),
  defineFault('messages broken', 1, createMessageFault('corrupt')),
];

const engineFaults: readonly Fault[] = [
  defineFault(
    'engine kill -9',
    3,
    createMachineFault(
      (host) => host.kill9(),
      (host) => host.start(),
    ),
  ),
  defineFault(
    'engine frozen',
    2,
    createMachineFault(
      (host) => host.pause(),
      (host) => host.resume(),
    ),
  ),
  defineFault(
    'engine cut off from the others',
    2,
    createMachineFault(
      (host) => host.cut(),
      (host) => host.heal(),
    ),
  ),
  defineFault(
    'machine off',
    1,
    createMachineFault(
      (host) => host.powerOff(),
      (host) => host.start(),
      8_000,
    ),
  ),
];

const simulatedFaults: readonly Fault[] = [
  defineFault(
    'engine calls late',
    2,
    createEngineCallFault((arena) => ({
      kind: 'delay',
      when: pickTiming(arena),
      delayMs: 200 + arena.random.below(3_000),
    })),
  ),
  defineFault(
    'engine calls that hang',
    1,
    createEngineCallFault((arena) => ({ kind: 'hang', when: pickTiming(arena) })),
  ),
  defineFault(
    'engine calls that die',
    3,
    createEngineCallFault((arena) => ({ kind: 'die', when: pickTiming(arena) })),
  ),
  defineFault(
    'engine answers that are no JSON',
    2,
    createEngineCallFault((arena) => ({ kind: 'bad-json', when: pickTiming(arena) })),
  ),
  defineFault(
    'engine answers 500',
    2,
    createEngineCallFault(() => ({ kind: 'status', status: 500 })),
  ),
  defineFault(
    'engine out of sequence',
    1,
    createEngineCallFault(() => ({
      kind: 'status',
      status: 500,
      message: 'rpc error: code = Unknown desc = update out of sequence',
    })),
  ),
  defineFault('events lost', 2, async (arena) => {
    for (const { host } of arena.system.members) arena.simulated(host)?.dropEvents(true);
    await delay(randomMs(arena, 1_000, 5_000));
    for (const { host } of arena.system.members) arena.simulated(host)?.dropEvents(false);
  }),
  defineFault('event storm', 1, async (arena) => {
    const engine = arena.simulated(pickMember(arena).host);
    for (let i = 0; i < 10; i += 1) {
      engine?.emitEventStorm(2_000);
      await delay(100);
    }
  }),
];

/** @param isSimulated real engines support fewer faults. */
export const listFaults = (isSimulated: boolean): readonly Fault[] => [
  ...processFaults,
  ...connectionFaults,
  ...engineFaults,
  ...(isSimulated ? simulatedFaults : []),
];
