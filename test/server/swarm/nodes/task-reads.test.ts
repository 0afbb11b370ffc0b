// A change of labels or roles reads the tasks only if it can move one.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { SimulatedEngine } from '../../../../lab/simulated/world.ts';
import { at } from '../../../support/at.ts';
import { recordEngineCalls } from '../../../support/engine-calls.ts';
import { createPerform, type Perform, type PerformResult } from '../../../support/perform.ts';
import { createService, listTasks } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe('the tasks of a fully protected cluster', () => {
  let system: System;
  let perform: Perform;
  let manager: SimulatedEngine;
  let workers: string[];

  const startService = async (name: string, constraint: string): Promise<void> => {
    const id = await createService(manager, { name, template: { Placement: { Constraints: [constraint] } } });
    await until(
      async () =>
        (await listTasks(manager)).some((task) => task.ServiceID === id && task.Status.State === 'running'),
      `${name} runs`,
    );
  };
  /** Requests for tasks fail meanwhile, so a change that needs them says that it could not check. */
  const performWithoutTasks = async (
    mutation: string,
    input: Record<string, unknown>,
  ): Promise<PerformResult[]> => {
    manager.fault({ match: 'GET /tasks', kind: 'status', status: 500 });
    try {
      return [await perform(mutation, { ...input, dryRun: true }), await perform(mutation, input)];
    } finally {
      manager.clearFaults();
    }
  };
  const listCodes = ({ warnings }: PerformResult): string[] =>
    warnings.map(({ code }: { code: string }) => code);

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      env: { SKEP_OBJECTS_INTERVAL_MS: '600000' },
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    await perform('updateCluster', { cluster: await system.formSwarm(), protection: 'FULL' });
    manager = at(system.machines.world?.engines() ?? [], 0);
    workers = system.members.slice(1).map(({ host }) => host.hostname);
    await startService('web', 'node.labels.disk!=hdd');
  });
  afterAll(() => system?.stop());

  it('are not read for a label that changes the result of no constraint', async () => {
    const input = { nodes: workers, set: [{ key: 'disk', value: 'ssd' }] };
    for (const result of await performWithoutTasks('updateNodeLabels', input))
      expect(result).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
  });

  it('are read for a label that does', async () => {
    const input = { nodes: workers, set: [{ key: 'disk', value: 'HDD' }], dryRun: true };
    const [result] = await performWithoutTasks('updateNodeLabels', input);
    expect(listCodes(result as PerformResult)).toContain('WORKLOAD_UNKNOWN');
  });

  it('are read for the constraint of a service that the server has not seen yet', async () => {
    const engines = system.machines.world?.engines() ?? [];
    for (const engine of engines) engine.dropEvents(true);
    await startService('jobs', 'node.role==worker');
    const calls = await recordEngineCalls(manager, async () => {
      const result = await perform('promoteNodes', { nodes: workers, dryRun: true });
      expect(listCodes(result)).toContain('SERVICE_STOPS');
    });
    expect(calls.map(({ path }) => path)).toContain('/tasks');
    for (const engine of engines) engine.dropEvents(false);
    await perform('removeService', { cluster: 'test', service: 'jobs' });
  });

  it('are not read for a promotion if no constraint names a role', async () => {
    for (const result of await performWithoutTasks('promoteNodes', { nodes: workers })) {
      expect(result.state).toBe('SUCCEEDED');
      expect(listCodes(result)).not.toContain('WORKLOAD_UNKNOWN');
    }
  });
});
