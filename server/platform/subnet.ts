// Validates, normalizes and compares subnets in CIDR notation.
import { BlockList, isIP, isIPv4, SocketAddress } from 'node:net';

const parseCidr = (text: string): { address: string; length: number; family: 'ipv4' | 'ipv6' } | null => {
  const [, address = '', digits = ''] = /^([^/]+)\/(\d{1,3})$/.exec(text) ?? [];
  const version = isIP(address);
  const length = Number(digits);
  // A zone (`fe80::1%eth0`) is only meaningful on one machine.
  if (version === 0 || address.includes('%') || length > (version === 4 ? 32 : 128)) return null;
  return { address, length, family: version === 4 ? 'ipv4' : 'ipv6' };
};

export const isCidr = (text: string): boolean => parseCidr(text) !== null;

const addressToBits = (address: string, family: 'ipv4' | 'ipv6'): bigint => {
  const width = family === 'ipv4' ? 8n : 16n;
  if (family === 'ipv4') return address.split('.').reduce((bits, part) => (bits << width) + BigInt(part), 0n);
  // The last 32 bits may be in IPv4 notation.
  const hex = address.replace(/(\d+)\.(\d+)\.(\d+)\.(\d+)$/, (_, ...[a, b, c, d]: string[]) =>
    [Number(a) * 256 + Number(b), Number(c) * 256 + Number(d)].map((part) => part.toString(16)).join(':'),
  );
  const [head = '', tail] = hex.split('::');
  const splitGroups = (text: string): string[] => (text === '' ? [] : text.split(':'));
  const after = splitGroups(tail ?? '');
  const zeros = Array<string>(tail === undefined ? 0 : 8 - splitGroups(head).length - after.length).fill('0');
  return [...splitGroups(head), ...zeros, ...after].reduce(
    (bits, part) => (bits << width) + BigInt(`0x${part}`),
    0n,
  );
};

const bitsToAddress = (bits: bigint, family: 'ipv4' | 'ipv6'): string => {
  const [width, count, base] = family === 'ipv4' ? [8n, 4, 10] : [16n, 8, 16];
  const parts = Array.from({ length: count }, (_, index) =>
    ((bits >> (width * BigInt(count - 1 - index))) & ((1n << width) - 1n)).toString(base),
  );
  return normalizeAddress(parts.join(family === 'ipv4' ? '.' : ':'));
};

/** Formats an address as Docker does: `FD00:1::` becomes `fd00:1::`. */
export const normalizeAddress = (address: string): string =>
  isIPv4(address) ? address : new SocketAddress({ address, family: 'ipv6' }).address;

/** Formats a subnet as Docker does: `10.20.0.5/24` becomes `10.20.0.0/24`. */
export const normalizeSubnet = (text: string): string => {
  const subnet = parseCidr(text);
  if (!subnet) return text;
  const { family, length } = subnet;
  const hostBits = BigInt((family === 'ipv4' ? 32 : 128) - length);
  const bits = (addressToBits(normalizeAddress(subnet.address), family) >> hostBits) << hostBits;
  return `${bitsToAddress(bits, family)}/${length}`;
};

/** Whether the subnet contains the address or the entire other subnet. Returns false if either is invalid. */
export const subnetContains = (subnet: string, inner: string): boolean => {
  const outer = parseCidr(subnet);
  const other =
    parseCidr(inner) ?? (isIP(inner) === 0 ? null : { address: inner, length: 128, family: null });
  if (outer === null || other === null || other.length < outer.length) return false;
  const family = isIPv4(other.address) ? 'ipv4' : 'ipv6';
  if (family !== outer.family) return false;
  const list = new BlockList();
  list.addSubnet(outer.address, outer.length, outer.family);
  return list.check(other.address, family);
};

/** Two subnets overlap if the larger one contains the smaller one. */
export const subnetsOverlap = (a: string, b: string): boolean => subnetContains(a, b) || subnetContains(b, a);

/** From Engine 29, a subnet such as `0.0.0.0/24` asks Docker to choose one of that size. */
export const isUnspecifiedSubnet = (subnet: string): boolean =>
  /^(?:0\.0\.0\.0|::)\//.test(normalizeSubnet(subnet));

/** Whether a network that was requested with one subnet may have got the other. */
export const satisfiesSubnet = (requested: string, actual: string): boolean => {
  if (normalizeSubnet(requested) === actual) return true;
  const [desired, chosen] = [parseCidr(requested), parseCidr(actual)];
  if (!desired || !chosen || !isUnspecifiedSubnet(requested)) return false;
  return desired.family === chosen.family && (desired.length === 0 || desired.length === chosen.length);
};
