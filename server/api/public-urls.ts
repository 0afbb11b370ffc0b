// The addresses for browsers and agents: from the settings, or this machine's.
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import type { Config } from '../config/config.ts';
import { isUnusableAddress } from '../hosts/addresses.ts';

/** The interface of the default route; null: unknown. */
const outwardInterface = (): string | null => {
  try {
    const routes = readFileSync('/proc/net/route', 'utf8').split('\n');
    return routes.map((line) => line.split('\t')).find(([, to]) => to === '00000000')?.[0] ?? null;
  } catch {
    return null;
  }
};

/** Empty where the process may not read them, as in the systemd unit of earlier versions. */
const readInterfaces = (): ReturnType<typeof networkInterfaces> => {
  try {
    return networkInterfaces();
  } catch {
    return {};
  }
};

/** An address that others can reach. Loopback if there is no network. */
export const machineAddress = (): string => {
  const outward = outwardInterface();
  const rank = (name: string, family: string): number =>
    (name === outward ? 0 : /^(docker|br-|veth)/.test(name) ? 4 : 2) + (family === 'IPv4' ? 0 : 1);
  const [first] = Object.entries(readInterfaces())
    .flatMap(([name, addresses]) =>
      (addresses ?? []).map(({ address, family }) => ({ address, rank: rank(name, family) })),
    )
    .filter(({ address }) => !isUnusableAddress(address))
    .sort((one, other) => one.rank - other.rank);
  return first?.address ?? '127.0.0.1';
};

/** Host names and addresses for the certificate. */
export const publicNames = ({ consoleUrl, host }: Pick<Config, 'consoleUrl' | 'host'>): readonly string[] => [
  ...(consoleUrl === null ? [] : [new URL(consoleUrl).hostname.replace(/^\[|\]$/g, '')]),
  ...(/^(0\.0\.0\.0|::)$/.test(host) ? [machineAddress()] : []),
];

/**
 * @param listening the URL of GraphQL; its host can be 0.0.0.0.
 * @returns `console` without a trailing slash.
 */
export const publicUrls = (
  { consoleUrl, agentUrl, behindProxy }: Pick<Config, 'consoleUrl' | 'agentUrl' | 'behindProxy'>,
  listening: string,
): { console: string; agent: string } => {
  const url = new URL(listening);
  if (/^(0\.0\.0\.0|\[::\])$/.test(url.hostname)) {
    const address = machineAddress();
    url.hostname = address.includes(':') ? `[${address}]` : address;
  }
  const console = (consoleUrl ?? url.origin).replace(/\/$/, '');
  // Behind a proxy, the address that the server listens on is of no use to a host.
  const base = behindProxy && console.startsWith('https:') ? console : url.origin;
  return { console, agent: agentUrl ?? `${base.replace(/^http/, 'ws')}/agent` };
};
