// Measures what the engines send for a change of nodes that moves no task, when a dry run comes first as at a terminal.
import { setTimeout as delay } from 'node:timers/promises';
import type { CallRecord } from '../../lab/simulated/http-server.ts';
import { recordEngineCalls, sumMegabytes } from '../../test/support/engine-calls.ts';
import { until } from '../../test/support/until.ts';
import { startManyServices } from '../many-services.ts';
import type { Measure, Sample } from '../measure.ts';
import { protectCluster } from '../server.ts';

export const nodeChanges: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'nodeChangeTaskLists',
      what: 'Lists of tasks for a label and a promotion that move no task, each with its dry run; 2,000 services',
      unit: 'lists',
      compare: 'ours',
      goal: 0,
    },
    {
      id: 'labelResponses',
      what: 'Engine responses for that label change with its dry run',
      unit: 'MB',
      compare: 'ours',
      goal: null,
    },
    {
      id: 'promotionResponses',
      what: 'Engine responses for that promotion with its dry run',
      unit: 'MB',
      compare: 'ours',
      goal: null,
    },
  ],
  run: async (context) => {
    const [count, replicas] = context.short ? [20, 2] : [2_000, 10];
    const { system, cluster } = await startManyServices(context, {
      hosts: 3,
      count,
      replicas,
      constraints: ['node.labels.disk!=hdd'],
    });
    const engines = system.machines.world?.engines() ?? [];
    const workers = system.members.slice(1).map(({ host }) => host.hostname);
    const recordCalls = async (work: () => Promise<unknown>): Promise<CallRecord[]> => {
      const done = work();
      return (await Promise.all(engines.map((engine) => recordEngineCalls(engine, () => done)))).flat();
    };
    const waitUntilQuiet = (): Promise<unknown> =>
      until(
        async () => {
          const { services } = await system.graphql('{ services(first: 1) { totalCount stale } }');
          const calls = await recordCalls(() => delay(3_000));
          return (
            !services.stale && services.totalCount === count && !calls.some(({ path }) => path === '/tasks')
          );
        },
        'the server has read all tasks',
        300_000,
      );
    const perform = async (mutation: string, inputType: string, input: object): Promise<void> => {
      for (const dryRun of [true, false]) {
        const { operation } = await system.graphql(
          `mutation($input: ${inputType}!) { operation: ${mutation}(input: $input) { state failure { message } } }`,
          { input: { ...input, dryRun } },
        );
        if (operation.state !== 'SUCCEEDED') throw new Error(JSON.stringify(operation));
      }
    };
    await waitUntilQuiet();
    await protectCluster(system, cluster);

    const nodeChangeTaskLists: Sample[] = [];
    const labelResponses: Sample[] = [];
    const promotionResponses: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      await waitUntilQuiet();
      const set = [{ key: 'disk', value: `ssd-${round}` }];
      const label = await recordCalls(() =>
        perform('updateNodeLabels', 'UpdateNodeLabelsInput', { nodes: workers.slice(0, 1), set }),
      );
      const promotion = await recordCalls(() =>
        perform('promoteNodes', 'PromoteNodesInput', { nodes: workers }),
      );
      const taskLists = [...label, ...promotion].filter(({ path }) => path === '/tasks');
      nodeChangeTaskLists.push({ ours: taskLists.length, reference: 0 });
      labelResponses.push({ ours: sumMegabytes(label), reference: 0 });
      promotionResponses.push({ ours: sumMegabytes(promotion), reference: 0 });
      const reason = 'the next round';
      await perform('demoteNodes', 'DemoteNodesInput', {
        nodes: workers,
        override: ['NO_FAULT_TOLERANCE'],
        reason,
      });
    }
    return { nodeChangeTaskLists, labelResponses, promotionResponses };
  },
};
