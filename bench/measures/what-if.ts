// Measures what-if questions about 1,000 nodes and 20,000 tasks, and how long they delay other callers.
import { callDocker } from '../../test/support/docker.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, MeasureContext, Sample } from '../measure.ts';
import { type BenchServer, startBenchServer } from '../server.ts';

type EngineNode = { ID: string; Version: { Index: number }; Spec: object };

const replicas = 10;
const zones = ['a', 'b', 'c'];

/** Half of the services reserve resources, a fifth is tied to a zone, and a tenth has a volume. */
const createSpec = (index: number): object => ({
  Name: `service-${index}`,
  TaskTemplate: {
    ContainerSpec: {
      Image: `registry.example/team/app-${index}:1`,
      Mounts: index % 10 === 1 ? [{ Type: 'volume', Source: `data-${index}`, Target: '/data' }] : [],
    },
    Resources: index % 2 === 0 ? { Reservations: { NanoCPUs: 5e7, MemoryBytes: 2 ** 26 } } : {},
    Placement: { Constraints: index % 5 === 0 ? [`node.labels.zone==${zones[index % zones.length]}`] : [] },
  },
  Mode: { Replicated: { Replicas: replicas } },
});

const populate = async (
  context: MeasureContext,
  { system }: BenchServer,
  services: number,
): Promise<void> => {
  const [manager] = system.members;
  if (!manager) throw new Error('no manager');
  // The agent would follow every step, which is not being measured.
  await manager.agent.stop();
  for (const [index, { ID }] of (await callDocker<EngineNode[]>(manager.host, 'GET', '/nodes')).entries()) {
    const { Version, Spec } = await callDocker<EngineNode>(manager.host, 'GET', `/nodes/${ID}`);
    const Labels = { zone: zones[index % zones.length] };
    await callDocker(manager.host, 'POST', `/nodes/${ID}/update?version=${Version.Index}`, {
      ...Spec,
      Labels,
    });
  }
  for (let index = 0; index < services; index += 1)
    await callDocker(manager.host, 'POST', '/services/create', createSpec(index));
  context.log(`${services} services are made`);
  await manager.agent.start();
};

const row = (id: string, what: string, goal: number) =>
  ({ id, what, unit: 'ms', compare: 'ours', goal }) as const;

export const whatIf: Measure = {
  maxRounds: 5,
  rows: [
    row('whatIfZone', 'What-if for the loss of one of three zones, with 1,000 nodes and 20,000 tasks', 1_000),
    row('whatIfRanking', 'Ranking the failure of each of 1,000 nodes with 20,000 tasks', 5_000),
    row('whatIfOthers', 'Longest wait of another caller during what-if and ranking with 1,000 nodes', 200),
  ],
  run: async (context) => {
    const [nodes, services] = context.short ? [6, 10] : [1_000, 2_000];
    const server = await startBenchServer(context, { nodes, env: { SKEP_OBJECTS_INTERVAL_MS: '600000' } });
    const { request, cluster } = server;
    await populate(context, server, services);
    const loseZones = async (values: readonly string[], fields: string) => {
      const query = `query($cluster: ID!, $labels: [LabelInput!]) { whatIf(cluster: $cluster, labels: $labels) { ${fields} } }`;
      return (await request(query, { cluster, labels: values.map((value) => ({ key: 'zone', value })) }))
        .whatIf;
    };
    await until(
      async () => {
        const all = await loseZones(zones, 'lostNodes { nodeId } services { runningBefore }').catch(
          () => null,
        );
        const running = all?.services.filter(
          ({ runningBefore }: { runningBefore: number }) => runningBefore === replicas,
        );
        return all?.lostNodes.length === nodes && running.length === services;
      },
      'all tasks run and are known',
      300_000,
    );
    // Without the manager's zone, Docker would place nothing.
    const isQuorumLost = (await loseZones(['a'], 'quorumAfter { tolerates }')).quorumAfter.tolerates < 0;

    let longestWaitMs = 0;
    const measureWithOtherCaller = async (work: () => Promise<void>): Promise<Sample> => {
      let isDone = false;
      const poll = async (): Promise<void> => {
        while (!isDone) {
          const sentAt = performance.now();
          await request('{ serverVersion }');
          longestWaitMs = Math.max(longestWaitMs, performance.now() - sentAt);
        }
      };
      const [polling, startedAt] = [poll(), performance.now()];
      await work().finally(() => {
        isDone = true;
      });
      const ours = performance.now() - startedAt;
      await polling;
      return { ours, reference: 0 };
    };
    const samples = {
      whatIfZone: [] as Sample[],
      whatIfRanking: [] as Sample[],
      whatIfOthers: [] as Sample[],
    };
    for (let round = 0; round < context.rounds; round += 1) {
      longestWaitMs = 0;
      const zone = await measureWithOtherCaller(async () => {
        const result = await loseZones(
          [isQuorumLost ? 'b' : 'a'],
          'services { name fate summary likelyNodes }',
        );
        if (result.services.length < services / 2) throw new Error('the zone has too few services');
      });
      const ranking = await measureWithOtherCaller(async () => {
        const { singleFailures } = await request(
          'query($cluster: ID!) { singleFailures(cluster: $cluster) { totalCount failures { services { name fate } } } }',
          { cluster },
        );
        if (singleFailures.totalCount !== nodes)
          throw new Error(`${singleFailures.totalCount} nodes were ranked`);
      });
      samples.whatIfZone.push(zone);
      samples.whatIfRanking.push(ranking);
      samples.whatIfOthers.push({ ours: longestWaitMs, reference: 0 });
    }
    return samples;
  },
};
