// Published ports in their short form: https://github.com/docker/go-connections/blob/main/nat/nat.go

export type Port = { mode?: string; target?: number; published?: number; protocol?: string };

/** An IPv6 address with a zone is shorter, and the pattern for it backtracks on long texts. */
const maxAddressLength = 100;

const range = (text: string): [number, number] => {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  const [from, to] = [Number(first), Number(last)];
  if (first === undefined || from > 65_535 || to > 65_535 || to < from)
    throw new Error(`${JSON.stringify(text)} is not a port or a range of ports`);
  return [from, to];
};

/** `address`: what docker ignores. @throws Error */
export const parsePorts = (text: string): { ports: Port[]; address: string | null } => {
  const parts = text.split(':');
  const [inner = '', protocol = ''] = (parts.pop() ?? '').split('/');
  const outer = parts.pop() ?? '';
  const address = parts.join(':');
  if (inner === '') throw new Error(`${JSON.stringify(text)} has no port of the container`);
  if (protocol !== '' && !/^(tcp|udp|sctp)$/i.test(protocol))
    throw new Error(`the protocol ${protocol} is unknown; use tcp, udp or sctp`);
  const plain = address.replace(/^\[(.*)\]$/, '$1');
  if (
    address.length > maxAddressLength ||
    (address !== '' && !/^(\d{1,3}(\.\d{1,3}){3}|[0-9a-f:.]*:[0-9a-f:.]*(%\w+)?)$/i.test(plain))
  )
    throw new Error(`${JSON.stringify(address)} is not an IP address`);
  const [from, to] = range(inner);
  const [first, last] = outer === '' ? [0, 0] : range(outer);
  if (outer !== '' && to !== from && to - from !== last - first)
    throw new Error(`${outer} and ${inner} are ranges of different length`);
  const base = { mode: 'ingress', protocol: protocol.toLowerCase() || 'tcp' };
  const many = Math.max(to - from, last - first) + 1;
  const ports = Array.from({ length: many }, (_, index) => ({
    ...base,
    target: from === to ? from : from + index,
    published: outer === '' ? 0 : first + index,
  }));
  // docker sorts them as texts, which shows where none is published.
  ports.sort((a, b) => (`${a.target}/` < `${b.target}/` ? -1 : `${a.target}/` > `${b.target}/` ? 1 : 0));
  return { ports, address: address === '' ? null : address };
};
