// Reads the history of nodes as the lines that a person would see.
import type { GraphQLRequester } from '../../lab/client.ts';

/** Returns the newest 100 entries as `alice drained web-1: new disks`, oldest first. */
export const readHistoryLines = async (graphql: GraphQLRequester, filter: object): Promise<string[]> => {
  const { nodeHistory } = await graphql(
    'query($filter: NodeHistoryFilter) { nodeHistory(first: 100, filter: $filter) { edges { node { actor { name } summary reason } } } }',
    { filter },
  );
  return nodeHistory.edges
    .map(
      ({ node: { actor, summary, reason } }: any) => `${actor.name} ${summary}${reason ? `: ${reason}` : ''}`,
    )
    .reverse();
};
