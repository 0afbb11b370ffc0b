// Listens to the engine's swarm events, and looks at once at the node of each: an event is lossy and never a fact.

import type { Readable } from 'node:stream';
import type { ContainerEvent, RequestInput } from '../../protocol/messages.ts';
import type { Clock } from '../../shared/clock.ts';
import { parseJson } from '../../shared/json.ts';
import { CommandFailure } from '../commands/failure.ts';
import type { Engine } from '../engine/engine.ts';
import { eventSchema } from '../engine/engine-shapes.ts';
import type { NodeCache } from '../engine/last-read.ts';
import type { Log } from '../log.ts';
import { toContainerEvent } from './task-container.ts';

/** A dead engine can leave its stream open and silent: `_ping` tells. */
const pingMs = 10_000;
const retryMs = 1000;
/** Events this close together become one hint. In real time, as the next two. */
const gatherMs = 50;
/** A node that is not read by then is hinted at: the server reads for itself. */
const readWithinMs = 50;
const longestLine = 1024 * 1024;
/** More nodes than these at once, as when a rack fails, are cheaper to list: the server does. */
const looksAtOnce = 8;

/**
 * Keeps an event stream open until `signal` aborts; then resolves. Each time the stream begins there is a notice with
 * `gap`, since events before it are lost. An event becomes a notice with its node, or a hint alone where the node cannot
 * be read in time.
 *
 * @param lastRead - what the server hears with the result of a command is not read and told again
 * @param onBreak - the stream ended: an engine that stops ends its streams, while it still answers whatever else it is asked
 * @param onNotice - resolves when the server has it: only then the same node is looked at again
 */
export async function watchEvents({
  engine,
  lastRead,
  onNotice,
  onBreak = () => {},
  log,
  signal,
  clock,
}: {
  engine: Engine;
  lastRead: NodeCache;
  onNotice: (notice: RequestInput<'notice'>) => Promise<void>;
  onBreak?: () => void;
  log: Log;
  signal: AbortSignal;
  clock: Clock;
}): Promise<void> {
  /** Named by events, and the server was not told yet. */
  const gathered = new Set<string>();
  /** The kinds of other objects that events named: services, networks, secrets, configs. */
  const objects = new Set<string>();
  const services = new Set<string>();
  let containers: ContainerEvent[] = [];
  /** Being looked at; true: named again since the look began. */
  const looks = new Map<string, boolean>();
  let timer: NodeJS.Timeout | undefined;
  const flush = (): void => {
    clearTimeout(timer);
    timer = undefined;
    if (gathered.size > 0) void onNotice({ nodes: [...gathered], gap: false, seen: [] });
    gathered.clear();
    const others = { objects: [...objects], services: [...services], containers };
    if (objects.size + containers.length > 0) void onNotice({ nodes: [], gap: false, seen: [], ...others });
    objects.clear();
    services.clear();
    containers = [];
  };
  const hint = (id: string): void => {
    gathered.add(id);
    flush();
  };
  const look = async (id: string): Promise<void> => {
    looks.set(id, false);
    let isHinted = false;
    const late = setTimeout(() => {
      isHinted = true;
      hint(id);
    }, readWithinMs);
    const node = await engine.node(id).catch(() => undefined);
    clearTimeout(late);
    // Also answered for a hostname or the beginning of an id.
    if (node?.ID === id) {
      const isReported = lastRead.isReported(node);
      // Whoever writes it next writes over this version.
      lastRead.one(node, isReported);
      if (!isReported) await onNotice({ nodes: [id], gap: false, seen: [node] });
    } else if (!isHinted) hint(id);
    const isNamedAgain = looks.get(id) === true;
    looks.delete(id);
    if (isNamedAgain) hear(id);
  };
  const hear = (id: string): void => {
    if (looks.has(id)) looks.set(id, true);
    else if (looks.size < looksAtOnce) void look(id);
    else {
      gathered.add(id);
      timer ??= setTimeout(flush, gatherMs);
    }
  };
  const gather = (line: string): void => {
    const event = eventSchema.safeParse(parseJson(line));
    if (!event.success) return;
    const { Type: type, Actor: actor, scope } = event.data;
    if (type === 'node') {
      if (!lastRead.consumeOwnEvent(actor.ID)) hear(actor.ID);
      return;
    }
    const happened = type === 'container' ? toContainerEvent(event.data) : null;
    if (happened) containers.push(happened);
    else if (scope === 'swarm') objects.add(type.toUpperCase());
    else return;
    if (type === 'service') services.add(actor.ID);
    timer ??= setTimeout(flush, gatherMs);
  };

  /** The engine itself ended the stream, or took no more calls. */
  let isEngineGone = false;
  const follow = async (): Promise<void> => {
    isEngineGone = false;
    const dead = new AbortController();
    const stream = await engine.swarmEvents(AbortSignal.any([signal, dead.signal]));
    isEngineGone = true;
    void onNotice({ nodes: [], gap: true, seen: [] });
    const stopPings = clock.every(pingMs, () =>
      engine.ping().catch((error: unknown) => {
        if (dead.signal.aborted) return;
        // An engine that answers late was not stopped: the stream is ended here, not there.
        isEngineGone = !(error instanceof CommandFailure && error.code === 'ENGINE_TIMEOUT');
        dead.abort();
      }),
    );
    try {
      for await (const line of linesOf(stream)) gather(line);
    } finally {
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

// Chunks are cut anywhere, also inside a character.
async function* linesOf(stream: Readable): AsyncGenerator<string> {
  stream.setEncoding('utf8');
  let rest = '';
  for await (const chunk of stream) {
    const lines = `${rest}${chunk}`.split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > longestLine) throw new Error('an event without an end');
    yield* lines;
  }
}
