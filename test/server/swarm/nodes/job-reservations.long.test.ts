// The predictions of placement count what a running job reserves.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker } from '../../../support/docker.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { enginesLabel } from '../../../support/engines.ts';
import { createService, writingCommand } from '../../../support/services.ts';
import { until } from '../../../support/until.ts';
import { type MoveSwarm, mountVolume, startMoveSwarm } from '../../features/storage/move/fixture.ts';

describe(`a running job that fills a node (${enginesLabel})`, () => {
  let swarm: MoveSwarm;
  let Resources: object;
  const onWorkers = { Constraints: ['node.role==worker'] };

  beforeAll(async () => {
    swarm = await startMoveSwarm();
    const { manager, target } = swarm;
    const nodes = await createEngineApi(manager.host).nodes();
    Resources = {
      Reservations: { NanoCPUs: 0.6 * nodes[target.host.hostname].Description.Resources.NanoCPUs },
    };
    await createService(manager.host, {
      name: 'job',
      template: { Resources, Placement: { Constraints: [`node.hostname==${target.host.hostname}`] } },
      mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
    });
    await until(
      async () => at(await swarm.listServiceTasks('job'), 0).Status.State === 'running',
      'the job runs',
      60_000,
    );
  });
  afterAll(() => swarm?.system.stop());

  it('leaves no room in the previews of a drain, a lost node and a scale', async () => {
    const { system, cluster, source } = swarm;
    await swarm.startService('web', { template: { Resources, Placement: onWorkers } });
    const nodes = [source.host.hostname];
    const graceful = await swarm.perform('drainNodes', { nodes, graceful: true, dryRun: true });
    expect(graceful.failure).toMatchObject({
      code: 'WORKLOAD_INCOMPLETE',
      message: expect.stringContaining('no other node can take them'),
    });
    const impact = 'impact { services { name fate } }';
    const unplaceable = { services: [{ name: 'web', fate: 'UNPLACEABLE' }] };
    const variables = { cluster, nodes };
    expect(
      await system.graphql(
        `mutation($cluster: ID!, $nodes: [NodeRef!]!) {
          drainNodes(input: { cluster: $cluster, nodes: $nodes, dryRun: true }) { ${impact} }
        }`,
        variables,
      ),
    ).toEqual({ drainNodes: { impact: unplaceable } });
    expect(
      await system.graphql(
        'query($cluster: ID!, $nodes: [ID!]) { whatIf(cluster: $cluster, nodes: $nodes) { services { name fate } } }',
        variables,
      ),
    ).toEqual({ whatIf: unplaceable });
    expect(
      await system.graphql(
        `mutation($cluster: ID!) {
          scaleService(input: { cluster: $cluster, services: [{ service: "web", replicas: 2 }], dryRun: true }) { ${impact} }
        }`,
        { cluster },
      ),
    ).toEqual({ scaleService: { impact: unplaceable } });
  });

  it('is no target for a move until the job is gone', async () => {
    const { manager } = swarm;
    await swarm.startService('db', {
      command: writingCommand,
      container: { Mounts: [mountVolume('data')] },
      template: { Resources },
    });
    expect((await swarm.move('db', { dryRun: true })).failure).toMatchObject({
      code: 'NO_TARGET',
      message: expect.stringContaining('unreserved'),
    });
    await callDocker(manager.host, 'DELETE', '/services/job');
    await until(
      async () => expect((await swarm.move('db', { dryRun: true })).failure).toBeNull() ?? true,
      'the target has room',
    );
  });
});
