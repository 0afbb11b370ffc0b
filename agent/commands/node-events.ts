// Reads the node events that a manager's engine still has. It loses them at a restart.
import type { NodeEvent, NodeEventBuffer } from '../../protocol/results/cluster.ts';
import { parseJson } from '../../shared/json.ts';
import type { Engine } from '../engine/engine.ts';
import { eventSchema } from '../engine/engine-schemas.ts';
import { readLines } from '../engine/read-lines.ts';

/**
 * The engine responds from memory, and the read of the cluster waits for this. A busy machine gets as long as for any
 * other read, because the server asks only once after a gap.
 */
const timeoutMs = 5_000;

/**
 * Events of all types share a buffer of 256 (moby daemon/events). Those that arrive during the read displace
 * old ones without being counted, so a buffer that is almost full counts as full.
 */
const fullCount = 200;

const parseEvent = (line: string): NodeEvent[] => {
  const { data: event } = eventSchema.safeParse(parseJson(line));
  // The time has more digits than a JavaScript number can hold.
  const timeNano = /"timeNano":(\d+)/.exec(line)?.[1];
  if (event?.Type !== 'node' || timeNano === undefined) return [];
  return [
    { nodeId: event.Actor.ID, action: event.Action, attributes: event.Actor.Attributes ?? {}, timeNano },
  ];
};

/** Returns null if the events cannot be read. */
export async function readNodeEvents(engine: Engine, until: Date): Promise<NodeEventBuffer | null> {
  const events: NodeEvent[] = [];
  let count = 0;
  try {
    const stream = await engine.pastEvents(until, AbortSignal.timeout(timeoutMs));
    for await (const line of readLines(stream)) {
      count += 1;
      events.push(...parseEvent(line));
    }
    return { events, isFull: count >= fullCount };
  } catch {
    return null;
  }
}
