// Builds the commands that tie a service to the nodes with its data: a pin, or a constraint if it cannot have one.
import { isTemporaryConstraint } from '../../../../shared/temporary-changes.ts';
import { formatList } from '../../../../shared/wording.ts';
import type { SkepCommand } from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { type HostNames, toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { listOccupiedNodeIds } from '../../../swarm/services/data/pins/data-places.ts';
import { toPinnableHosts } from '../../../swarm/services/data/pins/offer.ts';
import { listConflictingConstraints, listLastingConflicts } from '../../../swarm/services/data/pins/rules.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';

export const listNodeReferences = (cluster: Cluster, nodes: readonly NodeObservation[]): string[] =>
  nodes.map((node) => toNodeReference(node, cluster.nodes));

/** Continues the text of a step whose command removes constraints, which the next deployment would bring back. */
export const formatFileReminder = (service: CachedService, targets: readonly NodeObservation[]): string => {
  const conflicts = listLastingConflicts(service, targets);
  return conflicts.length > 0 ? `, and remove ${formatList(conflicts)}, also from its stack file` : '';
};

const returnByPin = (
  hosts: HostNames,
  cluster: Cluster,
  service: CachedService,
  tasks: readonly Task[],
  targets: readonly NodeObservation[],
): SkepCommand => {
  const conflicts = listConflictingConstraints(service, targets);
  // Docker does not part replicas that already share a node.
  const running = tasks.filter(
    ({ state, desiredState }) => state === 'RUNNING' && desiredState === 'RUNNING',
  );
  const sharesNode = targets.length > 1 && listOccupiedNodeIds({ tasks: running }).length < running.length;
  return chain(
    ...(conflicts.length > 0 ? [skep.updateService(service.name, { 'constraint-rm': conflicts })] : []),
    skep.pinService(service.name, targets.map((node) => toNodeReference(node, cluster.nodes, hosts)).sort()),
    ...(sharesNode ? [skep.forceUpdate(service.name)] : []),
  );
};

/** Ties it by name if there is one node, and by a new label if there are several. */
const returnByConstraint = (
  cluster: Cluster,
  service: CachedService,
  targets: readonly NodeObservation[],
): SkepCommand => {
  const [only] = targets.length === 1 ? targets : [];
  const label = `data.${service.name}`;
  const constraint = !only
    ? `node.labels.${label}==true`
    : toNodeReference(only, cluster.nodes) === only.hostname
      ? `node.hostname==${only.hostname}`
      : `node.id==${only.id}`;
  const conflicts = listConflictingConstraints(service, targets).filter((text) => text !== constraint);
  const added = service.constraints.includes(constraint) ? [] : [constraint];
  const force = !only || conflicts.length + added.length === 0;
  const flags = { 'constraint-rm': conflicts, 'constraint-add': added, force };
  const constraints = [...service.constraints.filter((text) => !conflicts.includes(text)), ...added];
  // A new list of constraints would keep a temporary one, so only the command can remove it.
  const input = conflicts.some(isTemporaryConstraint) ? undefined : { constraints };
  const update = skep.updateService(service.name, flags, input);
  return only ? update : chain(skep.labelNodes(label, 'true', listNodeReferences(cluster, targets)), update);
};

export const planReturn = (
  hosts: HostNames,
  cluster: Cluster,
  service: CachedService,
  tasks: readonly Task[],
  targets: readonly NodeObservation[],
): SkepCommand => {
  // The commands remove the conflicting constraints before they pin.
  const conflicts = listConflictingConstraints(service, targets);
  const constraints = service.constraints.filter((text) => !conflicts.includes(text));
  const nodeIds = targets.map(({ id }) => id);
  return toPinnableHosts(cluster, { service: { ...service, constraints }, tasks }, nodeIds)
    ? returnByPin(hosts, cluster, service, tasks, targets)
    : returnByConstraint(cluster, service, targets);
};
