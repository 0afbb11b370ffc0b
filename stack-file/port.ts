// Parses the short form of published ports: https://github.com/docker/go-connections/blob/main/nat/nat.go

export type Port = { mode?: string; target?: number; published?: number; protocol?: string };

/** Even an IPv6 address with a zone is shorter, and the address pattern backtracks on long strings. */
const maxAddressLength = 100;

const parsePortRange = (text: string): [number, number] => {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  const [from, to] = [Number(first), Number(last)];
  if (first === undefined || from > 65_535 || to > 65_535 || to < from)
    throw new Error(`${JSON.stringify(text)} is not a port or a range of ports`);
  return [from, to];
};

/**
 * Returns the ports, and the host address, which Docker ignores.
 * @param onCount is called before a range is expanded, and can throw to refuse it.
 * @throws Error
 */
export const parsePorts = (
  text: string,
  onCount?: (count: number) => void,
): { ports: Port[]; address: string | null } => {
  const parts = text.split(':');
  const [containerPorts = '', protocol = ''] = (parts.pop() ?? '').split('/');
  const hostPorts = parts.pop() ?? '';
  const address = parts.join(':');
  if (containerPorts === '') throw new Error(`${JSON.stringify(text)} has no port of the container`);
  if (protocol !== '' && !/^(tcp|udp|sctp)$/i.test(protocol))
    throw new Error(`the protocol ${protocol} is unknown; use tcp, udp or sctp`);
  const bareAddress = address.replace(/^\[(.*)\]$/, '$1');
  if (
    address.length > maxAddressLength ||
    (address !== '' && !/^(\d{1,3}(\.\d{1,3}){3}|[0-9a-f:.]*:[0-9a-f:.]*(%\w+)?)$/i.test(bareAddress))
  )
    throw new Error(`${JSON.stringify(address)} is not an IP address`);
  const [from, to] = parsePortRange(containerPorts);
  const [first, last] = hostPorts === '' ? [0, 0] : parsePortRange(hostPorts);
  if (hostPorts !== '' && to !== from && to - from !== last - first)
    throw new Error(`${hostPorts} and ${containerPorts} are ranges of different length`);
  const count = Math.max(to - from, last - first) + 1;
  onCount?.(count);
  const ports = Array.from({ length: count }, (_, index) => ({
    mode: 'ingress',
    protocol: protocol.toLowerCase() || 'tcp',
    target: from === to ? from : from + index,
    published: hostPorts === '' ? 0 : first + index,
  }));
  // Docker sorts the ports as strings. That order is visible when none of them is published.
  const sorted = ports
    .map((port) => ({ port, key: `${port.target}/` }))
    .sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0))
    .map(({ port }) => port);
  return { ports: sorted, address: address === '' ? null : address };
};
