// Lists the host's network interfaces. Node omits one that has lost its link, so a pulled cable would look like a lost address.

import { SocketAddress } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isDockerInterface } from '../../shared/docker-interface.ts';
import { readProcFile } from './engine-network.ts';

type Interfaces = Record<string, { address: string; cidr: string | null; internal: boolean }[] | undefined>;
type Sources = { listLinked: () => Interfaces; readTable: (name: string) => string | null };

function listAssignedAddresses(readTable: Sources['readTable']): string[] {
  const ipv4 = (readTable('fib_trie') ?? '').match(/[\d.]+(?=\n(?:\s+\/.*\n)*?\s+\/32 host LOCAL)/g) ?? [];
  const ipv6 = ((readTable('if_inet6') ?? '').match(/^[0-9a-f]{32}/gm) ?? []).map(
    (hex) => new SocketAddress({ address: hex.replace(/.{4}(?!$)/g, '$&:'), family: 'ipv6' }).address,
  );
  return [...ipv4, ...ipv6];
}

/** Returns a function that also lists the interfaces of its earlier calls, while the kernel still has their addresses. */
export function createInterfaceReader({ listLinked, readTable }: Sources): () => Interfaces {
  let previous: Interfaces = {};
  return () => {
    const interfaces = listLinked();
    const linked = Object.values(interfaces).flatMap((entries = []) => entries.map(({ address }) => address));
    for (const [name, entries = []] of Object.entries(previous)) {
      // Docker's own interfaces lose their link whenever their last container ends.
      if (name in interfaces || isDockerInterface(name)) continue;
      const assigned = listAssignedAddresses(readTable);
      const retained = entries.filter(
        ({ address }) => assigned.includes(address) && !linked.includes(address),
      );
      if (retained.length > 0) interfaces[name] = retained;
    }
    previous = interfaces;
    return interfaces;
  };
}

export const readInterfaces = createInterfaceReader({
  listLinked: networkInterfaces,
  readTable: readProcFile,
});
