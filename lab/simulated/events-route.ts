// Implements GET /events, which replays buffered events and then streams new ones.
import type { ServerResponse } from 'node:http';
import { ApiError } from './api-error.ts';
import type { SwarmEvent } from './event-feed.ts';
import { formatEventLine, getEventScope } from './events.ts';
import type { Engine, World } from './model.ts';
import { type Filters, parseFilters } from './query.ts';

const VALID_FILTERS = [
  'config',
  'container',
  'daemon',
  'event',
  'image',
  'label',
  'network',
  'node',
  'plugin',
  'scope',
  'secret',
  'service',
  'type',
  'volume',
];

const parseTimestamp = (text: string): bigint | undefined => {
  if (text === '' || text === '0') return undefined;
  const [, seconds, fraction = ''] = /^(\d+)(?:\.(\d{1,9}))?$/.exec(text) ?? [];
  if (seconds !== undefined) return BigInt(seconds) * 1_000_000_000n + BigInt(fraction.padEnd(9, '0'));
  const ms = Date.parse(text);
  if (Number.isNaN(ms))
    throw new ApiError(400, `failed to parse value as time or duration: ${JSON.stringify(text)}`);
  return BigInt(ms) * 1_000_000n;
};

const matchesFilters = (event: SwarmEvent, filters: Filters): boolean => {
  const matchesAny = (name: string, test: (value: string) => boolean): boolean =>
    filters.get(name)?.some(test) ?? true;
  return (
    matchesAny('type', (value) => value === event.type) &&
    matchesAny('event', (value) => event.action.startsWith(value)) &&
    matchesAny('scope', (value) => value === getEventScope(event)) &&
    matchesAny(
      'node',
      (value) => event.type === 'node' && (value === event.id || value === event.attributes.name),
    ) &&
    matchesAny(
      'service',
      (value) => event.type === 'service' && (value === event.id || value === event.attributes.name),
    ) &&
    matchesAny('label', () => false)
  );
};

/** Sends the headers immediately. The response ends only if `until` is set. */
export const streamEvents = (
  { clock }: World,
  engine: Engine,
  query: URLSearchParams,
  response: ServerResponse,
): void => {
  const filters = parseFilters(engine.profile, query, VALID_FILTERS);
  const since = parseTimestamp(query.get('since') ?? '');
  const until = parseTimestamp(query.get('until') ?? '');
  const send = (event: SwarmEvent): void => {
    if (matchesFilters(event, filters) && (until === undefined || event.timeNano <= until))
      response.write(formatEventLine(event));
  };
  response.writeHead(200, { 'Content-Type': 'application/json' });
  response.flushHeaders();
  if (since !== undefined) for (const event of engine.feed.recent()) if (event.timeNano >= since) send(event);
  const remainingMs = until === undefined ? undefined : Number(until / 1_000_000n) - clock.now().getTime();
  if (remainingMs !== undefined && remainingMs <= 0) {
    response.end();
    return;
  }
  const unsubscribe = engine.feed.subscribe(send);
  const cancel = remainingMs === undefined ? undefined : clock.after(remainingMs, () => response.end());
  response.on('close', () => {
    unsubscribe();
    cancel?.();
  });
};
