// Follows what changes on the server and counts it by topic, so that pages read again what they show.
import type { Client as Socket } from 'graphql-ws';
import {
  AuditTickDocument,
  ClusterTickDocument,
  ConfigTickDocument,
  DriftTickDocument,
  EventCursorDocument,
  HostTickDocument,
  NetworkTickDocument,
  NodeTickDocument,
  OperationTickDocument,
  ProblemTickDocument,
  SecretTickDocument,
  ServiceTickDocument,
} from '../../generated/documents.ts';
import { type Store, type Topic, ticked } from './store.ts';
import { type SubscriptionDocument, subscribeTo } from './subscribe.ts';
import { type Ask, RequestError } from './transport.ts';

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
  problem: ProblemTickDocument,
};
const topics = Object.keys(documents) as Topic[];

type Tick = { cursor: string; node?: { id: string }; service?: { id: string }; hostId?: string };

const idOf = ({ node, service, hostId }: Tick): string | null => node?.id ?? service?.id ?? hostId ?? null;

/** @returns what ends it. */
export const followChanges = ({
  store,
  ask,
  socket,
  after: first,
}: {
  store: Store;
  ask: Ask;
  socket: Socket;
  /** A cursor from before the pages’ first read. */
  after: string;
}): (() => void) => {
  let ends: (() => void)[] = [];
  let isEnded = false;
  let isStarting = false;
  let retry: ReturnType<typeof setTimeout> | undefined;
  const tick = (topic: Topic, id: string | null): void => store.change((live) => ticked(live, topic, id));
  const subscribe = (after: string): void => {
    ends = topics.map((topic) =>
      subscribeTo(socket, {
        document: documents[topic],
        after,
        take: (event: Tick) => tick(topic, idOf(event)),
        onTooOld: () => void startAgain(),
      }),
    );
  };
  const startAgain = async (): Promise<void> => {
    if (isStarting || isEnded) return;
    isStarting = true;
    for (const end of ends) end();
    ends = [];
    try {
      const { eventCursor: after } = await ask(EventCursorDocument, {});
      if (isEnded) return;
      subscribe(after);
      // What was read before the cursor may be old.
      for (const topic of topics) tick(topic, null);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      retry = setTimeout(() => void startAgain(), 2_000);
    } finally {
      isStarting = false;
    }
  };
  subscribe(first);
  return () => {
    isEnded = true;
    clearTimeout(retry);
    for (const end of ends) end();
  };
};
