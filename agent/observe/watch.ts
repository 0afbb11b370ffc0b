// Follows the engine's swarm events. Events are lossy and only hints, so the node of each one is read
// immediately.

import type { ContainerEvent, RequestInput } from '../../protocol/messages.ts';
import type { Clock } from '../../shared/clock.ts';
import { parseJson } from '../../shared/json.ts';
import { CommandFailure } from '../commands/failure.ts';
import type { Engine } from '../engine/engine.ts';
import { type EngineEvent, eventSchema } from '../engine/engine-schemas.ts';
import type { NodeCache } from '../engine/node-cache.ts';
import { readLines } from '../engine/read-lines.ts';
import type { Log } from '../log.ts';
import { toContainerEvent } from './task-container.ts';

/** A dead engine can leave its stream open and silent, which `_ping` detects. */
const pingMs = 10_000;
const retryMs = 1000;
/** Events within this time are batched into one hint. This and the next delay use real time. */
const batchMs = 50;
/** If a node is not read within this time, the server gets only a hint and reads the node itself. */
const readTimeoutMs = 50;
/** When more nodes change at once, as when a rack fails, it is cheaper for the server to list them. */
const maxConcurrentReads = 8;

/**
 * Keeps an event stream open until `signal` aborts, then resolves. Each new stream sends a notice with `gap`,
 * because earlier events are lost. An event becomes a notice with its node, or only a hint if the node cannot
 * be read in time.
 *
 * @param lastRead - avoids reading and reporting a node that the server receives in a command result
 * @param onOpen - called for each new stream, with a signal that aborts at its end
 * @param onBreak - called when the stream ends. A stopping engine ends its streams while it still responds to
 * other requests.
 * @param onEvent - called at once for every event, also for those that the agent has caused
 * @param onNotice - resolves when the server has the notice. The same node is not read again before that.
 */
export async function watchEvents({
  engine,
  lastRead,
  onNotice,
  onOpen = () => {},
  onBreak = () => {},
  onEvent = () => {},
  log,
  signal,
  clock,
}: {
  engine: Engine;
  lastRead: NodeCache;
  onNotice: (notice: RequestInput<'notice'>) => Promise<void>;
  onOpen?: (ended: AbortSignal) => void;
  onBreak?: () => void;
  onEvent?: (event: EngineEvent) => void;
  log: Log;
  signal: AbortSignal;
  clock: Clock;
}): Promise<void> {
  /** Nodes with events that have not been reported yet. */
  const pendingNodes = new Set<string>();
  /** The kinds of other objects with events: services, networks, secrets and configs. */
  const objects = new Set<string>();
  const services = new Set<string>();
  let containers: ContainerEvent[] = [];
  /** The nodes being read. True means that another event arrived since the read started. */
  const activeReads = new Map<string, boolean>();
  let timer: NodeJS.Timeout | undefined;
  const flush = (): void => {
    clearTimeout(timer);
    timer = undefined;
    if (pendingNodes.size > 0) void onNotice({ nodes: [...pendingNodes], gap: false, seen: [] });
    pendingNodes.clear();
    const others = { objects: [...objects], services: [...services], containers };
    if (objects.size + containers.length > 0) void onNotice({ nodes: [], gap: false, seen: [], ...others });
    objects.clear();
    services.clear();
    containers = [];
  };
  const hint = (id: string): void => {
    pendingNodes.add(id);
    flush();
  };
  const readNode = async (id: string): Promise<void> => {
    activeReads.set(id, false);
    let isHinted = false;
    const hintTimer = setTimeout(() => {
      isHinted = true;
      hint(id);
    }, readTimeoutMs);
    const node = await engine.node(id).catch(() => undefined);
    clearTimeout(hintTimer);
    // The engine also matches a hostname or an id prefix.
    if (node?.ID === id) {
      const isReported = lastRead.isReported(node);
      // The next update of the node can use this version.
      lastRead.cacheNode(node, isReported);
      if (!isReported) await onNotice({ nodes: [id], gap: false, seen: [node] });
    } else if (!isHinted) hint(id);
    const hasNewEvent = activeReads.get(id) === true;
    activeReads.delete(id);
    if (hasNewEvent) onNodeEvent(id);
  };
  const onNodeEvent = (id: string): void => {
    if (activeReads.has(id)) activeReads.set(id, true);
    else if (activeReads.size < maxConcurrentReads) void readNode(id);
    else {
      pendingNodes.add(id);
      timer ??= setTimeout(flush, batchMs);
    }
  };
  const handleLine = (line: string): void => {
    const event = eventSchema.safeParse(parseJson(line));
    if (!event.success) return;
    onEvent(event.data);
    const { Type: type, Actor: actor, scope } = event.data;
    if (type === 'node') {
      if (!lastRead.consumeOwnEvent(actor.ID)) onNodeEvent(actor.ID);
      return;
    }
    const containerEvent = type === 'container' ? toContainerEvent(event.data) : null;
    if (containerEvent) containers.push(containerEvent);
    else if (scope === 'swarm') objects.add(type.toUpperCase());
    else return;
    if (type === 'service') services.add(actor.ID);
    timer ??= setTimeout(flush, batchMs);
  };

  /** True if the engine itself ended the stream or stopped accepting calls. */
  let isEngineGone = false;
  const follow = async (): Promise<void> => {
    isEngineGone = false;
    const streamAbort = new AbortController();
    const stream = await engine.swarmEvents(AbortSignal.any([signal, streamAbort.signal]));
    isEngineGone = true;
    const ended = new AbortController();
    onOpen(ended.signal);
    void onNotice({ nodes: [], gap: true, seen: [] });
    const stopPings = clock.every(pingMs, () =>
      engine.ping().catch((error: unknown) => {
        if (streamAbort.signal.aborted) return;
        // A slow engine has not stopped: in that case the agent ends the stream, not the engine.
        isEngineGone = !(error instanceof CommandFailure && error.code === 'ENGINE_TIMEOUT');
        streamAbort.abort();
      }),
    );
    try {
      for await (const line of readLines(stream)) handleLine(line);
    } finally {
      ended.abort();
      stopPings();
      stream.destroy();
    }
  };

  while (!signal.aborted) {
    await follow().catch((error: unknown) => {
      if (!signal.aborted) log.debug({ error: String(error) }, 'the event stream broke');
    });
    if (isEngineGone && !signal.aborted) onBreak();
    await clock.delay(retryMs, signal);
  }
  clearTimeout(timer);
}
