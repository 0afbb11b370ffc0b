// Preloaded into a server process so that a test can freeze its clock: see frozen-clock.ts.
const { existsSync } = require('node:fs');

const file = process.env.TEST_FROZEN_CLOCK_FILE;
const readDate = Date.now;
const readMonotonic = performance.now.bind(performance);
let frozen = null;
let hasTicked = false;

/** The time stands still from the first reading after the file appeared. */
const readFrozen = () => {
  frozen = existsSync(file) ? (frozen ?? { date: readDate(), monotonic: readMonotonic() }) : null;
  return frozen;
};
Date.now = () => {
  if (!readFrozen()) return readDate();
  if (!hasTicked) {
    frozen.date = Math.min(frozen.date + 1, readDate());
    hasTicked = true;
    setImmediate(() => {
      hasTicked = false;
    });
  }
  return frozen.date;
};
performance.now = () => readFrozen()?.monotonic ?? readMonotonic();
