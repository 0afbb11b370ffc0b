// The fault of a host that gets a second address, which its route to the other nodes then prefers.
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import type { Fault } from './faults.ts';
import { listBrokenPaths } from './overlay.ts';

const getSecondAddress = ({ address, index }: LabHost): string =>
  address.replace(/\d+$/, String(140 + index));

const setRouteSource = (host: LabHost, source: string): Promise<string> => {
  const subnet = host.address.replace(/\d+$/, '0/24');
  return host.exec(`ip route replace ${subnet} dev eth0 proto kernel src ${source}`.split(' '));
};

export const secondSourceAddress: Fault = {
  canHitManager: true,
  inject: async ({ swarm, host }) => {
    await host.exec(['ip', 'addr', 'add', `${getSecondAddress(host)}/24`, 'dev', 'eth0']);
    await setRouteSource(host, getSecondAddress(host));
    expect(await listBrokenPaths(swarm)).toHaveLength(2);
  },
  isNamedBy: ({ kind, cause }) =>
    kind === 'SOURCE_ADDRESS_MISMATCH' && /advertises [\d.]+, .* come from [\d.]+\.14\d\b/.test(cause),
  healthCauses: ['SOURCE_ADDRESS_MISMATCH'],
  cleanUp: async ({ swarm, host }) => {
    await setRouteSource(host, host.address);
    for (const { address } of swarm.hosts) await host.exec(['ip', 'route', 'flush', `${address}/32`]);
    await host.exec(['ip', 'addr', 'del', `${getSecondAddress(host)}/24`, 'dev', 'eth0']);
  },
};
