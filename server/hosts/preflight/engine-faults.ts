// Serious faults of old engines that a swarm suffers from, by version. Only what has a source.
import type { Host } from '../host.ts';

type Fault = {
  /** What goes wrong. */
  message: string;
  /** The first version without it, and the first of each later major version that had it once more. */
  fixedIn: readonly [string, ...string[]];
  source: string;
};

/** Each with where it is told. */
export const engineFaults = {
  JOIN_ADDRESS: {
    message:
      'once promoted, it can reach the raft group only through the manager that it first joined; fixed in 25.0.6, 26.1.4 and 27.0',
    fixedIn: ['25.0.6', '26.1.4'],
    source: 'https://github.com/moby/moby/pull/47854',
  },
  ENCRYPTED_OVERLAY: {
    message:
      'encrypted overlay networks may send and accept unencrypted traffic (CVE-2023-28840, 28841, 28842); fixed in 20.10.24 and 23.0.3',
    fixedIn: ['20.10.24', '23.0.3'],
    source: 'https://github.com/moby/moby/security/advisories/GHSA-vwm3-crmr-xfxw',
  },
} as const satisfies Record<string, Fault>;

/** A version that cannot be read is taken for a newer one. */
const isBefore = (version: string, other: string): boolean =>
  /^\d/.test(version) && version.localeCompare(other, 'en', { numeric: true }) < 0;

const majorOf = (version: string): number => Number.parseInt(version, 10);

export const hasFault = (engineVersion: string, fault: keyof typeof engineFaults): boolean => {
  const [first, ...later] = engineFaults[fault].fixedIn;
  const again = later.find((version) => majorOf(version) === majorOf(engineVersion));
  return isBefore(engineVersion, again ?? first);
};

/** Older than what Skep manages swarms with: 20.10 is the first with API 1.41, which the agent speaks. */
export const isTooOld = (engineVersion: string): boolean => isBefore(engineVersion, '20.10.0');

/** Earlier agents report nftables as an error of the swarm, although the engine may allow it. */
const nftablesError = '--firewall-backend=nftables';

export const usesNftables = ({ report }: Host): boolean =>
  Boolean(
    report?.engine?.firewallBackend?.startsWith('nftables') ||
      report?.swarm?.error?.startsWith(nftablesError),
  );

/** The setting that keeps the engine out of every swarm, as its agent reports it; null: there is none. */
export const whyIncompatible = ({ report }: Host): string | null => {
  const error = report?.swarm?.error ?? null;
  return error?.includes('incompatible with swarm mode') && !error.startsWith(nftablesError) ? error : null;
};

/** For a setting of `whyIncompatible`. */
export const changeSetting = ({ name }: Host): string =>
  `remove the setting from /etc/docker/daemon.json on ${name} and restart its engine`;
