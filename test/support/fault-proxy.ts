// A proxy between an agent and its server that injects faults into the connection or into single messages.
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { type RawData, WebSocket, WebSocketServer } from 'ws';
import type { Random } from './random.ts';

/** `up` is from the agent to the server. */
type Direction = 'up' | 'down';
/**
 * A message is sent twice, sent after the next one, followed by an older message from any earlier connection,
 * or truncated to invalid JSON. Changes that leave valid JSON are not simulated, because TLS prevents them.
 */
export type MessageFault = 'duplicate' | 'reorder' | 'replay' | 'corrupt';

export type FaultProxy = {
  /** The URL that the agent connects to. */
  url: string;
  /** Closes the connections gracefully. */
  cut(): void;
  /** Destroys the sockets without sending a close frame. */
  reset(): void;
  /**
   * Keeps the connections open but stops reading and forwarding, like a firewall that has dropped their
   * state.
   */
  freeze(frozen: boolean): void;
  /** Refuses new connections. */
  refuse(refused: boolean): void;
  /** Delays each message, preserving the order. */
  delayBy(ms: number): void;
  /** Limits the bandwidth in each direction. 0 means no limit. */
  slowTo(bytesPerSecond: number): void;
  /** Applies a fault to each message with this probability. 0 disables it. */
  disturb(fault: MessageFault, chance: number): void;
  /** Removes all faults and keeps the connections. */
  heal(): void;
  /** Returns how often each fault was injected, and how many messages passed. */
  counts(): Readonly<Record<MessageFault | 'passed', number>>;
  /** Returns all matches of the `collect` pattern in the relayed messages. */
  collected(): ReadonlySet<string>;
  close(): Promise<void>;
};

type Pipe = { agent: WebSocket; server: WebSocket };

const maxReplayHistory = 200;
/**
 * Matches the messages that a network without TLS could replay or reorder without changing the facts, which
 * excludes state reports.
 */
const isCommandMessage = (direction: Direction, text: string): boolean =>
  direction === 'down' ? text.includes('"type":"next"') : /\b(?:complete|attach)\(/.test(text);

const getRawSocket = (socket: WebSocket): { pause(): void; resume(): void } | null =>
  (socket as unknown as { _socket: ReturnType<typeof getRawSocket> })._socket ?? null;

/**
 * @param path the unix socket to listen on, at most 108 characters.
 * @param server the URL of the server's agent endpoint.
 * @param collect a pattern to record from the messages, for example secrets that must not be found anywhere
 * later.
 */
export const createFaultProxy = async ({
  path,
  server,
  random,
  collect,
}: {
  path: string;
  server: string;
  random: Random;
  collect?: RegExp;
}): Promise<FaultProxy> => {
  const pipes = new Set<Pipe>();
  const history: Record<Direction, string[]> = { up: [], down: [] };
  const chances: Record<MessageFault, number> = { duplicate: 0, reorder: 0, replay: 0, corrupt: 0 };
  const counts = { duplicate: 0, reorder: 0, replay: 0, corrupt: 0, passed: 0 };
  const collected = new Set<string>();
  let frozen = false;
  let refused = false;
  let delayMs = 0;
  let bytesPerSecond = 0;

  const shouldInject = (fault: MessageFault): boolean => {
    if (chances[fault] === 0 || random.next() >= chances[fault]) return false;
    counts[fault] += 1;
    return true;
  };

  /** Forwards the messages of one direction of a connection sequentially. */
  const relay = (from: WebSocket, to: WebSocket, direction: Direction): void => {
    let queue: Promise<void> = Promise.resolve();
    let heldBack: string | null = null;
    const send = (frame: string | Buffer): void => {
      if (to.readyState === WebSocket.OPEN) to.send(frame);
    };
    const forward = async (text: string | Buffer): Promise<void> => {
      if (delayMs > 0) await delay(delayMs);
      if (bytesPerSecond > 0) await delay((text.length / bytesPerSecond) * 1_000);
      counts.passed += 1;
      // The bytes of a volume are only delayed.
      if (typeof text !== 'string') return send(text);
      for (const match of collect ? text.matchAll(collect) : []) collected.add(match[0]);
      if (shouldInject('corrupt')) return send(text.slice(0, random.below(text.length)));
      const isCommand = isCommandMessage(direction, text);
      if (isCommand && heldBack === null && shouldInject('reorder')) {
        heldBack = text;
        // If no other message follows, this one is only delayed.
        setTimeout(() => {
          if (heldBack !== text) return;
          heldBack = null;
          send(text);
        }, 200);
        return;
      }
      send(text);
      if (isCommand && shouldInject('duplicate')) send(text);
      if (heldBack !== null) send(heldBack);
      heldBack = null;
      const replayable = history[direction];
      if (replayable.length > 0 && shouldInject('replay')) send(random.pick(replayable));
      if (isCommand) replayable.push(text);
      if (replayable.length > maxReplayHistory) replayable.shift();
    };
    from.on('message', (data: RawData, isBinary) => {
      const frame = isBinary && Buffer.isBuffer(data) ? data : data.toString();
      queue = queue.then(() => forward(frame));
    });
  };

  const http = createServer();
  const sockets = new WebSocketServer({ noServer: true, perMessageDeflate: false, maxPayload: 2 ** 24 });
  http.on('upgrade', (request, socket, head) => {
    if (refused || frozen) {
      socket.destroy();
      return;
    }
    const protocols =
      request.headers['sec-websocket-protocol']?.split(',').map((protocol) => protocol.trim()) ?? [];
    const upstream = new WebSocket(server, protocols, { perMessageDeflate: false });
    upstream.once('error', () => socket.destroy());
    upstream.once('open', () =>
      sockets.handleUpgrade(request, socket, head, (agent) => {
        const pipe = { agent, server: upstream };
        pipes.add(pipe);
        relay(agent, upstream, 'up');
        relay(upstream, agent, 'down');
        for (const [side, peer] of [
          [agent, upstream],
          [upstream, agent],
        ] as const) {
          side.on('error', () => undefined);
          side.once('close', (code, reason) => {
            pipes.delete(pipe);
            // 1005 and 1006 mean that there was no close code, and must not be sent.
            if (code === 1005 || code === 1006) peer.terminate();
            else peer.close(code, reason);
          });
        }
        if (frozen) for (const end of [agent, upstream]) getRawSocket(end)?.pause();
      }),
    );
  });
  await new Promise<void>((resolve, reject) => {
    http.once('error', reject).listen(path, resolve);
  });

  const listSockets = (): WebSocket[] =>
    [...pipes].flatMap(({ agent, server: upstream }) => [agent, upstream]);
  const freeze = (isEnabled: boolean): void => {
    frozen = isEnabled;
    for (const end of listSockets()) {
      if (isEnabled) getRawSocket(end)?.pause();
      else getRawSocket(end)?.resume();
    }
  };
  const reset = (): void => {
    for (const end of listSockets()) end.terminate();
  };

  return {
    url: `ws+unix:${path}:/agent`,
    cut: () => {
      for (const end of listSockets()) end.close(1001);
    },
    reset,
    freeze,
    refuse: (isEnabled) => {
      refused = isEnabled;
    },
    delayBy: (ms) => {
      delayMs = ms;
    },
    slowTo: (limit) => {
      bytesPerSecond = limit;
    },
    disturb: (fault, chance) => {
      chances[fault] = chance;
    },
    heal: () => {
      refused = false;
      delayMs = 0;
      bytesPerSecond = 0;
      for (const fault of Object.keys(chances) as MessageFault[]) chances[fault] = 0;
      freeze(false);
    },
    counts: () => ({ ...counts }),
    collected: () => collected,
    close: async () => {
      refused = true;
      for (const end of listSockets()) end.terminate();
      await new Promise((resolve) => http.close(resolve));
    },
  };
};
