// Subnets as users write them, and as engines return them.
import { expect, it } from 'vitest';
import { isCidr, normalizeSubnet, satisfiesSubnet } from '../../../server/platform/subnet.ts';

it.each([
  ['10.20.0.0/24', '10.20.0.0/24'],
  ['10.20.0.5/24', '10.20.0.0/24'],
  ['10.20.255.255/12', '10.16.0.0/12'],
  ['10.1.2.3/32', '10.1.2.3/32'],
  ['0.0.0.0/0', '0.0.0.0/0'],
  ['FD00:0001::/64', 'fd00:1::/64'],
  ['fd00:1:0:0:5::9/64', 'fd00:1::/64'],
  ['2001:db8::1/127', '2001:db8::/127'],
  ['::ffff:1.2.3.4/112', '::ffff:1.2.0.0/112'],
  ['::/0', '::/0'],
])('%s is %s', (written, answered) => expect(normalizeSubnet(written)).toBe(answered));

it('an address with a zone is not valid in a subnet', () => expect(isCidr('fe80::1%eth0/64')).toBe(false));

it.each([
  ['10.1.0.5/24', '10.1.0.0/24', true],
  ['10.1.0.0/24', '10.2.0.0/24', false],
  ['0.0.0.0/26', '10.0.6.0/26', true],
  ['0.0.0.0/26', '10.0.6.0/24', false],
  ['0.0.0.0/0', '10.0.6.0/24', true],
  ['::/64', 'fd00:1::/64', true],
  ['::/24', '10.0.6.0/24', false],
])('a request for %s is satisfied by %s: %s', (requested, actual, expected) => {
  expect(satisfiesSubnet(requested, actual)).toBe(expected);
});
