// What a preflight says of each host by itself: its address, engine, clock, MTU and name.
import {
  findAddressInSameSubnet,
  findOnlyAddress,
  isUnusableAddress,
  listCandidateAddresses,
  resolveHostAddress,
} from '../addresses.ts';
import type { Host } from '../host.ts';
import { getKernelFeatureState, kernelFeatures, missingFeatureMessages } from '../kernel.ts';
import {
  changeSetting,
  engineFaults,
  hasFault,
  isTooOld,
  usesNftables,
  whyIncompatible,
} from './engine-faults.ts';
import { aboutHost, blocks, type Finding, type ReadyHost, warns } from './readiness.ts';

/** Where a host is to be reached, and what is wrong with that. */
export type Place = { address: string | null; dataPath: string | null; findings: Finding[] };
export type WantedPlace = { advertiseAddr: string | null; dataPathAddr: string | null };

const named = (
  host: Host,
  wanted: string,
  input: string,
): { address: string | null; findings: Finding[] } => {
  const address = host.report && resolveHostAddress(host.report, wanted);
  if (!address || isUnusableAddress(address))
    return {
      address: null,
      findings: [
        blocks(
          host.id,
          'ADDRESS_UNUSABLE',
          aboutHost(host.name, (subject) => `other hosts cannot reach ${subject} at ${wanted}`),
          `set ${input} to one of its own addresses`,
        ),
      ],
    };
  const isOwn = host.report?.addresses.some((own) => own.address === address);
  return {
    address,
    findings: isOwn
      ? []
      : [
          blocks(
            host.id,
            'ADDRESS_NOT_LOCAL',
            aboutHost(host.name, (subject) => `${subject} does not have the address ${address}`),
            'if the address is right, for example behind NAT, override this guard with a reason',
          ),
        ],
  };
};

const found = (host: Host, others: readonly string[]): { address: string | null; findings: Finding[] } => {
  const { report } = host;
  const only = report && findOnlyAddress(report);
  if (only) return { address: only, findings: [] };
  const candidates = report ? listCandidateAddresses(report) : [];
  if (!report || candidates.length === 0)
    return {
      address: null,
      findings: [
        blocks(
          host.id,
          'ADDRESS_UNUSABLE',
          aboutHost(host.name, (subject) => `${subject} has no address that other hosts can reach`),
          'set advertiseAddr',
        ),
      ],
    };
  const beside = others
    .map((other) => findAddressInSameSubnet(report, other))
    .find((address) => address !== null);
  const all = candidates.map(({ address, interface: name }) => `${address} (${name})`).join(', ');
  return {
    address: beside ?? null,
    findings: [
      warns(
        host.id,
        'ADDRESS_AMBIGUOUS',
        aboutHost(
          host.name,
          (subject) =>
            `${subject} has several addresses: ${all}; ${beside ? `tested ${beside}, which is in a network of the other hosts` : 'none was tested'}`,
        ),
        'set advertiseAddr',
      ),
    ],
  };
};

/** @param others addresses of hosts that it is to reach. */
export const placeOf = (host: Host, wanted: WantedPlace, others: readonly string[]): Place => {
  const member = host.report?.swarm?.nodeAddress ?? null;
  const control =
    wanted.advertiseAddr !== null
      ? named(host, wanted.advertiseAddr, 'advertiseAddr')
      : member !== null
        ? { address: member, findings: [] }
        : found(host, others);
  const data = wanted.dataPathAddr === null ? null : named(host, wanted.dataPathAddr, 'dataPathAddr');
  return {
    address: control.address,
    dataPath: data ? data.address : control.address,
    findings: [...control.findings, ...(data?.findings ?? [])],
  };
};

/** Before the engine's own clock, a manager's certificate may not be valid yet. */
const tellClockMs = 1_000;
/** swarmkit dates certificates back by an hour (ca/certificates.go, CertBackdate). */
const breakClockMs = 3_600_000;
/** An overlay network sends packets of 1,450 bytes unless told otherwise; VXLAN adds 50 (libnetwork, drivers/overlay). */
const wholeMtu = 1_500;
const vxlanBytes = 50;

const ofEngine = ({ id, name, engineVersion }: ReadyHost): Finding[] => {
  if (engineVersion === null) return [];
  if (isTooOld(engineVersion))
    return [
      blocks(
        id,
        'ENGINE_UNSUPPORTED',
        aboutHost(name, (subject) => `${subject} has engine ${engineVersion}; Skep supports 20.10 or newer`),
        'update Docker on that host',
      ),
    ];
  const faults = Object.keys(engineFaults) as (keyof typeof engineFaults)[];
  return faults
    .filter((fault) => hasFault(engineVersion, fault))
    .map((fault) =>
      warns(
        id,
        'ENGINE_FAULT',
        aboutHost(
          name,
          (subject) =>
            `${subject} has engine ${engineVersion}: ${engineFaults[fault].message} (${engineFaults[fault].source})`,
        ),
        'update Docker on that host',
      ),
    );
};

/** A host, or the server, and by how much its clock is ahead of the server's; null: not known. */
export type Timed = Pick<ReadyHost, 'id' | 'name' | 'clockAheadMs'>;

/** `1.5 s`, `2.0 h`. */
const spanOf = (ms: number): string =>
  Math.abs(ms) < breakClockMs
    ? `${(Math.abs(ms) / 1_000).toFixed(1)} s`
    : `${(Math.abs(ms) / 3_600_000).toFixed(1)} h`;

/**
 * Clocks that are off. It blocks when it is more than an hour from one that is closer to the server's.
 * @param others that each is compared with; the server alone where none of their clocks is known.
 */
export const clockFindings = (hosts: readonly Timed[], others: readonly Timed[] = hosts): Finding[] =>
  hosts.flatMap(({ id, name, clockAheadMs: own }) => {
    if (own === null || Math.abs(own) <= tellClockMs) return [];
    const known = others.flatMap((other) => (other.id === id ? [] : (other.clockAheadMs ?? [])));
    const breaks = (known.length > 0 ? known : [0]).some(
      (other) => Math.abs(other) < Math.abs(own) && Math.abs(own - other) > breakClockMs,
    );
    return [
      {
        severity: breaks ? 'BLOCKS' : 'WARNS',
        code: 'CLOCK_DIFFERENCE',
        ...aboutHost(
          name,
          (subject) =>
            `the clock of ${subject} is ${spanOf(own)} ${own > 0 ? 'ahead of' : 'behind'} the server’s${breaks ? '; beyond one hour its swarm certificate would not be valid, and a join fails' : '; times in logs and events will be wrong'}`,
        ),
        hostId: id,
        remedy: 'synchronise the clock with a time server (NTP)',
      },
    ];
  });

const familyOf = (address: string): 'IPv4' | 'IPv6' => (address.includes(':') ? 'IPv6' : 'IPv4');

/**
 * Hosts that would be the only ones with an address of their family: overlay networks connect addresses of one family only
 * (https://github.com/moby/moby/issues/43643).
 */
export const familyFindings = (
  hosts: readonly { id: string | null; name: string; addresses: readonly (string | null)[] }[],
  others: readonly (string | null)[],
): Finding[] => {
  const known = others.filter((address) => address !== null && address !== '') as string[];
  const count = (family: string): number => known.filter((address) => familyOf(address) === family).length;
  const usual = count('IPv6') > count('IPv4') ? 'IPv6' : 'IPv4';
  if (known.length === 0) return [];
  return hosts.flatMap(({ id, name, addresses }) => {
    const odd = addresses.find((address) => address && familyOf(address) !== usual);
    return odd
      ? [
          blocks(
            id,
            'ADDRESS_FAMILY',
            aboutHost(
              name,
              (subject) =>
                `${subject} has the ${familyOf(odd)} address ${odd}, but the others use ${usual}; overlay networks would lose all its traffic`,
            ),
            `set its ${usual} address with --advertise-addr`,
          ),
        ]
      : [];
  });
};

const ofMtu = ({ id, name, mtu }: ReadyHost): Finding[] =>
  mtu === null || mtu >= wholeMtu
    ? []
    : [
        warns(
          id,
          'MTU_LOW',
          aboutHost(
            name,
            (subject) =>
              `the network of ${subject} allows packets of ${mtu} bytes, but overlay networks send ${wholeMtu} (including VXLAN)`,
          ),
          `create overlay networks with the option com.docker.network.driver.mtu=${mtu - vxlanBytes} or less`,
        ),
      ];

/** All that is said of hosts alone, and of what they differ in. */
export const hostFindings = (hosts: readonly ReadyHost[]): Finding[] => {
  const known = hosts.filter(({ mtu }) => mtu !== null);
  const mtus = [...new Set(known.map(({ mtu }) => mtu))].sort((a, b) => Number(a) - Number(b));
  const told = mtus.map(
    (mtu) =>
      `${mtu} (${known
        .filter((host) => host.mtu === mtu)
        .map(({ name }) => name)
        .join(', ')})`,
  );
  return [
    ...clockFindings(hosts),
    ...hosts.flatMap((host) => [...ofEngine(host), ...ofMtu(host)]),
    ...familyFindings(
      hosts.map(({ id, name, address, dataPathAddress }) => ({
        id,
        name,
        addresses: [address, dataPathAddress],
      })),
      hosts.map(({ address }) => address),
    ),
    ...(mtus.length > 1
      ? [
          warns(
            null,
            'MTU_DIFFERS',
            `the hosts have different MTUs: ${told.join('; ')}`,
            'set the same MTU on all hosts',
          ),
        ]
      : []),
  ];
};

/** Settings that an engine refuses every swarm with. */
export const settingFindings = (hosts: readonly Host[]): Finding[] =>
  hosts.flatMap((host) => {
    const why = whyIncompatible(host);
    return why === null
      ? []
      : [
          blocks(
            host.id,
            'ENGINE_UNSUPPORTED',
            aboutHost(host.name, (subject) => `the engine of ${subject} does not support swarms: ${why}`),
            changeSetting(host),
          ),
        ];
  });

/** An engine does not report whether its settings allow a swarm with nftables, so the engine decides when it is asked to. */
export const firewallFindings = (hosts: readonly Host[]): Finding[] =>
  hosts
    .filter((host) => usesNftables(host) && host.report?.swarm?.localState !== 'ACTIVE')
    .map(({ id, name }) =>
      warns(
        id,
        'FIREWALL_NFTABLES',
        aboutHost(
          name,
          (subject) => `the engine of ${subject} uses nftables, with which it refuses swarms by default`,
        ),
        'in /etc/docker/daemon.json, remove firewall-backend, or from Engine 29.6 enable the feature swarm-nftables',
      ),
    );

/** What the networks of services need of kernels, and is missing: nothing that a join needs. */
export const kernelFindings = (hosts: readonly Host[]): Finding[] =>
  hosts.flatMap((host) =>
    kernelFeatures
      .filter((feature) => getKernelFeatureState(host, feature) === 'MISSING')
      .map((feature) =>
        warns(
          host.id,
          'KERNEL_LACKS',
          aboutHost(
            host.name,
            (subject) => `the kernel of ${subject} has ${missingFeatureMessages[feature]}`,
          ),
          'load the module, or use a kernel that has it',
        ),
      ),
  );

/** Swarm takes two nodes of one hostname, and then the name says neither. */
export const hostnameFindings = (hosts: readonly Host[]): Finding[] => {
  const byName = new Map<string, Host[]>();
  for (const host of hosts) {
    const name = host.report?.hostname;
    if (name) byName.set(name, [...(byName.get(name) ?? []), host]);
  }
  return [...byName]
    .filter(([, alike]) => alike.length > 1)
    .map(([name, alike]) =>
      warns(
        null,
        'HOSTNAME_TWICE',
        `${alike.map((host) => host.name).join(' and ')} have the same hostname, ${name}, so it does not identify a node`,
        'give each machine its own hostname and restart its engine',
      ),
    );
};
