// After a restart another operation may acquire a lock first. An operation that had started waits for it, and
// never reports that it did nothing.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { listNodes } from '../../support/docker.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { createService, ignoreSigtermCommand, listRunningTasks } from '../../support/services.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const env: NodeJS.ProcessEnv = {};
let system: System;
let cluster: string;

beforeAll(async () => {
  system = await startSystem({
    processes: 'server',
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 3,
    env,
  });
  cluster = await system.formSwarm();
});
afterAll(() => system?.stop());

it('a change that was in progress resumes when a later drain has ended', async () => {
  const { host } = at(system.members, 0);
  const nodes = (await listNodes(host)).map(({ ID }) => ID).sort();
  const last = at(nodes, 2);
  // Its task takes longer to stop than a queued operation would wait.
  await createService(host, {
    name: 'slow',
    command: ignoreSigtermCommand,
    container: { StopGracePeriod: 200e9 },
    template: { Placement: { Constraints: [`node.id == ${last}`] } },
  });
  await until(async () => (await listRunningTasks(host, last)).length === 1, 'the task runs');
  await system.server.kill9();
  env.SKEP_FAILPOINTS = 'operation.lockTaken=sleep(2000)@1; command.beforeResult=kill@1';
  await system.server.start();
  await waitForAgents(system.graphql);
  const killed = system.server.whenEnded();
  const { id } = await startOperation(system.graphql, 'updateNodeLabels', {
    cluster,
    nodes,
    set: [{ key: 'zone', value: 'a' }],
  });
  const drain = { cluster, nodes: [last], waitSeconds: 120 };
  // Its connection is cut by the kill.
  await startOperation(system.graphql, 'drainNodes', drain).catch(() => null);
  await killed;
  delete env.SKEP_FAILPOINTS;
  await system.server.start();
  expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
});
