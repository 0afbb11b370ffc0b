// Warns before services start without their data on a machine that joins, or on a replacement that is activated.

import type { Host } from '../../../../hosts/host.ts';
import { toReplaceCommand } from '../../../../hosts/host-reference.ts';
import { listLikelyReplacements } from '../../../../hosts/likely-replacements.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { warnAboutEach } from '../../../../operations/task-effect.ts';
import { formatNextStep, type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { protectsData } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import { type ClusterModel, isSchedulable } from '../../../nodes/impact/cluster-model.ts';
import { type DataAdvice, warnAboutMissedData } from '../../../nodes/impact/warnings.ts';
import { createEmptyStartFinder, type EmptyStart, type EmptyStartDeps } from './empty-starts.ts';
import { checkWaitingTasks } from './waiting-tasks.ts';

export type EmptyStartWarningDeps = EmptyStartDeps & { hosts: Hosts; clusters: Clusters };

/** A host, and its node as it is after the change. */
type Arrival = { host: Host; node: NodeObservation };

export const suggestRestoringData = (hostName: string): NextStep =>
  nextStep(`Restore the data on ${hostName} from a backup first`);

const toAdvice = (first: NextStep, ...others: NextStep[]): DataAdvice => ({
  text: formatNextStep(first),
  steps: [first, ...others],
});

/** @param old the host that `host` seems to replace, although no replacement was requested. */
const adviseOnStart = (
  hosts: Hosts,
  { name, isAcceptable, waitingAdvice }: EmptyStart,
  host: Host,
  old: Host | undefined,
): DataAdvice => {
  if (old)
    return toAdvice(
      nextStep(
        `Replace ${old.name} instead, which starts no service without its data`,
        toReplaceCommand(old, host, hosts.list()),
      ),
    );
  if (host.replaces.length === 0) return waitingAdvice;
  const accept = nextStep(
    `Accept that ${name} uses what is on ${host.name}, even if that is nothing`,
    skep.acceptMove(name),
  );
  return toAdvice(suggestRestoringData(host.name), ...(isAcceptable ? [accept] : []));
};

/** Maps the id of a new host to the host that it seems to replace. Machines of other clusters had none of its data. */
const findLikelyPredecessors = (hosts: Hosts, clusterId: string): Map<string, Host> =>
  new Map(
    listLikelyReplacements(hosts.list())
      .filter(({ old }) => old.membership?.clusterId === clusterId)
      .map(({ old, replacement }) => [replacement.id, old]),
  );

const warnAboutUnreadServices = (host: Host): Warning => ({
  code: 'WORKLOAD_UNKNOWN',
  dataRisk: 'UNKNOWN',
  message: `Skep has not read the services, so it cannot tell whether one starts on ${host.name} without its data`,
  target: host.id,
});

/** Returns the warnings LOCAL_DATA for hosts whose nodes are about to take tasks. */
export const warnAboutEmptyStarts = async (
  deps: EmptyStartWarningDeps,
  cluster: Cluster,
  arrivals: readonly Arrival[],
): Promise<Warning[]> => {
  if (arrivals.length === 0) return [];
  const likelyPredecessors = findLikelyPredecessors(deps.hosts, cluster.id);
  const findEmptyStarts = createEmptyStartFinder(deps, cluster);
  const starts = new Map<string, EmptyStart & { advice: DataAdvice }>();
  const hasProtectedData = protectsData(cluster) && deps.dataTracker.listHomes(cluster.id).size > 0;
  const unchecked: Warning[] = [];
  await mapInSlices(arrivals, ({ host, node }) => {
    const old = likelyPredecessors.get(host.id);
    const predecessors = old ? [old, ...old.replaces] : host.replaces;
    if (!findEmptyStarts) {
      if (predecessors.length > 0 || hasProtectedData) unchecked.push(warnAboutUnreadServices(host));
      return;
    }
    // Each service gets one warning. That of a likely replacement wins, because its advice keeps the data.
    for (const start of findEmptyStarts({ hostId: host.id, node, predecessors }))
      if (old || !starts.has(start.serviceId))
        starts.set(start.serviceId, { ...start, advice: adviseOnStart(deps.hosts, start, host, old) });
  });
  return [
    ...unchecked,
    ...warnAboutEach(
      [...starts.values()],
      (start) => warnAboutMissedData(start, start.advice),
      'may also start without their data',
    ),
  ];
};

/**
 * Warns about the tasks that a change of nodes lets start away from their data.
 * @param changed the nodes that change, as they are afterwards.
 */
export const checkNodeChange = async (
  deps: EmptyStartWarningDeps,
  clusterId: string,
  model: ClusterModel,
  changed: readonly NodeObservation[],
): Promise<Warning[]> => {
  const warnings = await checkWaitingTasks(deps.dataTracker, clusterId, model, changed);
  const cluster = deps.clusters.find(clusterId);
  const wasSchedulable = ({ id }: NodeObservation): boolean => {
    const position = model.positions.get(id);
    return position !== undefined && Boolean(model.schedulable[position]);
  };
  const activated = changed.filter((node) => isSchedulable(node) && !wasSchedulable(node));
  if (!cluster || activated.length === 0) return warnings;
  const likelyPredecessors = findLikelyPredecessors(deps.hosts, clusterId);
  const replacements = activated.flatMap((node) => {
    const host = deps.hosts.findByMember(node.id);
    return host && (host.replaces.length > 0 || likelyPredecessors.has(host.id)) ? [{ host, node }] : [];
  });
  const ofReplacements = await warnAboutEmptyStarts(deps, cluster, replacements);
  return [
    ...ofReplacements,
    ...warnings.filter(({ target }) => !ofReplacements.some((other) => other.target === target)),
  ];
};
