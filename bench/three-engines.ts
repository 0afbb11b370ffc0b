// Starts a swarm of three machines with agents, on real engines where they can run.
import { Agent } from 'node:http';
import Docker from 'dockerode';
import { findRealEngineBlocker } from '../lab/machines.ts';
import { type System, startSystem } from '../test/support/system.ts';
import type { MeasureContext } from './measure.ts';

export type ThreeEngines = {
  system: System;
  /** The ids of the three nodes. The first is the manager. */
  nodes: readonly string[];
  /**
   * A direct client of the manager's engine that bypasses Skep: dockerode on the Unix socket, with
   * keep-alive.
   */
  docker: Docker;
};

/**
 * @throws Error if real engines cannot run, because timings of simulated engines are meaningless. A `short`
 * run falls back to simulated engines and logs why.
 */
export const startThreeEngines = async (
  context: MeasureContext,
  env: NodeJS.ProcessEnv = {},
): Promise<ThreeEngines> => {
  const unavailableReason = findRealEngineBlocker();
  if (unavailableReason !== null && !context.short)
    throw new Error(`needs real engines: ${unavailableReason}`);
  if (unavailableReason !== null) context.log(`on simulated engines: ${unavailableReason}`);
  const system = await context.manage(
    () =>
      startSystem({
        processes: 'all',
        syncClocks: false,
        engines:
          unavailableReason === null
            ? { kind: 'real', version: '20.10' }
            : { kind: 'simulated', version: '20.10', speed: 50 },
        hosts: 3,
        env,
      }),
    (started) => started.stop(),
  );
  await system.formSwarm();
  const socketPath = system.members[0]?.host.socketPath ?? '';
  const agent = await context.manage(
    async () => new Agent({ keepAlive: true }),
    (httpAgent) => httpAgent.destroy(),
  );
  // dockerode passes `agent` through, but its types do not declare it.
  const options = { socketPath, agent };
  const docker = new Docker(options);
  const engineNodes = (await docker.listNodes()) as { ID: string; Spec: { Role: string } }[];
  const nodes = engineNodes.sort((a) => (a.Spec.Role === 'manager' ? -1 : 1)).map(({ ID }) => ID);
  return { system, nodes, docker };
};

export const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
