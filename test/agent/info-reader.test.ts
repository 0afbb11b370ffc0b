// A worker's routine polls reuse the engine's info while a ping shows the same swarm state.
import { describe, expect, it, onTestFinished } from 'vitest';
import { createEngine } from '../../agent/engine/engine.ts';
import { createInfoReader } from '../../agent/observe/info-reader.ts';
import { createClock } from '../../shared/clock.ts';
import { at } from '../support/at.ts';
import { callDocker } from '../support/docker.ts';
import { recordEngineCalls } from '../support/engine-calls.ts';
import { joinWithoutAgents } from '../support/join-without-agents.ts';
import { startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const startWorker = async (version: '20.10' | '28.5') => {
  const system = await startSystem({ engines: { kind: 'simulated', version, speed: 10 }, hosts: 1 });
  onTestFinished(() => system.stop());
  await system.formSwarm();
  await joinWithoutAgents(system, 1);
  const worker = at(system.machines.world?.engines() ?? [], 1);
  const time = { ms: 0 };
  const readInfo = createInfoReader({
    engine: createEngine({ socketPath: worker.socketPath }),
    clock: { ...createClock(), monotonicMs: () => time.ms },
  });
  await until(async () => (await readInfo(false)).Swarm.LocalNodeState === 'active', 'the worker is active');
  const listPaths = async (isRoutine: boolean): Promise<string[]> =>
    (await recordEngineCalls(worker, () => readInfo(isRoutine))).map(({ path }) => path);
  return { worker, time, readInfo, listPaths };
};

describe('the info of a worker', () => {
  it('is read every five seconds, on request, and at once after a leave', async () => {
    const { worker, time, readInfo, listPaths } = await startWorker('28.5');
    expect([await listPaths(true), await listPaths(false)]).toEqual([['/_ping'], ['/info']]);
    time.ms += 5_000;
    expect([await listPaths(true), await listPaths(true)]).toEqual([['/info'], ['/_ping']]);
    await callDocker(worker, 'POST', '/swarm/leave');
    expect((await readInfo(true)).Swarm.LocalNodeState).toBe('inactive');
  });

  it('is read at each poll of an engine whose ping has no swarm state', async () => {
    const { listPaths } = await startWorker('20.10');
    expect([await listPaths(true), await listPaths(true)]).toEqual([['/_ping', '/info'], ['/info']]);
  });
});
