// Checks the machines that are about to become managers against the listed managers, which may be dead.

import { formatNames } from '../../../shared/format-names.ts';
import { findOnlyAddress, parseManagerPort, resolveHostAddress, stripPort } from '../../hosts/addresses.ts';
import type { Host } from '../../hosts/host.ts';
import { toReplaceCommand } from '../../hosts/host-reference.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { nodeSubject, withMessage } from '../../platform/finding.ts';
import { mutationStep, type NextStep, nextStep, viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import { isReachable, listMissingManagers, type Quorum } from '../clusters/health/quorum.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

type HostList = Pick<Hosts, 'findByMember' | 'list'>;

export type NewManager = {
  name: string;
  host: Host | null;
  /** The IP address that it advertises. Null, like `port`, if that is unknown. */
  advertised: string | null;
  port: number | null;
  /** Its other IP addresses. A manager usually listens on all of them. */
  addresses: readonly string[];
};

const listHostAddresses = (host: Host | null): string[] =>
  host?.report?.addresses.map(({ address }) => address) ?? [];

export const toJoiningManager = (joining: {
  host: Host;
  advertiseAddr: string | null;
  listenAddr: string | null;
}): NewManager => {
  const { host, advertiseAddr, listenAddr } = joining;
  const { name, report } = host;
  return {
    name,
    host,
    advertised:
      report && (advertiseAddr ? resolveHostAddress(report, advertiseAddr) : findOnlyAddress(report)),
    port: parseManagerPort(
      advertiseAddr && stripPort(advertiseAddr) !== advertiseAddr ? advertiseAddr : listenAddr,
    ),
    addresses: listHostAddresses(host),
  };
};

/** Docker does not report the port on which a worker would listen. */
export const toPromotedManager = (hosts: HostList, { id, hostname, status }: NodeObservation): NewManager => {
  const host = hosts.findByMember(id);
  return {
    name: host?.name ?? hostname,
    host,
    advertised: host?.report?.swarm?.nodeAddress || status.address,
    port: null,
    addresses: listHostAddresses(host),
  };
};

/** Only an exact match counts for a manager that works, because machines behind NAT can share an IP address. */
const wouldAnswerFor = ({ advertised, port, addresses }: NewManager, manager: NodeObservation): boolean => {
  const address = manager.managerStatus?.address;
  if (!address || (port !== null && port !== parseManagerPort(address))) return false;
  return isReachable(manager) && manager.status.state === 'READY'
    ? port !== null && advertised === stripPort(address)
    : [advertised, ...addresses].includes(stripPort(address));
};

/** A replacement is refused while the old agent is connected. */
const suggestRemoval = (hosts: HostList, manager: NodeObservation, successor?: NewManager): NextStep[] => {
  const old = hosts.findByMember(manager.id);
  const removal = viewStep(
    `If the manager ${manager.hostname} is gone for good, remove its node`,
    skep.decommission(manager.id),
  );
  if (!old || old.status === 'CONNECTED' || !successor?.host || successor.host.id === old.id)
    return [removal];
  return [
    mutationStep(
      `If ${successor.name} replaces ${old.name}, let it take its place`,
      toReplaceCommand(old, successor.host, hosts.list(), 'MANAGER'),
    ),
    removal,
  ];
};

/** Each guard has the listed manager as its only subject. See clusters/health/shared-addresses.ts for the harm. */
export const checkManagerAddresses = (
  hosts: HostList,
  nodes: readonly NodeObservation[],
  newManagers: readonly NewManager[],
): Guard[] =>
  newManagers.flatMap((added) =>
    nodes
      .filter((manager) => wouldAnswerFor(added, manager))
      .map((manager) => {
        const title = `${added.name} has the address of a listed manager, ${manager.managerStatus?.address}`;
        const detail =
          'would still count towards the quorum, and Docker would list it as reachable without its vote';
        return withMessage(
          {
            guard: 'MANAGER_ADDRESS_TAKEN',
            title,
            subjects: [nodeSubject(manager, `(node ${manager.id}) ${detail}`)],
            nextSteps: suggestRemoval(hosts, manager, added),
          },
          `${title}: the old node of ${manager.hostname} ${detail}`,
        );
      }),
  );

/** Leaves out the managers whose address a new one has, because their guard names them. */
export const warnAboutMissingManagers = (
  hosts: HostList,
  nodes: readonly NodeObservation[],
  newManagers: readonly NewManager[],
  { managers, reachable, tolerates }: Quorum,
): Warning[] => {
  const missing = listMissingManagers(nodes).filter(
    (manager) => !newManagers.some((added) => wouldAnswerFor(added, manager)),
  );
  if (missing.length === 0 || newManagers.length === 0) return [];
  const names = formatNames(missing.map(({ hostname }) => hostname));
  const title = `without ${names}, ${reachable} of ${managers} managers will be reachable, and ${tolerates > 0 ? tolerates : 'none'} can fail`;
  // One machine can replace only one manager.
  const successor = missing.length === 1 && newManagers.length === 1 ? newManagers[0] : undefined;
  return [
    withMessage({
      code: 'MANAGERS_MISSING',
      target: null,
      title,
      subjects: missing.map((node) => nodeSubject(node, 'is unreachable, but counts towards the quorum')),
      nextSteps: [
        nextStep(`Bring ${names} back`),
        ...missing.flatMap((manager) => suggestRemoval(hosts, manager, successor)),
      ],
    }),
  ];
};
