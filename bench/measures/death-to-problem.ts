// Measures the time from the death of a container until its service appears in the list of problems.
import { createClient } from 'graphql-ws';
import WebSocket from 'ws';
import { callEngine } from '../../lab/engines/engine-http.ts';
import { createService } from '../../test/support/services.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, Sample } from '../measure.ts';
import { startThreeEngines } from '../three-engines.ts';

type ProblemEvent = { problemChanged: { kind: string; problem: { subject: { name: string } } } };
type Task = { NodeID: string; Status: { State: string; ContainerStatus?: { ContainerID: string } } };

export const deathToProblem: Measure = {
  maxRounds: 5,
  rows: [
    {
      id: 'deathToProblem',
      what: 'From a container’s exit until a subscriber receives the problem; 3 real engines',
      unit: 'ms',
      compare: 'ours',
      goal: 2_000,
    },
  ],
  run: async (context) => {
    const { system, docker } = await startThreeEngines(context);
    for (const { host } of system.members) await host.importImage?.();
    const [manager] = system.machines.hosts;
    if (!manager) throw new Error('no host');
    const reportedAtByService = new Map<string, number>();
    const client = await context.manage(
      async () =>
        createClient({
          url: system.server.socketUrl,
          webSocketImpl: WebSocket,
          connectionParams: { authorization: `Bearer ${system.server.adminKey}` },
        }),
      (socketClient) => socketClient.dispose(),
    );
    client.subscribe<ProblemEvent>(
      { query: 'subscription { problemChanged { kind problem { subject { name } } } }' },
      {
        next: ({ data }) => {
          if (data?.problemChanged.kind === 'ADDED')
            reportedAtByService.set(data.problemChanged.problem.subject.name, performance.now());
        },
        error: (error) => context.log(`the subscription ended: ${String(error)}`),
        complete: () => undefined,
      },
    );
    const nodes = (await docker.listNodes()) as { ID: string; Description: { Hostname: string } }[];

    const takeSample = async (name: string): Promise<Sample> => {
      // Use Docker's default delay, because a task that restarts immediately is not reported as a problem.
      const template = { RestartPolicy: { Condition: 'any', Delay: 5e9 } };
      await createService(manager, { name, template, endpoint: { Mode: 'dnsrr' } });
      const task = await until(async () => {
        const tasks = (await docker.listTasks({ filters: { service: [name] } })) as Task[];
        return tasks.find(({ Status }) => Status.State === 'running');
      }, `${name} runs`);
      // Wait until Skep has also observed the running task.
      await until(async () => {
        const { clusters } = await system.graphql('{ clusters { id } }');
        const { service } = await system.graphql(
          'query($cluster: ID!, $id: ID!) { service(cluster: $cluster, id: $id) { runningTasks } }',
          { cluster: clusters[0].id, id: name },
        );
        return service?.runningTasks === 1;
      }, `${name} is known`);
      const hostname = nodes.find(({ ID }) => ID === task.NodeID)?.Description.Hostname;
      const host = system.machines.hosts.find((candidate) => candidate.hostname === hostname);
      const path = `/containers/${task.Status.ContainerStatus?.ContainerID}/kill`;
      const startedAt = performance.now();
      await callEngine(host?.socketPath ?? '', { method: 'POST', path });
      const reportedAt = await until(() => reportedAtByService.get(name), `${name} is a problem`, 20_000);
      await docker.getService(name).remove();
      return { ours: reportedAt - startedAt, reference: 0 };
    };
    const samples: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) samples.push(await takeSample(`dies-${round}`));
    return { deathToProblem: samples };
  },
};
