// Between two lists of all nodes, the watcher of a large cluster reads only its managers.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { SimulatedEngine } from '../../../../lab/simulated/world.ts';
import { at } from '../../../support/at.ts';
import { changeNode } from '../../../support/docker.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { joinWithoutAgents } from '../../../support/join-without-agents.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

/** Their list is due once a second, which is ten intervals of this watcher. */
const nodeCount = 100;

describe('the watcher of a large cluster', () => {
  let system: System;
  let manager: SimulatedEngine;

  const findNode = async (id: string) =>
    (await system.graphql(`{ node(ref: "${id}") { labels { key value } } }`)).node;

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 1 },
      hosts: 1,
      env: { SKEP_WATCH_INTERVAL_MS: '100' },
    });
    await system.formSwarm();
    await joinWithoutAgents(system, nodeCount - 1);
    manager = at(system.machines.world?.engines() ?? [], 0);
    await until(
      async () => (await system.graphql('{ nodes { totalCount } }')).nodes.totalCount === nodeCount,
      'all nodes are listed',
    );
    manager.dropEvents(true);
  });
  afterAll(() => system?.stop());

  it('reads the managers several times for each list of all nodes', async () => {
    const listSizes = (): number[] =>
      manager
        .calls()
        .flatMap(({ path, bytes }) => (path === '/nodes' ? bytes : []))
        .slice(-20);
    const sizes = await until(() => {
      const fullCount = listSizes().filter((bytes) => bytes > nodeCount * 500).length;
      return fullCount > 0 && fullCount < 7 ? listSizes() : null;
    }, 'most lists have only the manager');
    expect(Math.min(...sizes)).toBeLessThan(Math.max(...sizes) / 50);
  });

  it('finds the change of a worker whose event was lost', async () => {
    const worker = Object.values(await createEngineApi(manager).nodes()).find(
      (node: any) => !node.ManagerStatus,
    ) as { ID: string };
    await changeNode(manager, worker.ID, () => ({ Labels: { zone: 'b' } }));
    await until(async () => (await findNode(worker.ID)).labels.length === 1, 'the label is known');
  });

  it('reports that the manager no longer responds', async () => {
    manager.fault({ match: 'GET /nodes', kind: 'status', status: 500 });
    await until(
      async () => (await system.graphql('{ clusters { staleSince } }')).clusters[0].staleSince,
      'the nodes are stale',
    );
    manager.clearFaults();
    await until(
      async () => !(await system.graphql('{ clusters { staleSince } }')).clusters[0].staleSince,
      'the nodes are current',
    );
  });
});
