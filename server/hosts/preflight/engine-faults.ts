// Serious swarm bugs in old engines, by version. Only bugs with a source are listed.
import type { Host } from '../host.ts';

type EngineFault = {
  /** What goes wrong. */
  message: string;
  /**
   * The first fixed version, followed by the first fixed version of each later major release that also had
   * the bug.
   */
  fixedIn: readonly [string, ...string[]];
  source: string;
};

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
} as const satisfies Record<string, EngineFault>;

/** An unparseable version is treated as newer. */
const isBefore = (version: string, other: string): boolean =>
  /^\d/.test(version) && version.localeCompare(other, 'en', { numeric: true }) < 0;

const getMajorVersion = (version: string): number => Number.parseInt(version, 10);

export const hasEngineFault = (engineVersion: string, fault: keyof typeof engineFaults): boolean => {
  const [first, ...later] = engineFaults[fault].fixedIn;
  const fixInSameMajor = later.find((version) => getMajorVersion(version) === getMajorVersion(engineVersion));
  return isBefore(engineVersion, fixInSameMajor ?? first);
};

/** Skep requires 20.10, the first version with API 1.41, which the agent uses. */
export const isEngineTooOld = (engineVersion: string): boolean => isBefore(engineVersion, '20.10.0');

/**
 * An earlier manager stops offering ALPN once it has renewed its certificate, as after a promotion, until it restarts.
 * Engine 28 then cannot join through it (https://github.com/moby/swarmkit/pull/3189).
 */
export const alwaysOffersAlpn = (engineVersion: string): boolean => !isBefore(engineVersion, '28.0.0');

/** Earlier agents report nftables as an error of the swarm, although the engine may allow it. */
const nftablesError = '--firewall-backend=nftables';

export const usesNftables = ({ report }: Host): boolean =>
  Boolean(
    report?.engine?.firewallBackend?.startsWith('nftables') ||
      report?.swarm?.error?.startsWith(nftablesError),
  );

/** Returns the engine's error about a setting that rules out any swarm, or null if there is none. */
export const getSwarmIncompatibility = ({ report }: Host): string | null => {
  const error = report?.swarm?.error ?? null;
  return error?.includes('incompatible with swarm mode') && !error.startsWith(nftablesError) ? error : null;
};

/** The remedy for a setting that `getSwarmIncompatibility` reports. */
export const formatSettingRemedy = ({ name }: Host): string =>
  `remove the setting from /etc/docker/daemon.json on ${name} and restart its engine`;

/**
 * On earlier engines, a verbose network inspect panics if it meets a service whose last task on that network is just
 * being removed, or whose first one is being added. The HTTP server recovers, so only the request fails, with a stack
 * trace in Docker's log (libnetwork, getLBIndex; https://github.com/moby/moby/issues/51820).
 */
export const hasSafeVerboseInspect = (engineVersion: string): boolean => !isBefore(engineVersion, '29.2.1');
