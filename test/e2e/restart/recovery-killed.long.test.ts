// The server, then the agent, is killed during recoverCluster. Its outcome is accurate, and the command is
// sent once.
import { describe, expect, it } from 'vitest';
import type { EngineKind } from '../../../lab/machines.ts';
import { readCluster, waitForClusterState } from '../../server/swarm/membership/recovery-steps.ts';
import { findCommandsStartedTwice, listJournaledCommands, readJournal } from '../../support/agent-journal.ts';
import { at } from '../../support/at.ts';
import { findAuditFaults, readExternalChanges } from '../../support/audit-log.ts';
import { engines as asked, enginesLabel } from '../../support/engines.ts';
import { startOperation, waitForOperation } from '../../support/operations.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

/** Slow enough for the server to be killed before a command is done. */
const engines: EngineKind = asked.kind === 'real' ? asked : { ...asked, speed: 4 };

/** Two managers, one of them dead for good. */
const startWithoutQuorum = async (): Promise<{ system: System; cluster: string }> => {
  const system = await startSystem({ processes: 'all', engines, hosts: 2 });
  const cluster = await system.formSwarm({ managers: 2 });
  await at(system.members, 1).host.kill9();
  await waitForClusterState(system.graphql, cluster, 'QUORUM_LOST');
  return { system, cluster };
};

const recover = (system: System, cluster: string) =>
  startOperation(system.graphql, 'recoverCluster', {
    cluster,
    host: at(system.members, 0).hostId,
    confirm: 'test',
    override: ['MAJORITY_RECOVERABLE'],
    reason: 'the other is gone',
  });

const expectRecoveredOnce = async (system: System, cluster: string): Promise<void> => {
  const observed = await readCluster(system.graphql, cluster);
  expect(observed.quorum).toMatchObject({ managers: 1, reachable: 1 });
  expect(listJournaledCommands(system.members).filter(({ kind }) => kind === 'RecoverSwarm')).toHaveLength(1);
  expect(findCommandsStartedTwice(system.members)).toEqual([]);
  expect(await readExternalChanges(system.graphql)).toEqual([]);
  expect(await findAuditFaults(system.graphql)).toEqual([]);
};

describe.concurrent(`recoverCluster, killed (${enginesLabel})`, () => {
  it('resumes after the server was killed while the agent executed the command', {
    timeout: 240_000,
  }, async () => {
    const { system, cluster } = await startWithoutQuorum();
    try {
      const { id } = await recover(system, cluster);
      await until(
        () =>
          readJournal(at(system.members, 0)).some(
            ({ state, kind }) => state === 'accepted' && kind === 'RecoverSwarm',
          ),
        'the agent has the command',
      );
      await system.server.kill9();
      await system.server.start();
      const done = await waitForOperation(system.graphql, id);
      expect(done).toMatchObject({ state: 'SUCCEEDED', failure: null });
      expect(done.observedAt).not.toBeNull();
      await expectRecoveredOnce(system, cluster);
    } finally {
      await system.stop();
    }
  });

  it('is resolved by observation when the agent was killed before it reported the engine’s response', {
    timeout: 240_000,
  }, async () => {
    const agentEnv: NodeJS.ProcessEnv = {};
    const system = await startSystem({ processes: 'all', engines, hosts: 2, agentEnv: () => agentEnv });
    try {
      const cluster = await system.formSwarm({ managers: 2 });
      await at(system.members, 1).host.kill9();
      await waitForClusterState(system.graphql, cluster, 'QUORUM_LOST', 120_000);
      const { agent } = at(system.members, 0);
      await agent.stop();
      // Otherwise, the next wait could still see the QUORUM_LOST that the stopped agent reported.
      await waitForClusterState(system.graphql, cluster, 'UNREACHABLE');
      agentEnv.SKEP_AGENT_FAILPOINTS = 'command.executed=kill@1';
      await agent.start();
      delete agentEnv.SKEP_AGENT_FAILPOINTS;
      await waitForClusterState(system.graphql, cluster, 'QUORUM_LOST', 120_000);
      const { id } = await recover(system, cluster);
      await until(
        () =>
          readJournal(at(system.members, 0)).some(
            ({ state, kind }) => state === 'accepted' && kind === 'RecoverSwarm',
          ),
        'the agent has the command',
      );
      await agent.whenEnded();
      await agent.start();
      const done = await waitForOperation(system.graphql, id);
      expect(done).toMatchObject({ state: 'SUCCEEDED', failure: null });
      const [command] = listJournaledCommands(system.members).filter(({ kind }) => kind === 'RecoverSwarm');
      expect(command?.outcome).toBe('UNKNOWN');
      await expectRecoveredOnce(system, cluster);
    } finally {
      await system.stop();
    }
  });
});
