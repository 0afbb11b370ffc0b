// The swarm of fixture.ts, with a server that can stop a move at each of its steps.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { readLog } from '../../../../../lab/processes.ts';
import { moveFailpointNames } from '../../../../../server/platform/failpoints.ts';
import { listNodes } from '../../../../support/docker.ts';
import { startOperation, waitForAgents } from '../../../../support/operations.ts';
import { until } from '../../../../support/until.ts';
import { archiveCalls, getSimulatedEngine } from '../../../../support/volumes.ts';
import { startMoveSwarm } from './fixture.ts';

export type PausableSwarm = Awaited<ReturnType<typeof startPausableSwarm>>;

/** A step besides the failpoints. */
export const inTransfer = 'the transfer';

export const startPausableSwarm = async (options: Parameters<typeof startMoveSwarm>[0]) => {
  const env: NodeJS.ProcessEnv = {};
  const swarm = await startMoveSwarm({ ...options, processes: 'server', env });
  const { server, dir, graphql } = swarm.system;
  const failpointFile = join(dir, 'failpoints');
  await server.stop();
  env.SKEP_FAILPOINTS = `file:${failpointFile}`;
  await server.start();
  await waitForAgents(graphql);

  const pauseAt = (failpoint: string): (() => Promise<unknown>) => {
    const countHits = (): number =>
      readLog(swarm.system.server.logPath).split(`"failpoint":"${failpoint}"`).length;
    const before = countHits();
    writeFileSync(failpointFile, `${failpoint}=pause`);
    return () => until(() => countHits() > before, `the move has reached ${failpoint}`, 120_000);
  };

  /** Starts a move, and returns when it has stopped at the step. */
  const runUntil = async (
    service: string,
    step: string,
    fields: object = {},
  ): Promise<{ id: string; resume(): void }> => {
    const { system, cluster, target } = swarm;
    const start = async (): Promise<string> => {
      const input = { cluster, service, to: target.host.hostname, ...fields };
      const { id, failure } = await startOperation(system.graphql, 'moveService', input);
      expect(failure).toBeNull();
      return id;
    };
    if (step === inTransfer) {
      const engine = getSimulatedEngine(target.host);
      engine.fault({ match: archiveCalls.import, kind: 'hold', when: 'during', times: 1 });
      const id = await start();
      await until(() => engine.faultsLeft() === 0, 'the copy has begun');
      return { id, resume: engine.clearFaults };
    }
    const isReverting = moveFailpointNames.reverting.some((name) => name === step);
    const waitForPause = pauseAt(isReverting ? 'move.volumeCopied' : step);
    const id = await start();
    await waitForPause();
    if (isReverting) {
      await startOperation(system.graphql, 'cancelOperation', { id, waitSeconds: 60 });
      await pauseAt(step)();
    }
    return { id, resume: () => rmSync(failpointFile, { force: true }) };
  };

  const waitForHealthySwarm = async (): Promise<void> => {
    await waitForAgents(swarm.system.graphql);
    const areReady = async (): Promise<boolean> => {
      const { hosts } = await swarm.system.graphql('{ hosts { edges { node { engine { id } } } } }');
      return (
        hosts.edges.every(({ node }: any) => node.engine !== null) &&
        (await listNodes(swarm.manager.host)).every(({ Status }) => Status.State === 'ready')
      );
    };
    await until(areReady, 'all nodes are Ready', 120_000);
  };

  return { ...swarm, runUntil, waitForHealthySwarm };
};
