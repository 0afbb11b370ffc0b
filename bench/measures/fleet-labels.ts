// Measures fleet documents that label 500 of 1,000 connected nodes, compared with one mutation for the same nodes.
import { at } from '../../test/support/at.ts';
import { callDocker } from '../../test/support/docker.ts';
import { until } from '../../test/support/until.ts';
import { startConnectedFleet } from '../connected-fleet.ts';
import { readPeakMemoryMb, resetPeakMemory } from '../cpu.ts';
import type { Measure, Sample } from '../measure.ts';
import { runAlternating } from '../rounds.ts';

type Labels = Record<string, string>;

export const fleetLabels: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'fleetLabels',
      what: 'A fleet document gives 500 of 1,000 connected nodes one label, against one mutation for them',
      unit: 'ms',
      compare: 'ratio',
      goal: 1.5,
    },
    {
      id: 'fleetValuesTime',
      what: 'A fleet document gives each of these 500 nodes another value',
      unit: 's',
      compare: 'ours',
      goal: null,
    },
    {
      id: 'fleetValuesMemory',
      what: 'Peak memory (RSS) of the server meanwhile',
      unit: 'MB',
      compare: 'ours',
      goal: 500,
    },
  ],
  run: async (context) => {
    const { system, request, pid, workers } = await startConnectedFleet(context, context.short ? 6 : 1_000);
    const manager = at(system.members, 0).host;
    const selected = workers.slice(0, Math.ceil(workers.length / 2));
    let runCount = 0;

    const perform = async (mutation: string, inputType: string, input: object): Promise<void> => {
      const fields = 'id state failure { message }';
      const query = `mutation($input: ${inputType}!) { operation: ${mutation}(input: $input) { ${fields} } }`;
      let { operation } = await request(query, { input: { ...input, waitSeconds: 60 } });
      const hasEnded = async (): Promise<boolean> => {
        if (!['QUEUED', 'RUNNING'].includes(operation.state)) return true;
        ({ operation } = await request(`{ operation(id: "${operation.id}") { ${fields} } }`));
        return false;
      };
      await until(hasEnded, `${mutation} has ended`, 600_000, 250);
      if (operation.state !== 'SUCCEEDED') throw new Error(JSON.stringify(operation));
    };
    /** @param getValue returns the label of each node, which is checked with the engine afterwards. */
    const timeLabels = async (
      getValue: (index: number) => string,
      setLabels: (values: readonly string[]) => Promise<void>,
    ): Promise<number> => {
      runCount += 1;
      const values = selected.map((_, index) => getValue(index));
      const startedAt = performance.now();
      await setLabels(values);
      const durationMs = performance.now() - startedAt;
      const nodes = await callDocker<{ ID: string; Spec: { Labels: Labels } }[]>(manager, 'GET', '/nodes');
      const actual = new Map(nodes.map(({ ID, Spec }) => [ID, Spec.Labels.round]));
      if (selected.some(({ nodeId }, index) => actual.get(nodeId) !== values[index]))
        throw new Error('not all nodes have their label');
      return durationMs;
    };
    const applyDocument = (values: readonly string[]): Promise<void> =>
      perform('applyFleet', 'ApplyFleetInput', {
        document: [
          'skepFleet: 1',
          'cluster: test',
          'nodes:',
          `  - { host: ${manager.hostname}, role: manager }`,
          ...selected.map(
            ({ hostName }, index) =>
              `  - { host: ${hostName}, role: worker, labels: { round: "${values[index]}" } }`,
          ),
        ].join('\n'),
      });
    const sendMutation = ([value]: readonly string[]): Promise<void> =>
      perform('updateNodeLabels', 'UpdateNodeLabelsInput', {
        nodes: selected.map(({ nodeId }) => nodeId),
        set: [{ key: 'round', value }],
      });

    await timeLabels(() => 'warm-up', sendMutation);
    const equalValues = await runAlternating(context.rounds, {
      ours: () => timeLabels(() => `${runCount}`, applyDocument),
      reference: () => timeLabels(() => `${runCount}`, sendMutation),
    });
    context.log(`equal values: ${JSON.stringify(equalValues)}, peak ${Math.round(readPeakMemoryMb(pid))} MB`);
    const fleetValuesTime: Sample[] = [];
    const fleetValuesMemory: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      resetPeakMemory(pid);
      const durationMs = await timeLabels((index) => `${runCount}-${index}`, applyDocument);
      fleetValuesTime.push({ ours: durationMs / 1_000, reference: 0 });
      fleetValuesMemory.push({ ours: readPeakMemoryMb(pid), reference: 0 });
    }
    return { fleetLabels: equalValues, fleetValuesTime, fleetValuesMemory };
  },
};
