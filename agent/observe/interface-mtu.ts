// The MTU of each network interface of this host.

import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import type { InterfaceMtu } from '../../protocol/results/probes.ts';

// /proc/sys/net reflects the reader's network namespace, and /sys the one in which it was mounted. They
// differ for an agent that was moved into another namespace. The first path is absent if IPv6 is disabled.
const listMtuPaths = (name: string): readonly string[] => [
  `/proc/sys/net/ipv6/conf/${name}/mtu`,
  `/sys/class/net/${name}/mtu`,
];

/** Lists the interfaces that have an address, omitting those whose MTU cannot be read. */
export function readInterfaceMtus(): InterfaceMtu[] {
  return Object.keys(networkInterfaces()).flatMap((name) => {
    const mtu = readMtu(name);
    return mtu === undefined ? [] : [{ name, mtu }];
  });
}

export function readMtu(interfaceName: string): number | undefined {
  for (const path of listMtuPaths(interfaceName)) {
    const mtu = readNumber(path);
    if (mtu !== undefined) return mtu;
  }
  return undefined;
}

/** Returns the name of the interface that has the address in the agent's own network namespace. */
export function findInterface(address: string): string | undefined {
  return Object.entries(networkInterfaces()).find(([, entries]) =>
    entries?.some((entry) => entry.address === address),
  )?.[0];
}

function readNumber(file: string): number | undefined {
  try {
    const value = Number(readFileSync(file, 'utf8').trim());
    return Number.isInteger(value) && value > 0 ? value : undefined;
  } catch {
    return undefined;
  }
}
