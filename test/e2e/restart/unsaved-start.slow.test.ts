// The server is killed after it sent a command but before it saved that the operation had started. The stored
// command shows that it had. On SIMULATED engines.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readLog } from '../../../lab/processes.ts';
import { findCommandsStartedTwice, listJournaledCommands } from '../../support/agent-journal.ts';
import { at } from '../../support/at.ts';
import { findAuditFaults } from '../../support/audit-log.ts';
import { callDocker, listNodes } from '../../support/docker.ts';
import { restartKilledServer } from '../../support/kill-at-failpoint.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { createPerform } from '../../support/perform.ts';
import { createService, ignoreSigtermCommand } from '../../support/services.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

describe('an operation whose start was not saved, on SIMULATED engines', () => {
  let system: System;
  let cluster: string;
  /** Read at each start of the server. */
  const env: Record<string, string> = {};
  const restart = async (): Promise<void> => {
    await system.server.kill9();
    await system.server.start();
    await waitForAgents(system.graphql);
  };

  beforeAll(async () => {
    system = await startSystem({
      processes: 'server',
      engines: { kind: 'simulated', version: '28.5', speed: 4 },
      hosts: 2,
      env,
    });
    cluster = await system.formSwarm();
  });
  afterAll(() => system?.stop());

  it('is resumed without resending its command', async () => {
    env.SKEP_FAILPOINTS = 'operation.beforeSave=sleep(600000)';
    await restart();
    const { id } = await startOperation(system.graphql, 'updateCluster', { cluster, taskHistoryLimit: 7 });
    const done = () =>
      listJournaledCommands(system.members).filter((effect) => effect.kind === 'UpdateSwarm');
    await until(() => done().at(-1)?.outcome === 'DONE', 'the agent has carried it out');
    delete env.SKEP_FAILPOINTS;
    await restart();
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(done()).toHaveLength(1);
    expect(readLog(system.server.logPath)).not.toContain('unexpectedly');
  });

  it('a drain remembers the node’s previous availability: cancelled after the kill, it pauses the node again', async () => {
    const { host } = at(system.members, 0);
    const { hostname } = at(system.members, 1).host;
    const node = (await listNodes(host)).find(({ Description }) => Description.Hostname === hostname)?.ID;
    const availability = async () => (await listNodes(host)).find(({ ID }) => ID === node)?.Spec.Availability;
    const template = { Placement: { Constraints: [`node.id == ${node}`] } };
    // The task outlives the test, so the drain is still open after the restarts.
    const container = { StopGracePeriod: 86_400e9 };
    await createService(host, { name: 'web', command: ignoreSigtermCommand, container, template });
    await until(async () => {
      const tasks = await callDocker<any[]>(host, 'GET', '/tasks');
      return tasks.some(({ Status }) => Status.State === 'running');
    }, 'its task runs');
    await createPerform(system.server.url, system.server.adminKey)('setNodeAvailability', {
      cluster,
      nodes: [node],
      availability: 'PAUSE',
    });
    env.SKEP_FAILPOINTS = 'command.afterSend=kill';
    await restart();
    await expect(
      startOperation(system.graphql, 'drainNodes', { cluster, nodes: [node], waitSeconds: 60 }),
    ).rejects.toThrow();
    delete env.SKEP_FAILPOINTS;
    await restartKilledServer(system);
    await until(async () => (await availability()) === 'drain', 'it is being drained');
    const { operations } = await system.graphql(
      '{ operations(filter: { action: "drainNodes" }, first: 1) { edges { node { id } } } }',
    );
    const { id } = operations.edges[0].node;
    await createPerform(system.server.url, system.server.adminKey)('cancelOperation', { id });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'CANCELLED' });
    expect(await availability()).toBe('pause');
  });

  it('keeps the warnings of its validation', async () => {
    env.SKEP_FAILPOINTS = 'command.afterSend=kill';
    await restart();
    const nodes = [at(system.members, 1).host.hostname];
    await expect(
      startOperation(system.graphql, 'promoteNodes', { cluster, nodes, waitSeconds: 60 }),
    ).rejects.toThrow();
    delete env.SKEP_FAILPOINTS;
    await restartKilledServer(system);
    const query =
      '{ operations(filter: { action: "promoteNodes" }, first: 1) { edges { node { id warnings { code } } } } }';
    const { id, warnings } = (await system.graphql(query)).operations.edges[0].node;
    expect(warnings).toContainEqual({ code: 'EVEN_MANAGERS' });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('leaves a consistent audit log', async () => {
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
