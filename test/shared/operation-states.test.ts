// Which progress the console and `skep op show` print next to the state of an operation.
import { expect, it } from 'vitest';
import { isProgressMisleading } from '../../shared/operation-states.ts';

it.each([
  ['FAILED', 2, true],
  ['FAILED', 1, false],
  ['RUNNING', 2, false],
  ['SUCCEEDED', 2, false],
])('%s with %i of 2 tasks is misleading: %s', (state, done, expected) =>
  expect(isProgressMisleading(state, { done, total: 2 })).toBe(expected),
);
