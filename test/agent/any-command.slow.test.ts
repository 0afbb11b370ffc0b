// Sends every command with random arguments: the agent always responds, and no exception escapes.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { $ZodType, $ZodTypes } from 'zod/v4/core';
import { type Commands, createCommands } from '../../agent/commands/commands.ts';
import type { Completion } from '../../agent/commands/completion.ts';
import { createExecute } from '../../agent/commands/executors.ts';
import { type Journal, openJournal } from '../../agent/commands/journal.ts';
import { createEngine, type Engine } from '../../agent/engine/engine.ts';
import { createEngineTrace } from '../../agent/engine/engine-trace.ts';
import { createLog } from '../../agent/log.ts';
import { reservePort } from '../../lab/processes.ts';
import { createWorld } from '../../lab/simulated/world.ts';
import { commandNames, commands as known } from '../../protocol/commands.ts';
import { createClock } from '../../shared/clock.ts';
import { until } from './until.ts';

const world = createWorld({ version: '28.5', speed: 1_000 });
const folder = mkdtempSync(join(tmpdir(), 'skep-any-'));
const ownPort = await reservePort();
const completions = new Map<string, Completion>();
const thrown: unknown[] = [];
const keep = (error: unknown) => thrown.push(error);
let nodeId = '';
let engine: Engine;
let journal: Journal;
let commands: Commands;

beforeAll(async () => {
  process.on('uncaughtException', keep).on('unhandledRejection', keep);
  const socketPath = join(folder, 'engine.sock');
  await world.addEngine({ hostname: 'one', address: '10.0.0.1', socketPath });
  const trace = createEngineTrace();
  engine = createEngine({ socketPath, called: trace.recordCall });
  journal = openJournal({ folder, now: Date.now });
  commands = createCommands({
    journal,
    execute: createExecute({ engine }),
    allow: new Set(commandNames),
    traced: trace.trace,
    log: createLog({ level: 'silent' }),
    onEffect: () => {},
    clock: createClock(),
  });
  commands.attached({
    // As the link sends it.
    ask: async (name: string, input: any): Promise<any> => {
      if (name === 'complete') completions.set(input.command, JSON.parse(JSON.stringify(input)));
    },
  });
});
afterAll(async () => {
  process.off('uncaughtException', keep).off('unhandledRejection', keep);
  await commands.stop();
  journal.close();
  await world.close();
  rmSync(folder, { recursive: true });
});

/** Nothing leaves this machine: loopback, its broadcast address, and what the system reads as loopback. */
const probed = fc.constantFrom(
  '127.88.0.1',
  '127.88.0.2',
  '::1',
  '0.0.0.0',
  '127.255.255.255',
  '127.1',
  '',
  '::1%none',
);
const text = fc.oneof(
  fc.constantFrom('10.0.0.1', '0.0.0.0:2377', '10.0.0.2:2377', 'eth0', '10.0.0.0/8', 'fe80::1', 'one', 'web'),
  fc.constantFrom('', '..', '/', '%', '__proto__', '\0', '\ud800', '🐝'.repeat(100)),
  fc.string(),
  fc.constant(null).map(() => nodeId),
);
const byName: Record<string, fc.Arbitrary<unknown>> = {
  address: probed,
  // One that is ours: a random one may be somebody else's.
  port: fc.constantFrom(ownPort, -1, 0, 65_536, 2 ** 31),
  timeoutMs: fc.integer({ min: -10, max: 100 }),
  // The contract has no negative grace period, with which Docker would wait forever.
  graceSeconds: fc.nat(),
  seconds: fc.double({ min: -1, max: 0.1, noNaN: true }),
};

const some = <T>(parts: Record<string, fc.Arbitrary<T>>) => fc.record(parts, { requiredKeys: [] });
const lists = (...names: string[]) =>
  Object.fromEntries(
    names.map((name) => [
      name,
      fc.array(
        some<unknown>({ Target: text, Source: text, SecretName: text, ConfigID: text, File: fc.object() }),
        {
          maxLength: 3,
        },
      ),
    ]),
  );
/** Something like Docker's ServiceSpec. */
const spec = fc.oneof(
  fc.object({ maxDepth: 3 }),
  some<unknown>({
    Name: text,
    Labels: fc.dictionary(text, text),
    Mode: fc.constantFrom({ Global: {} }, { Replicated: { Replicas: 1 } }, {}),
    TaskTemplate: some<unknown>({
      ContainerSpec: some<unknown>({
        Image: text,
        ...lists('Mounts', 'Secrets', 'Configs'),
        Env: fc.constant(null),
      }),
      ...lists('Networks'),
    }),
    UpdateConfig: fc.constantFrom({}, { Delay: 1 }, null),
  }),
);

/** Whatever fits a shape of the contract. */
const fitting = (shape: $ZodType, name = ''): fc.Arbitrary<unknown> => {
  const { def } = (shape as $ZodTypes)._zod;
  switch (def.type) {
    case 'object':
      return fc.record(
        Object.fromEntries(
          Object.entries(def.shape).map(([key, part]) => [key, byName[key] ?? fitting(part, key)]),
        ),
      );
    case 'array':
      return fc.array(fitting(def.element), { maxLength: 4 });
    case 'default':
      return fitting(def.innerType, name);
    case 'unknown':
      return text;
    case 'record':
      return (def.valueType as $ZodTypes)._zod.def.type === 'unknown'
        ? spec
        : fc.dictionary(text, fitting(def.valueType), { maxKeys: 3 });
    case 'optional':
      return fc.option(fitting(def.innerType, name), { nil: undefined });
    case 'nullable':
      return fc.option(fitting(def.innerType, name));
    case 'enum':
      return fc.constantFrom(...Object.values(def.entries));
    case 'literal':
      return fc.constantFrom(...def.values);
    case 'boolean':
      return fc.boolean();
    case 'number':
      return fc.oneof(fc.integer(), fc.constantFrom(0, 1, -1, 2_377));
    case 'string':
      return name === 'source' ? probed : text;
    default:
      throw new Error(`no values for ${def.type} ${name}`);
  }
};

/** A command of before may have made the engine leave. */
const beManager = async (): Promise<void> => {
  const { Swarm } = await engine.info();
  if (Swarm.LocalNodeState !== 'active') {
    if (Swarm.LocalNodeState !== 'inactive') await engine.leaveSwarm(true);
    await engine.initSwarm({ ListenAddr: '0.0.0.0:2377', AdvertiseAddr: '10.0.0.1' });
  }
  nodeId = (await engine.info()).Swarm.NodeID ?? '';
};

test('responds and stays up, whatever a command contains', async () => {
  let sent = 0;
  // One of each type, all at once.
  const all = fc.tuple(
    ...commandNames.map((kind) => fitting(known[kind].args).map((args) => ({ ...Object(args), kind }))),
  );
  await fc.assert(
    fc.asyncProperty(all, async (bodies) => {
      await beManager();
      const ids = bodies.map((body) => {
        const id = `c${++sent}`;
        commands.receive({ id, expiresInMs: 60_000, trace: false, body });
        return id;
      });
      await until(() => ids.every((id) => completions.has(id)), 'an answer to each');
      expect(thrown).toEqual([]);
    }),
    { seed: 17, numRuns: 10, endOnFailure: true },
  );
  const failures = [...completions.values()].flatMap((completion) =>
    completion.outcome === 'DONE' ? [] : [completion],
  );
  expect(failures.filter(({ failure }) => failure.message.includes('does not understand'))).toEqual([]);
  // The engine is well: only a join that goes on by itself is not known.
  expect(
    failures.filter(({ outcome, failure }) => outcome === 'UNKNOWN' && failure.code !== 'JOIN_PENDING'),
  ).toEqual([]);
  expect(failures.filter(({ failure }) => failure.code === 'JOURNAL_FAILED')).toEqual([]);
  expect(failures.length).toBeLessThan(sent * 0.75);
});
