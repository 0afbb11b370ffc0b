// Serious swarm bugs of Docker Engine, by version. Only bugs with a source are listed.
import type { Host } from '../host.ts';

type EngineFault = {
  /** What goes wrong. */
  message: string;
  /**
   * Each range goes from the first version with the bug to the first with the fix, in ascending order. It
   * starts at 0 if no version is known to be older than the bug.
   */
  affected: readonly (readonly [from: string, fixedIn: string])[];
  /** It matters only to a cluster with an encrypted overlay network. */
  needsEncryption?: true;
  source: string;
};

/** When the table was last compared with Docker's release notes, and the newest release that they covered. */
export const engineFaultsReview = { date: '2027-01-03', version: '29.10.1' } as const;

/** The worst faults come first. */
export const engineFaults = {
  MANAGER_CERTIFICATE: {
    message: 'a worker can obtain a manager’s certificate (CVE-2026-115539)',
    affected: [['0', '29.9.3']],
    source: 'https://github.com/moby/swarmkit/security/advisories/GHSA-628g-hv7f-pgjc',
  },
  ENCRYPTED_OVERLAY: {
    message:
      'encrypted overlay networks may send and accept unencrypted traffic (CVE-2023-28840, 28841, 28842)',
    affected: [
      ['0', '20.10.24'],
      ['23.0.0', '23.0.3'],
    ],
    needsEncryption: true,
    source: 'https://github.com/moby/moby/security/advisories/GHSA-vwm3-crmr-xfxw',
  },
  FIREWALLD_RELOAD: {
    message: 'a reload of firewalld can end the encryption of overlay networks (CVE-2026-115538)',
    affected: [['0', '29.9.3']],
    needsEncryption: true,
    source: 'https://github.com/moby/moby/security/advisories/GHSA-6jhp-7446-hf7f',
  },
  FORGED_FRAMES: {
    message: 'any user of a node can send forged frames into encrypted overlay networks (CVE-2026-92542)',
    affected: [['0', '29.8.2']],
    needsEncryption: true,
    source: 'https://github.com/moby/moby/security/advisories/GHSA-6m9p-4h64-m6vh',
  },
  RAFT_SNAPSHOT: {
    message: 'a large Raft snapshot is corrupted when it is sent to another manager',
    affected: [['29.1.0', '29.5.0']],
    source: 'https://github.com/moby/moby/pull/52441',
  },
  JOB_RESERVATIONS: {
    message: 'a change of a node can stop its tasks, because the reservations of finished jobs still count',
    affected: [['0', '29.6.0']],
    source: 'https://github.com/moby/moby/issues/52652',
  },
  INGRESS_RULES: {
    message: 'published ports can stop working after a restart of the engine',
    affected: [['28.0.0', '28.0.1']],
    source: 'https://github.com/moby/moby/pull/49538',
  },
  SERVICE_DISCOVERY: {
    message: 'the names of some services do not resolve',
    affected: [['28.2.2', '28.3.0']],
    source: 'https://github.com/moby/moby/issues/50129',
  },
  BRIDGE_DNS: {
    message: 'the names of containers on bridge networks do not resolve',
    affected: [['29.0.0', '29.0.1']],
    source: 'https://github.com/moby/moby/pull/51515',
  },
  NETWORK_PLUGIN: {
    message: 'a network plugin can crash the engine',
    affected: [['29.0.0', '29.0.3']],
    source: 'https://github.com/moby/moby/pull/51558',
  },
  STOPPING_TASKS: {
    message: 'a stopping task loses its connections before its grace period ends',
    affected: [
      ['25.0.13', '25.0.15'],
      ['29.0.0', '29.1.5'],
    ],
    source: 'https://github.com/moby/moby/pull/51843',
  },
  CACHED_IMAGE: {
    message: 'a task is rejected if the registry refuses the pull, although its node has the image',
    affected: [['29.6.0', '29.7.0']],
    source: 'https://github.com/moby/moby/pull/53212',
  },
  ENCRYPTION_INDEX: {
    message: 'encrypted overlay networks carry no traffic to engines without this fault',
    affected: [
      ['25.0.13', '25.0.15'],
      ['28.2.2', '28.3.0'],
      ['29.0.0', '29.2.1'],
    ],
    needsEncryption: true,
    source: 'https://github.com/moby/moby/pull/51951',
  },
  NAMES_AFTER_FAILURE: {
    message: 'service names can stop resolving after a short node failure',
    affected: [['0', '29.8.0']],
    source: 'https://github.com/moby/moby/pull/53142',
  },
  PEERS_AFTER_REJOIN: {
    message: 'tasks can become unreachable after a node rejoins or a service is redeployed',
    affected: [['0', '29.9.0']],
    source: 'https://github.com/moby/moby/pull/53663',
  },
  PARTITION_RECOVERY: {
    message: 'overlay networks may not recover from a partition after a manager was replaced',
    affected: [['0', '29.10.0']],
    source: 'https://github.com/moby/moby/pull/53715',
  },
  JOIN_ADDRESS: {
    message: 'a promoted node reaches the other managers only through the manager that it first joined',
    affected: [
      ['0', '23.0.13'],
      ['24.0.0', '25.0.6'],
      ['26.0.0', '26.1.4'],
    ],
    source: 'https://github.com/moby/moby/pull/47854',
  },
} as const satisfies Record<string, EngineFault>;
export type EngineFaultName = keyof typeof engineFaults;

const versionOrder = new Intl.Collator('en', { numeric: true });

/** An unparseable version is treated as newer. */
const isBefore = (version: string, other: string): boolean =>
  /^\d/.test(version) && versionOrder.compare(version, other) < 0;

export const hasEngineFault = (engineVersion: string, fault: EngineFaultName): boolean =>
  engineFaults[fault].affected.some(
    ([from, fixedIn]) => !isBefore(engineVersion, from) && isBefore(engineVersion, fixedIn),
  );

/** Lists the faults that one of these versions has, the worst first. */
export const listEngineFaults = (versions: readonly string[], usesEncryption: boolean): EngineFaultName[] =>
  (Object.keys(engineFaults) as EngineFaultName[]).filter(
    (fault) =>
      (usesEncryption || !('needsEncryption' in engineFaults[fault])) &&
      versions.some((version) => hasEngineFault(version, fault)),
  );

export const formatFixedVersions = (fault: EngineFaultName): string =>
  new Intl.ListFormat('en-GB').format(engineFaults[fault].affected.map(([, fixedIn]) => fixedIn));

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
