// Keeps what the checks before a join have found, because no one reads the operation of an automatic join.
import type { AutoJoin, Host } from '../../../hosts/host.ts';
import { checkNetworkSubnets } from '../../../hosts/preflight/address-pool.ts';
import { canTestDataPath } from '../../../hosts/preflight/check-data-paths.ts';
import type { Run } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { MembershipDeps } from '../deps.ts';
import type { JoinPlan } from './join-plan.ts';

/**
 * Stores the blocked data paths to a new member, in place of those to its earlier node. Only a later test clears such a
 * fault, so none is stored for an agent that cannot run that test.
 */
export const storeBlockedPaths = (
  { hosts, dataPathFaults }: MembershipDeps,
  { clock }: Run,
  { cluster, blockedPaths = [] }: JoinPlan,
  hostId: string,
): Promise<void> => {
  const isTestable = (id: string): boolean => {
    const host = hosts.find(id);
    return host !== null && canTestDataPath(host);
  };
  const foundAt = clock.now().toISOString();
  return dataPathFaults.update(
    ({ kind, to }) => kind === 'BLOCKED' && to === hostId,
    blockedPaths
      .filter(({ from, to }) => to === hostId && isTestable(from) && isTestable(to))
      .map((path) => ({ ...path, kind: 'BLOCKED', clusterId: cluster, foundAt })),
  );
};

/** Returns the warnings for the host's install command. The host is not trusted, so they name no network. */
export const selectHostWarnings = async (
  { networksOf }: MembershipDeps,
  clusterId: string,
  host: Host,
  warnings: readonly Warning[],
): Promise<AutoJoin['warnings']> => {
  const selected = warnings
    // An engine with nftables that has joined does allow swarms.
    .filter(({ target, code }) => target === host.id && code !== 'FIREWALL_NFTABLES')
    .map(({ code, message }) => ({ code, message }));
  // One such warning covers all hosts of the operation.
  const hasOverlap =
    warnings.some(({ code }) => code === 'SUBNET_OF_HOSTS') &&
    (await checkNetworkSubnets([host], clusterId, networksOf)).length > 0;
  if (hasOverlap)
    selected.push({
      code: 'SUBNET_OF_HOSTS',
      message: 'an overlay network of the swarm has a subnet that this host is in, so traffic is lost',
    });
  return selected.length > 0 ? selected : undefined;
};
