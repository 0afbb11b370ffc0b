// Measures a label change through the API, including its audit records and confirmation, compared with the
// same change by dockerode on the same engine.

import { setLabelWithDocker } from '../docker-label.ts';
import { runLoad } from '../load.ts';
import type { Measure, MeasureContext, Sample } from '../measure.ts';
import { median, startThreeEngines } from '../three-engines.ts';

const mutation =
  'mutation($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { state failure { code message } } }';

const compareWithDocker = async (context: MeasureContext): Promise<Sample[]> => {
  const { system, nodes, docker } = await startThreeEngines(context);
  let count = 0;
  const nextChange = (): { id: string; value: string } => {
    count += 1;
    return { id: nodes[count % nodes.length] ?? '', value: String(count) };
  };
  const measureDocker = async (repetitions: number): Promise<number> => {
    const durationsMs: number[] = [];
    for (let index = 0; index < repetitions; index += 1) {
      const { id, value } = nextChange();
      const startedAt = performance.now();
      await setLabelWithDocker(docker, id, 'bare', value);
      durationsMs.push(performance.now() - startedAt);
    }
    return median(durationsMs);
  };
  const createBody = (): string => {
    const { id, value } = nextChange();
    return JSON.stringify({
      query: mutation,
      variables: { input: { nodes: [id], set: [{ key: 'ours', value }] } },
    });
  };
  const { url, adminKey } = system.server;
  const measureSkep = async (repetitions: number): Promise<number> =>
    median(
      await runLoad(
        { url, body: createBody, headers: { authorization: `Bearer ${adminKey}` } },
        {
          count: repetitions,
          connections: 1,
          isValidResponse: (response) => response.includes('"state":"SUCCEEDED"'),
        },
      ),
    );
  /**
   * The sides run one after the other, so that Skep's handling of external changes is not counted against
   * its own changes.
   */
  const takeSample = async (repetitions: number): Promise<Sample> => ({
    reference: await measureDocker(repetitions),
    ours: await measureSkep(repetitions),
  });
  // Warm up first: a server runs for months, and only its first changes are slow.
  if (!context.short) await takeSample(100);
  const samples: Sample[] = [];
  for (let round = 0; round < context.rounds; round += 1)
    samples.push(await takeSample(context.short ? 2 : 20));
  return samples;
};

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
  run: async (context) => ({ mutation1: await compareWithDocker(context) }),
};
