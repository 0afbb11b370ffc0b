// Reports the nodes whose host has lost their address, or got it too late for Docker.
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { nextStep, type SkepCommand } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import {
  remedyLostAddress,
  remedyUnstartedOverlay,
  toTemporaryRejoinStep,
} from '../../../swarm/clusters/health/address-remedies.ts';
import { findMovedManager } from '../../../swarm/clusters/health/moved-manager.ts';
import type { AddressFault } from '../../../swarm/clusters/health/node-faults.ts';
import { readEngineLogStep } from '../../../swarm/clusters/health/swarm-errors.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { findPinHosts } from '../../../swarm/services/data/pins/offer.ts';
import { isInUse, type UsedDataDeps } from '../../../swarm/services/data/protection/used-data.ts';
import { isDataPlaneError } from '../../../swarm/tasks/explain-rejections.ts';
import { type DetectedProblem, getTopicProblemId } from './problem.ts';

export type AddressSources = UsedDataDeps & { hosts: Hosts };

type Explanation = Pick<DetectedProblem, 'what' | 'cause' | 'next' | 'alternative'>;

const topic = 'address';

export const getAddressProblemId = (nodeId: string): string => getTopicProblemId(topic, nodeId);

/** Without a pin, a service would start on another node while its host is out of the swarm. */
const listMissingPins = (sources: AddressSources, cluster: Cluster, nodeId: string): SkepCommand[] => {
  const serviceIds = sources.dataTracker
    .listInCluster(cluster.id)
    .filter((record) => record.nodeId === nodeId && isInUse(sources, cluster, record))
    .map(({ serviceId }) => serviceId ?? '');
  return [...new Set(serviceIds)].flatMap((id) => {
    const [service, hosts] = [sources.state.service(cluster.id, id), findPinHosts(sources, cluster, id)];
    return service && hosts ? skep.pinService(service.name, hosts) : [];
  });
};

const isOnlyManager = ({ nodes }: Cluster, node: ObservedNode): boolean =>
  ![...nodes.values()].some((other) => other !== node && other.managerStatus);

/** The only manager cannot join again, and has a problem of its own, which ends a moment before the node's fault. */
const hasManagerProblem = (hosts: Hosts, cluster: Cluster, node: ObservedNode, host: Host): boolean => {
  const fault = node.faults?.address;
  if (!isOnlyManager(cluster, node)) return false;
  const isRepaired =
    fault?.cause === 'ADDRESS_CHANGED' &&
    host.report?.addresses.some(({ address }) => address === fault.address);
  return isRepaired || (findMovedManager(cluster, hosts)?.isEvident ?? false);
};

const explainFault = (
  sources: AddressSources,
  cluster: Cluster,
  { node, host }: { node: ObservedNode; host: Host },
  fault: AddressFault,
): Explanation => {
  if (fault.cause === 'OVERLAY_NOT_STARTED') {
    const { reason, next } = remedyUnstartedOverlay(host.name, fault.address);
    const text = `If that does not help, look for the cause in the log of ${host.name}`;
    return {
      what: `overlay networks have not started on ${node.hostname}`,
      cause: reason,
      next,
      alternative: { ...readEngineLogStep(host.name), text },
    };
  }
  const member = { node, host, pins: listMissingPins(sources, cluster, node.id) };
  const { reason, next } = remedyLostAddress(member, fault);
  const rejoin = toTemporaryRejoinStep(member);
  const restore = nextStep(`Give ${host.name} the address ${fault.address} back`);
  return {
    what: `${node.hostname} has lost its address, so overlay networks do not reach it`,
    cause: reason,
    next,
    ...(!isOnlyManager(cluster, node) && { alternative: next.command === rejoin.command ? restore : rejoin }),
  };
};

export const detectAddressFaults = (sources: AddressSources, cluster: Cluster): DetectedProblem[] =>
  [...cluster.nodes.values()].flatMap((node): DetectedProblem[] => {
    const { id, hostname, status, faults } = node;
    const host = faults?.address && sources.hosts.findByMember(id);
    if (!faults?.address || !host) return [];
    if (hasManagerProblem(sources.hosts, cluster, node, host)) return [];
    return [
      {
        topic,
        kind: faults.address.cause,
        severity: 'ERROR',
        clusterId: cluster.id,
        subject: { kind: 'NODE', id, name: hostname },
        since: new Date(faults.address.since),
        ...explainFault(sources, cluster, { node, host }, faults.address),
        coveredBy: status.state === 'DOWN' ? getTopicProblemId('node', id) : null,
        graceMs: 0,
      },
    ];
  });

/** Hides the problem of tasks that a node rejects only because its overlay networks have not started. */
export const coverByAddressFault = (
  clusters: Pick<Clusters, 'find'>,
  finding: DetectedProblem,
): DetectedProblem => {
  const { kind, clusterId, subject } = finding;
  if (kind !== 'TASKS_REJECTED') return finding;
  const faults = clusters.find(clusterId ?? '')?.nodes.get(subject.id)?.faults;
  return faults?.address && faults.tasks?.tasks.some(({ error }) => isDataPlaneError(error))
    ? { ...finding, coveredBy: getAddressProblemId(subject.id) }
    : finding;
};
