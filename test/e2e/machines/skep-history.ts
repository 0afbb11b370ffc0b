// Reads what Skep says about the past: the history of nodes, outages and gaps, and what it sends to subscribers.
import type { GraphQLRequester } from '../../../lab/client.ts';
import { type ReceivedWebhook, startReceiver } from '../../server/features/monitoring/webhooks/receiver.ts';
import { createPerform } from '../../support/perform.ts';
import { subscribeSse } from '../../support/sse.ts';
import type { System } from '../../support/system.ts';

type Json = Record<string, any>;

export type HistoryFeeds = {
  /** Returns all events of nodes so far. If the server has closed the stream, it continues from the last cursor. */
  readEvents(): Json[];
  webhooks: readonly ReceivedWebhook[];
  stop(): Promise<void>;
};

const actorFields = 'actor { kind id: actorId name }';
const entryFields = `id kind at nodeId hostId machineName labelKey old new ${actorFields} reason action operationId summary
  availability labels { key value } operation { summary }`;
const eventQuery = `subscription($after: String) { nodeChanged(after: $after) {
  cursor kind node { id hostname role } changes { path old new } ${actorFields} operation { reason }
} }`;

const readAllPages = async (graphql: GraphQLRequester, field: string, fields: string): Promise<Json[]> => {
  const query = `query($after: String) { page: ${field}(first: 100, after: $after) {
    edges { node { ${fields} } } pageInfo { hasNextPage endCursor }
  } }`;
  const items: Json[] = [];
  let pageInfo = { hasNextPage: true, endCursor: null };
  while (pageInfo.hasNextPage) {
    const { page } = await graphql(query, { after: pageInfo.endCursor });
    items.push(...page.edges.map(({ node }: Json) => node));
    ({ pageInfo } = page);
  }
  return items.toReversed();
};

/** Each of these returns the oldest first. */
export const readHistory = (graphql: GraphQLRequester): Promise<Json[]> =>
  readAllPages(graphql, 'nodeHistory', entryFields);

export const readGaps = (graphql: GraphQLRequester): Promise<Json[]> =>
  readAllPages(graphql, 'observationGaps', 'cause startedAt endedAt isRecovered');

export const readOutages = (graphql: GraphQLRequester): Promise<Json[]> =>
  readAllPages(
    graphql,
    'outages',
    'id nodeId hostId machineName cause startedAt isStartExact endedAt isEndExact endReason summary',
  );

export const startHistoryFeeds = async ({ graphql, server }: System): Promise<HistoryFeeds> => {
  const receiver = await startReceiver();
  await createPerform(server.url, server.adminKey)('createWebhook', {
    name: 'changes',
    url: receiver.url,
    changes: ['JOINED', 'LEFT', 'REMOVED', 'ROLE', 'AVAILABILITY', 'LABEL'],
  });
  const { eventCursor } = (await graphql('{ nodes { eventCursor } }')).nodes;
  const events: Json[] = [];
  const subscribe = () =>
    subscribeSse(server.url, server.adminKey, eventQuery, { after: events.at(-1)?.cursor ?? eventCursor });
  let subscriber = subscribe();
  return {
    readEvents: () => {
      events.push(...subscriber.received.splice(0));
      if (subscriber.ended()) subscriber = subscribe();
      return events;
    },
    webhooks: receiver.received,
    stop: async () => {
      subscriber.stop();
      await receiver.close();
    },
  };
};
