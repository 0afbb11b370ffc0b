// Operations that are begun and not waited for: what tests of restarts and of many clients do with them.
import type { GraphQLRequester } from '../../lab/client.ts';
import { operationFields, type System } from './system.ts';
import { until } from './until.ts';

/** Begins an operation and returns it as it stands. `waitSeconds` 0 unless given. */
export const begin = async (
  ask: GraphQLRequester,
  mutation: string,
  input: Record<string, unknown>,
): Promise<Record<string, any>> => {
  const name = `${mutation[0]?.toUpperCase()}${mutation.slice(1)}`;
  const data = await ask(
    `mutation($input: ${name}Input!) { ${mutation}(input: $input) { ${operationFields} } }`,
    { input: { waitSeconds: 0, ...input } },
  );
  return data[mutation];
};

export const readOperation = async (ask: GraphQLRequester, id: string): Promise<Record<string, any>> => {
  const { operation } = await ask(`query($id: ID!) { operation(id: $id) { ${operationFields} } }`, { id });
  return operation;
};

/** The operation once it is final. */
export const ended = (ask: GraphQLRequester, id: string, withinMs = 120_000): Promise<Record<string, any>> =>
  until(
    async () => {
      const operation = await readOperation(ask, id);
      return operation.endedAt === null ? null : operation;
    },
    `operation ${id} ends`,
    withinMs,
  );

/**
 * Runs an operation into its deadline. The deadline cannot pass before `isWaiting` holds, so a slow machine does not
 * change where the operation fails. @returns the operation once it is final.
 */
export const runIntoDeadline = async (
  { ask, withFrozenClock }: Pick<System, 'ask' | 'withFrozenClock'>,
  mutation: string,
  input: Record<string, unknown>,
  isWaiting: (step: { name: string; detail: string | null }) => boolean | undefined,
): Promise<Record<string, any>> => {
  const id = await withFrozenClock(async () => {
    const { id } = await begin(ask, mutation, input);
    await until(async () => (await readOperation(ask, id)).steps.some(isWaiting), `${mutation} waits`);
    return id as string;
  });
  return ended(ask, id);
};

/** Until every agent is connected and the clusters are read again. */
export const connected = (ask: GraphQLRequester): Promise<true> =>
  until(
    async () => {
      const { clusters, hosts } = await ask(
        '{ clusters { watcher { stale } } hosts { edges { node { status } } } }',
      );
      return (
        clusters.every(({ watcher }: Record<string, any>) => !watcher.stale) &&
        hosts.edges.every(({ node }: Record<string, any>) => node.status === 'CONNECTED')
      );
    },
    'all agents are connected and the clusters are read',
    30_000,
  );
