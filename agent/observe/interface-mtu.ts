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
    for (const path of listMtuPaths(name)) {
      const mtu = readNumber(path);
      if (mtu !== undefined) return [{ name, mtu }];
    }
    return [];
  });
}

function readNumber(file: string): number | undefined {
  try {
    const value = Number(readFileSync(file, 'utf8').trim());
    return Number.isInteger(value) && value > 0 ? value : undefined;
  } catch {
    return undefined;
  }
}
