// Checks the source addresses between a new node and the managers. Only after the join are its addresses certain.
import { resolveHostAddress } from '../../../hosts/addresses.ts';
import type { Host } from '../../../hosts/host.ts';
import {
  type DataPathLink,
  listMismatchedPaths,
  toFault,
} from '../../../hosts/preflight/check-data-paths.ts';
import type { DataPathMember } from '../../../hosts/preflight/data-path-addresses.ts';
import { defaultDataPathPort } from '../../../hosts/preflight/pairs.ts';
import { explainMismatches } from '../../../hosts/preflight/source-address-findings.ts';
import type { Run } from '../../../operations/action.ts';
import { formatNextStep } from '../../../platform/next-step.ts';
import { isReachable } from '../../clusters/health/quorum.ts';
import type { MembershipDeps } from '../deps.ts';
import type { PlannedHost } from './join-plan.ts';

/** Warns of each mismatch and stores it. The network watcher tests the paths to the workers. */
export const checkSourceAddresses = async (
  { clusters, hosts, dataPaths, dataPathFaults }: MembershipDeps,
  run: Run,
  clusterId: string,
  { host: hostId, dataPathAddr }: PlannedHost,
): Promise<void> => {
  const [cluster, host] = [clusters.find(clusterId), hosts.find(hostId)];
  const nodeAddress = host?.report?.swarm?.nodeAddress;
  if (!cluster || !host?.report || !nodeAddress) return;
  const ownAddress = dataPathAddr === null ? nodeAddress : resolveHostAddress(host.report, dataPathAddr);
  if (ownAddress) dataPaths.addresses.remember(host, ownAddress);

  const toEnds = (member: Host | null): DataPathMember[] => {
    if (member?.status !== 'CONNECTED') return [];
    const { address, isGuessed } = dataPaths.addresses.getKnown(member);
    return address === null ? [] : [{ host: member, address, isGuessed, mtu: null }];
  };
  const managers = [...cluster.nodes.values()]
    .filter(isReachable)
    .flatMap(({ id }) => toEnds(hosts.findByMember(id)))
    .filter((manager) => manager.host.id !== hostId);
  const port = cluster.swarm?.dataPathPort || defaultDataPathPort;
  const common = { clusterId, port, requiredMtu: null, isInUse: true, isCutOff: false };
  const links = toEnds(host).flatMap((own) =>
    managers.flatMap((manager): DataPathLink[] => [
      { ...common, from: own, to: manager },
      { ...common, from: manager, to: own },
    ]),
  );
  const mismatched = await dataPaths.findMismatches(links, { isAssumed: true });
  if (mismatched.length === 0) return;
  const foundAt = run.clock.now().toISOString();
  await dataPathFaults.update(
    () => false,
    mismatched.flatMap((link) => toFault(link, foundAt) ?? []),
  );
  for (const { description, repair } of explainMismatches(listMismatchedPaths(mismatched))) {
    const title = `overlay networks lose the traffic of ${host.name}: ${description}`;
    run.warn({
      code: 'SOURCE_ADDRESS_MISMATCH',
      message: `${title}. ${formatNextStep(repair)}`,
      target: hostId,
      title,
      nextSteps: [repair],
    });
  }
};
