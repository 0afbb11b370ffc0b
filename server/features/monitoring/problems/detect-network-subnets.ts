// Detects overlay networks whose subnets are full or nearly full.

import { formatSortedNames } from '../../../../shared/format-names.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { type AddressUsage, formatSubnets, isNearlyFull } from '../../../swarm/services/address-usage.ts';
import {
  describeAddressUsers,
  describeNetwork,
  suggestLargerSubnet,
} from '../../../swarm/services/full-subnet.ts';
import { lacksAddress } from '../../../swarm/tasks/task-cause.ts';
import { type DetectedProblem, getProblemId } from './problem.ts';

/** An update briefly needs addresses for old and new tasks. */
const nearlyFullGraceMs = 120_000;

/** @returns `findings`, and by service id the id of the problem that explains its missing tasks. */
export const detectFullSubnets = (
  cluster: Cluster,
  usages: readonly AddressUsage[],
  now: Date,
): { findings: DetectedProblem[]; causes: Map<string, string> } => {
  const causes = new Map<string, string>();
  const findings = usages.filter(isNearlyFull).map((usage): DetectedProblem => {
    const { network, capacity, needed, services } = usage;
    const starved = services.filter(
      ({ service, tasks }) =>
        needed >= capacity &&
        service.runningTasks !== service.desiredTasks &&
        tasks.some((task) => lacksAddress(task, now)),
    );
    const room = `${formatSubnets(network)} has room for ${capacity} addresses, and ${describeAddressUsers(network)}`;
    const names = services.map(({ service }) => service.name);
    const isFull = starved.length > 0;
    const finding: DetectedProblem = {
      topic: `subnet-${network.id}`,
      kind: 'SUBNET_FULL',
      severity: isFull ? 'ERROR' : 'WARNING',
      clusterId: cluster.id,
      subject: { kind: 'CLUSTER', id: cluster.id, name: cluster.name },
      what: `${describeNetwork(network)} has ${isFull ? 'no free IP address' : 'almost no free IP addresses'}`,
      since: null,
      cause: isFull
        ? `${room}. Tasks of ${formatSortedNames(starved.map(({ service }) => service.name))} cannot start`
        : `${room}. Without a free one, new tasks and updates cannot start`,
      next: suggestLargerSubnet(usage, usages, cluster, names),
      graceMs: isFull ? 0 : nearlyFullGraceMs,
    };
    for (const { service } of starved) causes.set(service.id, getProblemId(finding));
    return finding;
  });
  return { findings, causes };
};
