// Admits connecting agents a few hundred at a time. If thousands were admitted at once, each step of one handshake
// would wait for that step of all others, and most would be closed as unidentified before their turn.

const maxHandshakes = 400;
/**
 * Silent peers give up their places when no handshake has succeeded for this long, so that idle sockets cannot keep
 * agents out. While some succeed, the others are only slow, and admitting more would slow them down further.
 */
const maxStallMs = 500;
const maxSilentIntervals = 10;

export type Handshake = {
  /** Counts the messages that the server has received but not yet handled. The peer is not idle while there are any. */
  pendingMessages: number;
  /** Ends the handshake of a peer that has proved its key. */
  succeed(): void;
  /** Gives the place to the next connection. Further calls do nothing. */
  end(): void;
};

export const createHandshakeQueue = () => {
  const waiting = new Set<(handshake: Handshake) => void>();
  let active = 0;
  let successCount = 0;

  const start = (run: (handshake: Handshake) => void): void => {
    active += 1;
    let hasEnded = false;
    const handshake: Handshake = {
      pendingMessages: 0,
      succeed: () => {
        successCount += 1;
        handshake.end();
      },
      end: () => {
        if (hasEnded) return;
        hasEnded = true;
        clearInterval(timer);
        active -= 1;
        // A microtask, because a long run of closed sockets would otherwise end each other recursively.
        queueMicrotask(startNext);
      },
    };
    let lastSuccessCount = successCount;
    let silentIntervals = 0;
    const timer = setInterval(() => {
      const isStalled = successCount === lastSuccessCount;
      lastSuccessCount = successCount;
      if (handshake.pendingMessages > 0) return;
      silentIntervals += 1;
      if (isStalled || silentIntervals >= maxSilentIntervals) handshake.end();
    }, maxStallMs).unref();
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
