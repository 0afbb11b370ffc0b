// Preloaded into a server process so that a test can freeze its clock: see frozen-clock.ts.
const { existsSync } = require('node:fs');

const file = process.env.TEST_FROZEN_CLOCK_FILE ?? '';
const readDate = Date.now;
const readMonotonic = performance.now.bind(performance);
/** @type {{ startDate: number, date: number, monotonic: number } | null} */
let frozen = null;
let hasTicked = false;
let lagMs = 0;

/** The time stands still from the first reading after the file appeared. */
const readFrozen = () => {
  if (existsSync(file))
    frozen ??= { startDate: readDate(), date: readDate(), monotonic: readMonotonic() - lagMs };
  else if (frozen) {
    lagMs = Math.min(lagMs + frozen.date - frozen.startDate, readMonotonic() - frozen.monotonic);
    frozen = null;
  }
  return frozen;
};
Date.now = () => {
  const time = readFrozen();
  if (!time) return readDate();
  if (!hasTicked) {
    time.date = Math.min(time.date + 1, readDate());
    hasTicked = true;
    setImmediate(() => {
      hasTicked = false;
    });
  }
  return time.date;
};
performance.now = () => readFrozen()?.monotonic ?? readMonotonic() - lagMs;
