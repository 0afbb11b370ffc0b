// Subscribes to the server's change events and counts them by topic, so that pages can refetch their data.
import type { Client as Socket } from 'graphql-ws';
import {
  AuditTickDocument,
  ClusterTickDocument,
  ConfigTickDocument,
  DriftTickDocument,
  EventCursorDocument,
  GitSourceTickDocument,
  HostTickDocument,
  NetworkTickDocument,
  NodeTickDocument,
  OperationTickDocument,
  ProblemTickDocument,
  SecretTickDocument,
  ServiceTickDocument,
} from '../../generated/documents.ts';
import { invalidateAllTopics, type LiveStore, recordChange, type Topic } from './store.ts';
import { type SubscriptionDocument, subscribeWithCursor } from './subscribe.ts';
import { RequestError, type RequestFn } from './transport.ts';

const documents: Readonly<Record<Topic, SubscriptionDocument<object>>> = {
  node: NodeTickDocument,
  host: HostTickDocument,
  cluster: ClusterTickDocument,
  operation: OperationTickDocument,
  service: ServiceTickDocument,
  network: NetworkTickDocument,
  secret: SecretTickDocument,
  config: ConfigTickDocument,
  drift: DriftTickDocument,
  audit: AuditTickDocument,
  gitSource: GitSourceTickDocument,
  problem: ProblemTickDocument,
};
const allTopics = Object.keys(documents) as Topic[];
const stackTopics: readonly Topic[] = [
  'operation',
  'service',
  'network',
  'secret',
  'config',
  'audit',
  'gitSource',
  'problem',
];

type ChangeEvent = { cursor: string; node?: { id: string }; service?: { id: string }; hostId?: string };

const getChangedId = ({ node, service, hostId }: ChangeEvent): string | null =>
  node?.id ?? service?.id ?? hostId ?? null;

/** @returns a function that unsubscribes. */
export const subscribeToChanges = ({
  store,
  request,
  socket,
  after: initialCursor,
  isLimitedToStacks,
}: {
  store: LiveStore;
  request: RequestFn;
  socket: Socket;
  /** An event cursor from before the pages’ first query. */
  after: string;
  /** Whether the viewer has no whole cluster. */
  isLimitedToStacks: boolean;
}): (() => void) => {
  const topics = isLimitedToStacks ? stackTopics : allTopics;
  let unsubscribes: (() => void)[] = [];
  let isStopped = false;
  let isRestarting = false;
  let retryTimer: ReturnType<typeof setTimeout> | undefined;
  const notifyChange = (topic: Topic, id: string | null): void =>
    store.update((live) => recordChange(live, topic, id));
  const subscribe = (after: string): void => {
    unsubscribes = topics.map((topic) =>
      subscribeWithCursor(socket, {
        document: documents[topic],
        after,
        onEvent: (event: ChangeEvent) => notifyChange(topic, getChangedId(event)),
        onCursorTooOld: () => void restart(),
      }),
    );
  };
  const restart = async (): Promise<void> => {
    if (isRestarting || isStopped) return;
    isRestarting = true;
    for (const unsubscribe of unsubscribes) unsubscribe();
    unsubscribes = [];
    try {
      const { eventCursor: after } = await request(EventCursorDocument, {});
      if (isStopped) return;
      subscribe(after);
      // Data fetched before the new cursor may be stale.
      store.update(invalidateAllTopics);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      retryTimer = setTimeout(() => void restart(), 2_000);
    } finally {
      isRestarting = false;
    }
  };
  subscribe(initialCursor);
  return () => {
    isStopped = true;
    clearTimeout(retryTimer);
    for (const unsubscribe of unsubscribes) unsubscribe();
  };
};
