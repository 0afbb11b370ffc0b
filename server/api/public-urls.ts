// Determines the URLs for browsers and agents, from the settings or from this machine's address.

import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { isDockerInterface } from '../../shared/docker-interface.ts';
import type { Config } from '../config/config.ts';
import { isUnusableAddress } from '../hosts/addresses.ts';

/** Returns the network interface of the default route, or null if it is unknown. */
const findDefaultInterface = (): string | null => {
  try {
    const routes = readFileSync('/proc/net/route', 'utf8').split('\n');
    return (
      routes.map((line) => line.split('\t')).find(([, destination]) => destination === '00000000')?.[0] ??
      null
    );
  } catch {
    return null;
  }
};

/**
 * The result is empty if the process may not read the interfaces, as under the systemd unit of earlier
 * versions.
 */
const readInterfaces = (): ReturnType<typeof networkInterfaces> => {
  try {
    return networkInterfaces();
  } catch {
    return {};
  }
};

/** Returns an address that other machines can reach, or the loopback address if there is no network. */
export const getMachineAddress = (): string => {
  const defaultInterface = findDefaultInterface();
  const rank = (name: string, family: string): number =>
    (name === defaultInterface ? 0 : isDockerInterface(name) ? 4 : 2) + (family === 'IPv4' ? 0 : 1);
  const [first] = Object.entries(readInterfaces())
    .flatMap(([name, addresses]) =>
      (addresses ?? []).map(({ address, family }) => ({ address, rank: rank(name, family) })),
    )
    .filter(({ address }) => !isUnusableAddress(address))
    .sort((a, b) => a.rank - b.rank);
  return first?.address ?? '127.0.0.1';
};

/** Returns the host names and addresses for the certificate. */
export const getPublicNames = ({
  consoleUrl,
  host,
}: Pick<Config, 'consoleUrl' | 'host'>): readonly string[] => [
  ...(consoleUrl === null ? [] : [new URL(consoleUrl).hostname.replace(/^\[|\]$/g, '')]),
  ...(/^(0\.0\.0\.0|::)$/.test(host) ? [getMachineAddress()] : []),
];

/**
 * @param listenUrl the URL of the GraphQL endpoint, whose host can be 0.0.0.0.
 * @returns the URLs. `console` has no trailing slash.
 */
export const getPublicUrls = (
  { consoleUrl, agentUrl, behindProxy }: Pick<Config, 'consoleUrl' | 'agentUrl' | 'behindProxy'>,
  listenUrl: string,
): { console: string; agent: string } => {
  const url = new URL(listenUrl);
  if (/^(0\.0\.0\.0|\[::\])$/.test(url.hostname)) {
    const address = getMachineAddress();
    url.hostname = address.includes(':') ? `[${address}]` : address;
  }
  const console = (consoleUrl ?? url.origin).replace(/\/$/, '');
  // Behind a proxy, hosts cannot use the address that the server listens on.
  const base = behindProxy && console.startsWith('https:') ? console : url.origin;
  return { console, agent: agentUrl ?? `${base.replace(/^http/, 'ws')}/agent` };
};
