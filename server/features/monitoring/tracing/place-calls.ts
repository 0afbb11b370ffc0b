// Places an agent's engine calls on the timeline of their command. The agent has its own clock, so it reports
// only offsets from its start, not absolute times.
import type { EngineTimes } from '../../../../protocol/messages.ts';

export type PlacedCall = { method: string; path: string; status: number | null; start: number; end: number };

/** An agent may be faulty or compromised, so anything that does not look like an engine call is dropped. */
const isValidCall = ({ method, path, status, offsetMs, durationMs }: EngineTimes['calls'][number]): boolean =>
  /^(GET|POST|PUT|DELETE|HEAD)$/.test(method) &&
  /^(\/([a-z_]{1,40}|\{id\})){1,4}$/.test(path) &&
  (status === null || status === undefined || (status >= 100 && status <= 599)) &&
  offsetMs >= 0 &&
  durationMs >= 0;

const maxCalls = 100;

/**
 * Centers the calls within the command, assuming equal latency in both directions, and clamps them to its
 * bounds.
 * @param start the start of the command. All times are in milliseconds.
 */
export const placeEngineCalls = (
  { tookMs, calls }: EngineTimes,
  start: number,
  end: number,
): PlacedCall[] => {
  const clamp = (at: number): number => Math.min(Math.max(at, start), end);
  const agentStart = start + Math.max(0, end - start - Math.max(0, tookMs)) / 2;
  return calls
    .slice(0, maxCalls)
    .filter(isValidCall)
    .map(({ method, path, status, offsetMs, durationMs }) => ({
      method,
      path,
      status: status ?? null,
      start: clamp(agentStart + offsetMs),
      end: clamp(agentStart + offsetMs + durationMs),
    }));
};
