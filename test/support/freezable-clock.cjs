// Preloaded into a server process so that a test can freeze its clock: see frozen-clock.ts.
const { existsSync } = require('node:fs');

const file = process.env.TEST_FROZEN_CLOCK_FILE ?? '';
const readDate = Date.now;
const readMonotonic = performance.now.bind(performance);
/** @type {{ date: number, monotonic: number } | null} */
let frozen = null;
let hasTicked = false;

/** The time stands still from the first reading after the file appeared. */
const readFrozen = () => {
  frozen = existsSync(file) ? (frozen ?? { date: readDate(), monotonic: readMonotonic() }) : null;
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
performance.now = () => readFrozen()?.monotonic ?? readMonotonic();
