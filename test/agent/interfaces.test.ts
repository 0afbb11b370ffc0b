// An interface without a link keeps its addresses in the agent's reports, as long as the kernel has them.
import { expect, it } from 'vitest';
import { createInterfaceReader } from '../../agent/observe/interfaces.ts';

const tables = {
  fib_trie: [
    'Local:',
    '  +-- 10.0.0.0/24 2 0 2',
    '     |-- 10.0.0.0',
    '        /24 link UNICAST',
    '     |-- 10.0.0.2',
    '        /32 host LOCAL',
    '     |-- 10.0.0.4',
    '        /32 link UNICAST',
    '        /32 host LOCAL',
    '     |-- 10.0.0.9',
    '        /32 universe UNICAST',
    '     |-- 172.17.0.1',
    '        /32 host LOCAL',
    '',
  ].join('\n'),
  if_inet6: 'fd000000000000000000000000000002 04 40 00 82     eth1\n',
};

const toInterfaces = (addresses: Record<string, string>) =>
  Object.fromEntries(
    Object.entries(addresses).map(([name, address]) => [name, [{ address, cidr: null, internal: false }]]),
  );

it.each([
  ['an IPv4 address without a link', { eth1: '10.0.0.2' }, {}, { eth1: '10.0.0.2' }],
  ['an address with a second route', { eth1: '10.0.0.4' }, {}, { eth1: '10.0.0.4' }],
  ['an IPv6 address without a link', { eth1: 'fd00::2' }, {}, { eth1: 'fd00::2' }],
  ['a removed address', { eth1: '10.0.0.3' }, {}, {}],
  ['an address that is now only a route', { eth1: '10.0.0.9' }, {}, {}],
  ['a changed address', { eth1: '10.0.0.2' }, { eth1: '10.0.0.5' }, { eth1: '10.0.0.5' }],
  ['an address that has moved', { eth1: '10.0.0.2' }, { bond0: '10.0.0.2' }, { bond0: '10.0.0.2' }],
  ['a bridge of Docker without containers', { docker0: '172.17.0.1' }, {}, {}],
])('%s', (_, before, after, expected) => {
  let linked: Record<string, string> = before;
  const read = createInterfaceReader({
    listLinked: () => toInterfaces(linked),
    readTable: (name) => tables[name as keyof typeof tables],
  });
  expect(read()).toEqual(toInterfaces(before));
  linked = after;
  expect([read(), read()]).toEqual([toInterfaces(expected), toInterfaces(expected)]);
});
