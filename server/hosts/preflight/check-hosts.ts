// The preflight checks of individual hosts: engine, clock, MTU and name.
import type { Host } from '../host.ts';
import { getKernelFeatureState, getKernelModule, kernelFeatures, missingFeatureMessages } from '../kernel.ts';
import { findBlockedManagerPort } from '../manager-port-error.ts';
import {
  engineFaults,
  formatFixedVersions,
  formatSettingRemedy,
  getSwarmIncompatibility,
  hasEngineFault,
  isEngineTooOld,
  usesNftables,
} from './engine-faults.ts';
import {
  aboutHost,
  blockingFinding,
  type ReadinessFinding,
  type ReadyHost,
  warningFinding,
} from './readiness.ts';

/** The addresses at which a host should be reachable, and any problems with them. */
export type HostAddresses = { address: string | null; dataPath: string | null; findings: ReadinessFinding[] };
export type RequestedAddresses = { advertiseAddr: string | null; dataPathAddr: string | null };

/** On an engine whose clock is behind, a manager's certificate may not be valid yet. */
const clockWarnMs = 1_000;
/** swarmkit backdates certificates by an hour (ca/certificates.go, CertBackdate). */
const clockBlockMs = 3_600_000;
/** Docker's default for `--cert-expiry`. */
const certificateLifetimeMs = 90 * 24 * 3_600_000;
/**
 * An overlay network sends packets of 1,450 bytes by default, and VXLAN adds 50 (libnetwork,
 * drivers/overlay).
 */
const requiredMtu = 1_500;
const vxlanBytes = 50;

/** Most engines have some known fault, so the others get one note per cluster instead of a warning per join. */
const joinFaults = ['JOIN_ADDRESS', 'ENCRYPTED_OVERLAY'] as const;

const checkEngine = ({ id, name, engineVersion }: ReadyHost): ReadinessFinding[] => {
  if (engineVersion === null) return [];
  if (isEngineTooOld(engineVersion))
    return [
      blockingFinding(
        id,
        'ENGINE_UNSUPPORTED',
        aboutHost(name, (subject) => `${subject} has engine ${engineVersion}; Skep supports 20.10 or newer`),
        'update Docker on that host',
      ),
    ];
  return joinFaults
    .filter((fault) => hasEngineFault(engineVersion, fault))
    .map((fault) =>
      warningFinding(
        id,
        'ENGINE_FAULT',
        aboutHost(
          name,
          (subject) =>
            `${subject} has engine ${engineVersion}: ${engineFaults[fault].message}; fixed in ${formatFixedVersions(fault)} (${engineFaults[fault].source})`,
        ),
        'update Docker on that host',
      ),
    );
};

/** A host, or the server, and how far its clock is ahead of the server's (null if unknown). */
export type ClockReading = Pick<ReadyHost, 'id' | 'name' | 'clockAheadMs'>;

/** Formats as `1.5 s` or `2.0 h`. */
const formatClockOffset = (ms: number): string =>
  Math.abs(ms) < clockBlockMs
    ? `${(Math.abs(ms) / 1_000).toFixed(1)} s`
    : `${(Math.abs(ms) / 3_600_000).toFixed(1)} h`;

/** @param leads how far the clock is ahead of each one that is closer to the server's. */
const describeClockEffect = (
  leads: readonly number[],
): Pick<ReadinessFinding, 'severity'> & { effect: string } => {
  if (leads.some((leadMs) => leadMs < -clockBlockMs))
    return {
      severity: 'BLOCKS',
      effect: 'beyond one hour its swarm certificate would not be valid yet, and a join fails',
    };
  if (leads.some((leadMs) => leadMs > certificateLifetimeMs))
    return {
      severity: 'BLOCKS',
      effect: 'it would take the swarm’s certificates for expired, and a join fails',
    };
  const asLeader = leads.some((leadMs) => leadMs > clockBlockMs)
    ? '. As the leader, it would issue certificates that are not valid yet on the other nodes'
    : '';
  return { severity: 'WARNS', effect: `times in logs and events will be wrong${asLeader}` };
};

/**
 * Reports skewed clocks. A clock blocks if a new certificate of the swarm would not be valid by it.
 * @param others the clocks to compare with. If none of them is known, the server's is used.
 */
export const checkClocks = (
  hosts: readonly ClockReading[],
  others: readonly ClockReading[] = hosts,
): ReadinessFinding[] =>
  hosts.flatMap(({ id, name, clockAheadMs: aheadMs }) => {
    if (aheadMs === null || Math.abs(aheadMs) <= clockWarnMs) return [];
    const otherOffsets = others.flatMap((other) => (other.id === id ? [] : (other.clockAheadMs ?? [])));
    const { severity, effect } = describeClockEffect(
      (otherOffsets.length > 0 ? otherOffsets : [0])
        .filter((other) => Math.abs(other) < Math.abs(aheadMs))
        .map((other) => aheadMs - other),
    );
    return [
      {
        severity,
        code: 'CLOCK_DIFFERENCE',
        ...aboutHost(
          name,
          (subject) =>
            `the clock of ${subject} is ${formatClockOffset(aheadMs)} ${aheadMs > 0 ? 'ahead of' : 'behind'} the server’s; ${effect}`,
        ),
        hostId: id,
        remedy: 'synchronise the clock with a time server (NTP)',
      },
    ];
  });

const getAddressFamily = (address: string): 'IPv4' | 'IPv6' => (address.includes(':') ? 'IPv6' : 'IPv4');

/**
 * Reports hosts whose address family differs from the majority. Overlay networks only connect addresses of
 * one family (https://github.com/moby/moby/issues/43643).
 */
export const checkAddressFamilies = (
  hosts: readonly { id: string | null; name: string; addresses: readonly (string | null)[] }[],
  others: readonly (string | null)[],
): ReadinessFinding[] => {
  const otherAddresses = others.filter((address) => address !== null && address !== '') as string[];
  const count = (family: string): number =>
    otherAddresses.filter((address) => getAddressFamily(address) === family).length;
  const majorityFamily = count('IPv6') > count('IPv4') ? 'IPv6' : 'IPv4';
  if (otherAddresses.length === 0) return [];
  return hosts.flatMap(({ id, name, addresses }) => {
    const mismatched = addresses.find((address) => address && getAddressFamily(address) !== majorityFamily);
    return mismatched
      ? [
          blockingFinding(
            id,
            'ADDRESS_FAMILY',
            aboutHost(
              name,
              (subject) =>
                `${subject} has the ${getAddressFamily(mismatched)} address ${mismatched}, but the others use ${majorityFamily}; overlay networks would lose all its traffic`,
            ),
            `set its ${majorityFamily} address with --advertise-addr`,
          ),
        ]
      : [];
  });
};

const checkMtu = ({ id, name, mtu }: ReadyHost): ReadinessFinding[] =>
  mtu === null || mtu >= requiredMtu
    ? []
    : [
        warningFinding(
          id,
          'MTU_LOW',
          aboutHost(
            name,
            (subject) =>
              `the network of ${subject} allows packets of ${mtu} bytes, but overlay networks send ${requiredMtu} (including VXLAN)`,
          ),
          `create overlay networks with the option com.docker.network.driver.mtu=${mtu - vxlanBytes} or less`,
        ),
      ];

/** Checks clocks, engines, MTUs and address families, and the differences between the hosts. */
export const checkHosts = (hosts: readonly ReadyHost[]): ReadinessFinding[] => {
  const withMtu = hosts.filter(({ mtu }) => mtu !== null);
  const mtus = [...new Set(withMtu.map(({ mtu }) => mtu))].sort((a, b) => Number(a) - Number(b));
  const mtuDescriptions = mtus.map(
    (mtu) =>
      `${mtu} (${withMtu
        .filter((host) => host.mtu === mtu)
        .map(({ name }) => name)
        .join(', ')})`,
  );
  return [
    ...checkClocks(hosts),
    ...hosts.flatMap((host) => [...checkEngine(host), ...checkMtu(host)]),
    ...checkAddressFamilies(
      hosts.map(({ id, name, address, dataPathAddress }) => ({
        id,
        name,
        addresses: [address, dataPathAddress],
      })),
      hosts.map(({ address }) => address),
    ),
    ...(mtus.length > 1
      ? [
          warningFinding(
            null,
            'MTU_DIFFERS',
            `the hosts have different MTUs: ${mtuDescriptions.join('; ')}`,
            'set the same MTU on all hosts',
          ),
        ]
      : []),
  ];
};

/** Reports settings with which an engine refuses to be in any swarm. */
export const checkEngineSettings = (hosts: readonly Host[]): ReadinessFinding[] =>
  hosts.flatMap((host) => {
    const reason = getSwarmIncompatibility(host);
    return reason === null
      ? []
      : [
          blockingFinding(
            host.id,
            'ENGINE_UNSUPPORTED',
            aboutHost(host.name, (subject) => `the engine of ${subject} does not support swarms: ${reason}`),
            formatSettingRemedy(host),
          ),
        ];
  });

/** Reports members whose engines cannot start their nodes. Such an engine answers no probe reliably. */
export const checkSwarmErrors = (hosts: readonly Host[]): ReadinessFinding[] =>
  hosts.flatMap((host) => {
    const { id, name, report } = host;
    if (report?.swarm?.localState !== 'ERROR') return [];
    const port = findBlockedManagerPort(host);
    return port
      ? blockingFinding(
          id,
          'PORT_BLOCKED',
          `host ${name} was promoted, but its engine reports that the managers cannot connect to its ${port}`,
          `open ${port} on host ${name} for all nodes of the swarm`,
        )
      : warningFinding(
          id,
          'ENGINE_FAULT',
          aboutHost(name, (subject) => `the engine of ${subject} cannot start its node`),
          'see the error and what to do: skep problems',
        );
  });

/**
 * An engine does not report whether its settings allow a swarm with nftables, so this only warns and leaves
 * the decision to the engine.
 */
export const checkFirewallBackends = (hosts: readonly Host[]): ReadinessFinding[] =>
  hosts
    .filter((host) => usesNftables(host) && host.report?.swarm?.localState !== 'ACTIVE')
    .map(({ id, name }) =>
      warningFinding(
        id,
        'FIREWALL_NFTABLES',
        aboutHost(
          name,
          (subject) => `the engine of ${subject} uses nftables, with which it refuses swarms by default`,
        ),
        'in /etc/docker/daemon.json, remove firewall-backend. Swarms with nftables are experimental, and need Engine 29.10 or later',
      ),
    );

/** A rootless engine can join a swarm, but has no overlay networks (Docker's manual, "Rootless mode"). */
export const checkRootless = (hosts: readonly Host[]): ReadinessFinding[] =>
  hosts
    .filter(({ report }) => report?.engine?.isRootless)
    .map(({ id, name }) =>
      warningFinding(
        id,
        'ENGINE_ROOTLESS',
        aboutHost(
          name,
          (subject) =>
            `the engine of ${subject} is rootless, so it cannot run services with overlay networks or the routing mesh`,
        ),
        'run Docker as root on that host',
      ),
    );

/** Warns about missing kernel features that service networks need. A join needs none of them. */
export const checkKernels = (hosts: readonly Host[]): ReadinessFinding[] =>
  hosts.flatMap((host) =>
    kernelFeatures
      .filter((feature) => getKernelFeatureState(host, feature) === 'MISSING')
      .map((feature) =>
        warningFinding(
          host.id,
          'KERNEL_LACKS',
          aboutHost(
            host.name,
            (subject) => `the kernel of ${subject} has ${missingFeatureMessages[feature]}`,
          ),
          `install and load the module ${getKernelModule(feature)}, or use a kernel that has it`,
        ),
      ),
  );

/** Swarm accepts two nodes with the same hostname, but the name then identifies neither. */
export const checkHostnames = (hosts: readonly Host[]): ReadinessFinding[] => {
  const byName = new Map<string, Host[]>();
  for (const host of hosts) {
    const name = host.report?.hostname;
    if (name) byName.set(name, [...(byName.get(name) ?? []), host]);
  }
  return [...byName]
    .filter(([, sameName]) => sameName.length > 1)
    .map(([name, sameName]) =>
      warningFinding(
        null,
        'HOSTNAME_TWICE',
        `${sameName.map((host) => host.name).join(' and ')} have the same hostname, ${name}, so it does not identify a node`,
        'give each machine its own hostname and restart its engine',
      ),
    );
};
