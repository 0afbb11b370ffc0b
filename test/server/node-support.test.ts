// The server warns of a Node.js that no longer gets security fixes.
import { expect, it } from 'vitest';
import { findNodeWarnings } from '../../server/platform/node-support.ts';

it.each([
  ['20.19.0', '2027-01-02', 1],
  ['22.3.0', '2027-01-02', 0],
  ['22.3.0', '2027-05-02', 1],
  ['25.1.0', '2027-01-02', 1],
  ['24.1.0', '2027-01-02', 0],
  ['30.0.0', '2030-01-02', 0],
])('Node.js %s on %s gets %i warnings', (version, date, count) => {
  expect(findNodeWarnings(version, new Date(date))).toHaveLength(count);
});
