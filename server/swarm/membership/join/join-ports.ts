// Checks before a join that the hosts and the managers can reach each other on the ports that a swarm needs.

import { capitalize } from '../../../../shared/wording.ts';
import {
  findAddressInSameSubnet,
  findOnlyAddress,
  isUnusableAddress,
  parseManagerPort,
  resolveHostAddress,
  stripPort,
} from '../../../hosts/addresses.ts';
import type { Host } from '../../../hosts/host.ts';
import { checkBlockedPorts, checkTakenPorts, isBlocked } from '../../../hosts/preflight/blocked-ports.ts';
import {
  type ClockReading,
  checkAddressFamilies,
  checkClocks,
} from '../../../hosts/preflight/check-hosts.ts';
import { buildProbeLinks, defaultDataPathPort } from '../../../hosts/preflight/pairs.ts';
import type { ProbeEnd, ProbeLink, ProbePorts } from '../../../hosts/preflight/probe-ports.ts';
import type { ReadinessFinding } from '../../../hosts/preflight/readiness.ts';
import type { Guard, Warning } from '../../../operations/operation.ts';
import { Failure } from '../../../platform/failure.ts';
import { type FindingDetails, hostSubject } from '../../../platform/finding.ts';
import { nextStep, repeatStep } from '../../../platform/next-step.ts';
import { isReachable } from '../../clusters/health/quorum.ts';
import type { SwarmObservation } from '../../clusters/observe/observation.ts';
import type { FreshRead } from '../../clusters/observe/read.ts';
import type { BlockedPath } from './join-plan.ts';

/** A host that is about to join, with its addresses. */
export type JoiningHost = {
  host: Host;
  advertiseAddr: string | null;
  listenAddr: string | null;
  dataPathAddr: string | null;
};

export type JoinPortsResult = {
  guards: Guard[];
  warnings: Warning[];
  /** What the probes showed about the managers' own port, or null if none could test it. */
  isManagerPortOpen: boolean | null;
  blockedPaths: BlockedPath[];
};

/** Hosts beyond this number are not probed, and a warning reports that. */
const maxProbed = 200;

type ManagerEndpoint = ProbeEnd & { port: number };

const toManagerEndpoints = (
  { nodes }: FreshRead,
  hosts: readonly Host[],
  isConnected: (host: Host) => boolean,
): ManagerEndpoint[] =>
  nodes.filter(isReachable).map(({ id, hostname, managerStatus, status }) => {
    const advertised = stripPort(managerStatus?.address ?? '');
    const address = isUnusableAddress(advertised) || advertised === '' ? status.address : advertised;
    const host = hosts.find((host) => host.report?.swarm?.nodeId === id && isConnected(host));
    return {
      hostId: host?.id ?? null,
      name: host?.name ?? hostname,
      address,
      // Only the manager's own engine knows its data path address, which is usually the same.
      dataPath: host ? address : null,
      isMember: true,
      port: parseManagerPort(managerStatus?.address ?? null),
    };
  });

/**
 * Without an explicit address, this picks the one that the engine would: the address that routes to the
 * manager.
 */
const toJoiningEndpoint = (
  { host, advertiseAddr, dataPathAddr }: JoiningHost,
  managers: readonly ManagerEndpoint[],
): ProbeEnd => {
  const { report } = host;
  const resolveAddress = (requested: string): string | null => {
    const address = report && resolveHostAddress(report, requested);
    return address && !isUnusableAddress(address) ? address : null;
  };
  const detectAddress = (): string | null =>
    report &&
    (findOnlyAddress(report) ??
      managers
        .map(({ address }) => address && findAddressInSameSubnet(report, address))
        .find((address) => address !== null && address !== '') ??
      null);
  const address = advertiseAddr === null ? detectAddress() : resolveAddress(advertiseAddr);
  return {
    hostId: host.id,
    name: host.name,
    address,
    dataPath: dataPathAddr === null ? address : resolveAddress(dataPathAddr),
    isMember: false,
  };
};

const describeFinding = ({ message, remedy }: ReadinessFinding): FindingDetails & { message: string } =>
  remedy === null
    ? { message }
    : { message: `${message}; ${remedy}`, title: message, nextSteps: [nextStep(capitalize(remedy))] };

const toGuard = (finding: ReadinessFinding): Guard => ({
  guard:
    finding.code === 'CLOCK_DIFFERENCE' || finding.code === 'ADDRESS_FAMILY' ? finding.code : 'PORT_BLOCKED',
  ...describeFinding(finding),
});
export const toWarning = (finding: ReadinessFinding): Warning => ({
  code: finding.code,
  target: finding.hostId,
  ...describeFinding(finding),
});

/**
 * Probes both directions between each host and each reachable manager. Open ports respond in milliseconds.
 * Blocked ports cost 4.5 seconds in total, however many there are.
 */
export const validateJoinPorts = async ({
  probePorts,
  state,
  joining,
  asManagers,
  hosts,
  isConnected,
}: {
  probePorts: ProbePorts;
  state: FreshRead;
  joining: readonly JoiningHost[];
  asManagers: boolean;
  hosts: readonly Host[];
  isConnected: (host: Host) => boolean;
}): Promise<JoinPortsResult> => {
  const managers = toManagerEndpoints(state, hosts, isConnected);
  const probed = joining.slice(0, maxProbed);
  const ends: ProbeEnd[] = [...managers, ...probed.map((entry) => toJoiningEndpoint(entry, managers))];
  const dataPathPort = getDataPathPort(state.swarm);
  const links = probed.flatMap(({ listenAddr }, index): ProbeLink[] => {
    const hostIndex = managers.length + index;
    return managers.flatMap(({ port }, manager) => [
      ...buildProbeLinks(hostIndex, manager, port, dataPathPort),
      ...buildProbeLinks(manager, hostIndex, asManagers ? parseManagerPort(listenAddr) : null, dataPathPort),
    ]);
  });
  const { links: found, observations } = await probePorts(ends, links);
  const blocked = checkBlockedPorts(ends, found, { isForJoin: true });
  const unprobedWarnings = observations.flatMap((entry, index): Warning[] =>
    entry instanceof Failure
      ? [
          {
            code: 'NOT_PROBED',
            message: `the ports of host ${ends[index]?.name} were not tested: ${entry.message}`,
            target: ends[index]?.hostId ?? null,
          },
        ]
      : [],
  );
  const skippedCount = joining.length - probed.length;
  const timed = ends.map((end, index): ClockReading => {
    const result = observations[index];
    return {
      id: end.hostId,
      name: end.name,
      clockAheadMs: result && !(result instanceof Failure) ? result.clockAheadMs : null,
    };
  });
  const findings = [
    ...blocked,
    ...checkClocks(timed.slice(managers.length), timed.slice(0, managers.length)),
    ...checkAddressFamilies(
      ends
        .slice(managers.length)
        .map(({ hostId, name, address, dataPath }) => ({ id: hostId, name, addresses: [address, dataPath] })),
      managers.map(({ address }) => address),
    ),
  ];
  const withoutAddress = ends.slice(managers.length).filter(({ address }) => address === null);
  const managerLinks = found.filter(
    ({ to, port, result }) => managers[to]?.port === port && result !== 'UNTESTABLE',
  );
  const blockedPaths = found.flatMap((link): BlockedPath[] => {
    const [from, to] = [ends[link.from]?.hostId, ends[link.to]?.hostId];
    return link.isData && isBlocked(link) && from && to ? [{ from, to, port: link.port }] : [];
  });
  return {
    blockedPaths,
    isManagerPortOpen:
      managerLinks.length === 0 ? null : managerLinks.some(({ result }) => result === 'OPEN'),
    guards: findings.filter(({ severity }) => severity === 'BLOCKS').map(toGuard),
    warnings: [
      ...findings.filter(({ severity }) => severity === 'WARNS').map(toWarning),
      ...withoutAddress.map(({ hostId, name }) => ({
        code: 'NOT_PROBED' as const,
        message: `the ports of host ${name} were not tested, because it has several addresses; set one with --advertise-addr`,
        target: hostId,
        title: `the ports of host ${name} were not tested`,
        subjects: [hostSubject({ id: hostId, name }, 'has several addresses')],
        nextSteps: [repeatStep('Choose the address to advertise', '--advertise-addr ADDRESS')],
      })),
      ...checkTakenPorts(ends, found).map(toWarning),
      ...unprobedWarnings,
      ...(skippedCount > 0
        ? [
            {
              code: 'NOT_PROBED' as const,
              message: `the ports of ${skippedCount} hosts were not tested; a join tests at most ${maxProbed} hosts`,
              target: null,
            },
          ]
        : []),
    ],
  };
};

/** 0 means the default port. */
const getDataPathPort = ({ dataPathPort }: SwarmObservation): number => dataPathPort || defaultDataPathPort;
