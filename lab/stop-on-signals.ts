// Ends a program that runs a lab when the user presses Ctrl-C.
import type { Lifetime } from './lifetime.ts';

/** Stops everything on the first signal, and exits immediately on the second. */
export const stopOnSignals = (lifetime: Lifetime): void => {
  let firstSignalAt: number | null = null;
  const onSignal = (signal: NodeJS.Signals): void => {
    // npm forwards the terminal's Ctrl-C, so it arrives twice. The duplicate must not count as a second
    // signal.
    if (firstSignalAt !== null && performance.now() - firstSignalAt < 500) return;
    if (firstSignalAt !== null) {
      console.log('forced: what is left of engines is removed at the next start');
      process.exit(1);
    }
    firstSignalAt = performance.now();
    console.log('\nstopping agents, server and engines … (press Ctrl-C again to force)');
    lifetime.end().then(
      () => {
        console.log('stopped');
        process.exit(signal === 'SIGINT' ? 130 : 143);
      },
      (error: unknown) => {
        console.error('could not stop everything:', error);
        process.exit(1);
      },
    );
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, onSignal);
  // A closed pipe (`npm run demo | head`) must not crash the program and leave engines behind.
  process.stdout.on('error', () => undefined);
};
