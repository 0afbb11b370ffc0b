// Which networks of a stack are checked, and what a team learns from the warnings.
import { expect, it } from 'vitest';
import { warnOfNewNetworks } from '../../../../../server/features/deploy/stacks/plan/network-warnings.ts';

const deps: any = { clusters: { find: () => null }, hosts: { list: () => [] } };
const existing: any[] = [{ name: 'payroll_db', subnets: [{ subnet: '10.5.0.0/24' }] }];

const listMessages = (subnets: Record<string, string>, isLimited = false): string[] => {
  const networks = Object.entries(subnets).map(([name, Subnet]) => ({
    name,
    place: null,
    spec: { Driver: 'overlay', IPAM: { Config: [{ Subnet }] } },
  }));
  return warnOfNewNetworks(deps, 'c1', { networks } as any, { existing, isLimited }).map(
    ({ message }) => message,
  );
};

it('ignores existing networks, and subnets that Docker chooses', () => {
  expect(listMessages({ payroll_db: '10.5.0.0/24', a: '0.0.0.0/24', b: '0.0.0.0/24' })).toEqual([]);
});

it('warns once of two new networks that overlap', () => {
  expect(listMessages({ a: '10.6.0.0/16', b: '10.6.1.0/24' })).toEqual([
    expect.stringMatching(/^b: .* of network a,/),
  ]);
});

it('does not name the network of another stack to a team', () => {
  expect(listMessages({ a: '10.0.0.0/8' })).toEqual([expect.stringContaining('payroll_db')]);
  expect(listMessages({ a: '10.0.0.0/8' }, true)).toEqual([
    'a: its subnet is already in use. Choose another subnet',
  ]);
});
