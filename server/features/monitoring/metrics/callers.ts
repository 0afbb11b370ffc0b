// API metrics: requests, errors and subscriptions.
import { counter, gauge } from './family.ts';

export const createCallerMetrics = () => {
  const requests = counter({
    name: 'skep_requests_total',
    help: 'GraphQL requests with a valid key.',
    labels: ['kind'],
  });
  const errors = counter({
    name: 'skep_request_errors_total',
    help: 'GraphQL errors, without refused operations.',
    labels: ['code'],
  });
  const events = counter({
    name: 'skep_subscription_events_total',
    help: 'Events sent to subscribers.',
    labels: ['topic'],
  });
  const openByTopic = new Map<string, number>();
  const adjustOpenCount = (topic: string, delta: 1 | -1): void =>
    void openByTopic.set(topic, (openByTopic.get(topic) ?? 0) + delta);
  const subscriptions = gauge(
    { name: 'skep_subscriptions_open', help: 'Open subscriptions.', labels: ['topic'] },
    () => openByTopic,
    ([topic, value]) => ({ labels: { topic }, value }),
  );
  return {
    sources: [requests, errors, events, subscriptions],
    counts: {
      request: (kind: string) => requests.increment({ kind }),
      error: (code: string) => errors.increment({ code }),
      subscribed: (topic: string) => adjustOpenCount(topic, 1),
      unsubscribed: (topic: string) => adjustOpenCount(topic, -1),
      sentEvent: (topic: string) => events.increment({ topic }),
    },
  };
};
