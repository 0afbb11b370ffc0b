// Determines the address at which others reach a host: from user input, or as the only candidate.

import { isIP } from 'node:net';
import type { HostReport } from '../../protocol/report.ts';
import { isDockerInterface } from '../../shared/docker-interface.ts';
import { isLoopbackHost } from '../../shared/loopback.ts';
import { managerPort } from './preflight/pairs.ts';

type Address = HostReport['addresses'][number];

/** Returns an IP address or interface name without its port. */
export const stripPort = (text: string): string =>
  /^\[(.*)\](:\d+)?$/.exec(text)?.[1] ?? (text.split(':').length === 2 ? (text.split(':')[0] ?? text) : text);

/** Returns the port of a manager's address, or Docker's default if it has none. */
export const parseManagerPort = (address: string | null): number =>
  Number(address && stripPort(address) !== address && /:(\d+)$/.exec(address)?.[1]) || managerPort;

/**
 * Lists the IPv4 addresses at which others could reach the host, excluding loopback and Docker's own bridges.
 */
export const listCandidateAddresses = ({ addresses }: HostReport): Address[] =>
  addresses.filter(
    ({ address, interface: name }) =>
      address.includes('.') && !isLoopbackHost(address) && !isDockerInterface(name),
  );

/**
 * Returns the host's address if there is exactly one candidate. Docker also refuses to choose between
 * several.
 */
export const findOnlyAddress = (report: HostReport): string | null => {
  const found = listCandidateAddresses(report);
  return found.length === 1 ? (found[0]?.address ?? null) : null;
};

/**
 * Resolves an IP address or an interface name, for which it returns the first address. Returns null if the
 * input is neither an address nor an interface of this host.
 */
export const resolveHostAddress = (report: HostReport, input: string): string | null => {
  const bare = stripPort(input);
  if (isIP(bare)) return bare;
  const interfaceAddresses = report.addresses.filter(({ interface: name }) => name === bare);
  return (
    (interfaceAddresses.find(({ address }) => address.includes('.')) ?? interfaceAddresses[0])?.address ??
    null
  );
};

/** Whether the address identifies no single host: unspecified, loopback or link-local. */
export const isUnusableAddress = (address: string): boolean =>
  isLoopbackHost(address) || /^(0\.0\.0\.0|::|169\.254\..*|fe[89ab].*)$/i.test(address);

const ipv4ToNumber = (address: string): number =>
  address.split('.').reduce((bits, part) => bits * 256 + Number(part), 0);

/** Returns the host's IPv4 address that is in the same subnet as `other`, or null. */
export const findAddressInSameSubnet = (report: HostReport, other: string): string | null =>
  listCandidateAddresses(report).find(
    ({ address, prefixLength }) =>
      prefixLength > 0 &&
      Math.floor(ipv4ToNumber(address) / 2 ** (32 - prefixLength)) ===
        Math.floor(ipv4ToNumber(other) / 2 ** (32 - prefixLength)),
  )?.address ?? null;
