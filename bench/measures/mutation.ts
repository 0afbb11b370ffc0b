// A label change through the door, on record and observed, against the same change by dockerode on the same engine.
import { load } from '../load.ts';
import type { Measure, Sample } from '../measure.ts';
import { median, setLabelBare, startThreeEngines } from '../three-engines.ts';

const mutation =
  'mutation($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { state failure { code message } } }';

export const mutationMeasure: Measure = {
  rows: [
    {
      id: 'mutation1',
      what: 'A label change, audited and observed, p50, against inspect and update by dockerode; 3 real engines',
      unit: 'ms',
      compare: 'ratio',
      goal: 3,
    },
  ],
  run: async (context) => {
    const { system, nodes, docker } = await startThreeEngines(context);
    let count = 0;
    const next = (): { id: string; value: string } => {
      count += 1;
      return { id: nodes[count % nodes.length] ?? '', value: String(count) };
    };
    const bare = async (times: number): Promise<number> => {
      const took: number[] = [];
      for (let time = 0; time < times; time += 1) {
        const { id, value } = next();
        const began = performance.now();
        await setLabelBare(docker, id, 'bare', value);
        took.push(performance.now() - began);
      }
      return median(took);
    };
    const body = (): string => {
      const { id, value } = next();
      return JSON.stringify({
        query: mutation,
        variables: { input: { nodes: [id], set: [{ key: 'ours', value }] } },
      });
    };
    const { url, adminKey } = system.server;
    const ours = async (times: number): Promise<number> =>
      median(
        await load(
          { url, body, headers: { authorization: `Bearer ${adminKey}` } },
          { count: times, connections: 1, accepts: (answer) => answer.includes('"state":"SUCCEEDED"') },
        ),
      );
    /** One side after the other: what Skep does about a change that it did not make is no part of one that it makes. */
    const sample = async (times: number): Promise<Sample> => ({
      reference: await bare(times),
      ours: await ours(times),
    });
    // A server runs for months: its first changes are slower.
    if (!context.short) await sample(100);
    const mutation1: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1)
      mutation1.push(await sample(context.short ? 2 : 20));
    return { mutation1 };
  },
};
