// The address that the console and `skep node ls` show for a node.
import { expect, it } from 'vitest';
import { getNodeAddress } from '../../shared/node-address.ts';

it.each([
  ['0.0.0.0', '10.0.0.1:2377', '10.0.0.1'],
  ['0.0.0.0', '[fd00::1]:2377', 'fd00::1'],
  ['10.0.0.2', '10.0.0.1:2377', '10.0.0.2'],
])('a manager at %s that advertises %s has the address %s', (address, advertised, expected) => {
  expect(getNodeAddress({ status: { address }, managerStatus: { address: advertised } })).toBe(expected);
});
