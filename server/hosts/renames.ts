// Finds changes of a machine's hostname and main address in its agent's reports. All functions are pure.
import type { HostAddress, HostReport } from '../../protocol/report.ts';
import { findAddressInSameSubnet, listCandidateAddresses } from './addresses.ts';
import type { Host, HostRename, MachineNames } from './host.ts';

const unknownNames: MachineNames = { hostname: null, address: null };

/** An agent whose engine is down may report another hostname, such as that of its own container. */
const readHostname = ({ engine, hostname }: HostReport): string | null => (engine && hostname) || null;

/**
 * The main address is the one that the swarm uses, or the only one. Others come and go with bridges, tunnels and
 * failover, so they are not followed.
 */
const readMainAddress = (report: HostReport): HostAddress | null => {
  const [only, second] = listCandidateAddresses(report);
  const advertised = report.addresses.find(({ address }) => address === report.swarm?.nodeAddress);
  return advertised ?? (only && !second ? only : null);
};

/** Returns what one report says by itself. */
export const readMachineNames = (report: HostReport | null): MachineNames =>
  report ? { hostname: readHostname(report), address: readMainAddress(report) } : unknownNames;

/**
 * Returns null while no address has taken the place of the lost one, as between two DHCP leases. An address that
 * another interface had before is no successor.
 */
const findSuccessor = (
  lost: HostAddress,
  before: HostReport | null,
  report: HostReport,
): HostAddress | null => {
  const candidates = lost.address.includes(':')
    ? report.addresses.filter((other) => other.address.includes(':') && other.interface === lost.interface)
    : listCandidateAddresses(report);
  const isNew = ({ address }: HostAddress): boolean =>
    !before?.addresses.some((old) => old.address === address);
  const siblings = candidates.filter(
    (other) => other.interface === lost.interface && other.prefixLength === lost.prefixLength,
  );
  return siblings.find(isNew) ?? siblings[0] ?? candidates.find(isNew) ?? null;
};

const followAddress = (
  { report: before, renames }: Host,
  known: HostAddress | null,
  report: HostReport,
): { address: HostAddress | null; isChange: boolean } => {
  const main = readMainAddress(report);
  if (!known) return { address: main, isChange: false };
  if (!report.addresses.some(({ address }) => address === known.address)) {
    const successor = findSuccessor(known, before, report);
    return { address: successor ?? known, isChange: successor !== null };
  }
  // A join can choose another of the host's addresses. That is a change only if it is an earlier one that is back.
  const isBack = main !== null && main.address === renames.find(({ field }) => field === 'ADDRESS')?.old;
  return { address: main ?? known, isChange: isBack && main.address !== known.address };
};

/** Compares a new report with what was last known, which may be from before a restart of the server. */
export const findRenames = (
  host: Host,
  report: HostReport,
  now: Date,
): { names: MachineNames; renames: HostRename[] } => {
  const known = host.lastKnownNames ?? readMachineNames(host.report);
  const hostname = readHostname(report) ?? known.hostname;
  const { address, isChange } = followAddress(host, known.address, report);
  const at = now.toISOString();
  const renames: HostRename[] = [];
  if (known.hostname && hostname && hostname !== known.hostname)
    renames.push({ field: 'HOSTNAME', old: known.hostname, new: hostname, at });
  if (known.address && address && isChange)
    renames.push({ field: 'ADDRESS', old: known.address.address, new: address.address, at });
  return { names: { hostname, address }, renames };
};

/** Returns the change in which the host lost the address that its engine still advertises, or null. */
export const findLostNodeAddress = ({ report, renames }: Host): { old: string; now: string } | null => {
  const old = report?.swarm?.nodeAddress;
  if (!old || report.addresses.some(({ address }) => address === old)) return null;
  const changes = renames.filter(({ field }) => field === 'ADDRESS');
  return changes[0] && changes.some((change) => change.old === old) ? { old, now: changes[0].new } : null;
};

/**
 * Whether a host that lacks this address has evidently lost it: Skep saw the change, or the host has another address in
 * the same subnet. A host behind NAT never has the address that it advertises.
 */
export const isAddressChangeEvident = ({ report, renames }: Host, oldAddress: string): boolean =>
  renames.some(({ field, old }) => field === 'ADDRESS' && old === oldAddress) ||
  (report !== null && findAddressInSameSubnet(report, oldAddress) !== null);
