// Changes node labels through Skep, also from many clients at once.
import type { GraphQLRequester } from '../../lab/client.ts';

export type LabelChange = {
  cluster: string;
  nodes: readonly string[];
  set?: readonly { key: string; value: string }[];
  remove?: readonly string[];
};

/**
 * @returns the operation's id.
 * @throws Error unless it succeeded.
 */
export const changeLabels = async (graphql: GraphQLRequester, input: LabelChange): Promise<string> => {
  const { updateNodeLabels } = await graphql(
    'mutation($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { id state failure { code message } } }',
    { input: { waitSeconds: 120, ...input } },
  );
  if (updateNodeLabels.state !== 'SUCCEEDED') throw new Error(`labels: ${JSON.stringify(updateNodeLabels)}`);
  return updateNodeLabels.id;
};

/** Runs `count` jobs with limited concurrency. Each job receives its index. */
export const runConcurrently = async (
  concurrency: number,
  count: number,
  job: (number: number) => Promise<void>,
): Promise<void> => {
  let next = 0;
  const runWorker = async (): Promise<void> => {
    while (next < count) {
      const number = next;
      next += 1;
      await job(number);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, runWorker));
};
