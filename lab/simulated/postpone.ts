// Lets a test postpone a transition, so that the test can act first even on a slow machine.
import type { Transition, World } from './model.ts';

/** How often a postponed transition checks whether it was released, in model milliseconds. */
export const POLL_MS = 200;

/** Like `world.clock.after`, but `action` also waits until no test holds `transition`. @returns a function that cancels it. */
export const scheduleTransition = (
  world: World,
  transition: Transition,
  delayMs: number,
  action: () => void,
): (() => void) => {
  const runUnlessHeld = (): void => {
    if (world.held.has(transition)) cancel = world.clock.after(POLL_MS, runUnlessHeld);
    else action();
  };
  let cancel = world.clock.after(delayMs, runUnlessHeld);
  return () => cancel();
};
