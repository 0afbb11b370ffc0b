// Starts operations without waiting for them, for tests of restarts and of concurrent clients.
import type { GraphQLRequester } from '../../lab/client.ts';
import { operationFields, type System } from './system.ts';
import { until } from './until.ts';

/** Starts an operation and returns its current state. `waitSeconds` defaults to 0. */
export const startOperation = async (
  graphql: GraphQLRequester,
  mutation: string,
  input: Record<string, unknown>,
): Promise<Record<string, any>> => {
  const name = `${mutation[0]?.toUpperCase()}${mutation.slice(1)}`;
  const data = await graphql(
    `mutation($input: ${name}Input!) { ${mutation}(input: $input) { ${operationFields} } }`,
    { input: { waitSeconds: 0, ...input } },
  );
  return data[mutation];
};

export const readOperation = async (graphql: GraphQLRequester, id: string): Promise<Record<string, any>> => {
  const { operation } = await graphql(`query($id: ID!) { operation(id: $id) { ${operationFields} } }`, {
    id,
  });
  return operation;
};

/** Waits until the operation is final and returns it. */
export const waitForOperation = (
  graphql: GraphQLRequester,
  id: string,
  timeoutMs = 120_000,
): Promise<Record<string, any>> =>
  until(
    async () => {
      const operation = await readOperation(graphql, id);
      if (operation.endedAt !== null) return operation;
      const steps = operation.steps.filter(({ endedAt }: Record<string, any>) => endedAt === null);
      throw new Error(
        `${operation.action} is ${operation.state}, with the open steps ${JSON.stringify(steps)}`,
      );
    },
    `operation ${id} ends`,
    timeoutMs,
  );

/**
 * Runs an operation into its deadline. The deadline cannot pass before `isWaiting` holds, so a slow machine does not
 * change where the operation fails. @returns the operation once it is final.
 */
export const runIntoDeadline = async (
  { graphql, withFrozenClock }: Pick<System, 'graphql' | 'withFrozenClock'>,
  mutation: string,
  input: Record<string, unknown>,
  isWaiting: (step: { name: string; detail: string | null }) => boolean | undefined,
): Promise<Record<string, any>> => {
  const id = await withFrozenClock(async () => {
    const { id } = await startOperation(graphql, mutation, input);
    await until(async () => (await readOperation(graphql, id)).steps.some(isWaiting), `${mutation} waits`);
    return id as string;
  });
  return waitForOperation(graphql, id);
};

/** Waits until every agent is connected and the clusters have been read again. */
export const waitForAgents = (graphql: GraphQLRequester): Promise<true> =>
  until(
    async () => {
      const { clusters, hosts } = await graphql(
        '{ clusters { name watcher { stale } } hosts { edges { node { name status } } } }',
      );
      const pending = [
        ...clusters.filter(({ watcher }: Record<string, any>) => watcher.stale),
        ...hosts.edges.filter(({ node }: Record<string, any>) => node.status !== 'CONNECTED'),
      ];
      if (pending.length > 0) throw new Error(JSON.stringify(pending));
      return true as const;
    },
    'all agents are connected and the clusters are read',
    30_000,
  );

/** Waits until no operation is open. An operation holds its locks a moment longer than its effect needs to appear. */
export const waitUntilIdle = ({ graphql }: Pick<System, 'graphql'>): Promise<boolean> =>
  until(async () => {
    const { operations } = await graphql('{ operations(filter: { open: true }) { edges { cursor } } }');
    return operations.edges.length === 0;
  }, 'no operation is open');
