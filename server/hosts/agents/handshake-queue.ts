// Admits connecting agents a few hundred at a time. If thousands were admitted at once, each step of one handshake
// would wait for that step of all others, and most would be closed as unidentified before their turn.

const maxHandshakes = 400;
/** A peer that is silent for this long gives up its place, so that idle sockets cannot keep agents out. */
const maxIdleMs = 500;

export type Handshake = {
  /** Counts the messages that the server has received but not yet handled. The peer is not idle while there are any. */
  pendingMessages: number;
  /** Gives the place to the next connection. Further calls do nothing. */
  end(): void;
};

export const createHandshakeQueue = () => {
  const waiting = new Set<(handshake: Handshake) => void>();
  let active = 0;

  const start = (run: (handshake: Handshake) => void): void => {
    active += 1;
    let hasEnded = false;
    const handshake: Handshake = {
      pendingMessages: 0,
      end: () => {
        if (hasEnded) return;
        hasEnded = true;
        clearTimeout(timer);
        active -= 1;
        // A microtask, because a long run of closed sockets would otherwise end each other recursively.
        queueMicrotask(startNext);
      },
    };
    const timer: NodeJS.Timeout = setTimeout(
      () => (handshake.pendingMessages > 0 ? timer.refresh() : handshake.end()),
      maxIdleMs,
    ).unref();
    run(handshake);
  };
  const startNext = (): void => {
    const [next] = waiting;
    if (!next || active >= maxHandshakes) return;
    waiting.delete(next);
    start(next);
  };

  return {
    add: (run: (handshake: Handshake) => void): void => {
      waiting.add(run);
      startNext();
    },
  };
};
