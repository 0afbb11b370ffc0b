// Which machine a mistyped name may mean.
import { expect, it } from 'vitest';
import { suggestMachineName } from '../../shared/similar-names.ts';

it.each([
  ['web3', 'web-3'],
  ['wbe-2', 'web-2'],
  ['web-03', 'web-3'],
  ['gatewya', 'gateway'],
  ['web-4', null],
  ['web-23', null],
])('suggests for %s: %s', (input, expected) => {
  expect(suggestMachineName(input, ['web-2', 'web-3', 'gateway'])).toBe(expected);
});
