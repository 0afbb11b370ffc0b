// Builds the commands that tie a service to the nodes with its data: a pin, or a constraint if it cannot have one.
import { sh } from '../../../shared/shell-quote.ts';
import type { NextStep } from '../../platform/next-step.ts';
import type { Cluster } from '../../swarm/clusters/cluster.ts';
import type { NodeObservation } from '../../swarm/clusters/observe/observation.ts';
import { toNodeReference } from '../../swarm/nodes/node-reference.ts';
import { listOccupiedNodeIds } from '../../swarm/services/pins/data-places.ts';
import { suggestPin } from '../../swarm/services/pins/next-steps.ts';
import { toPinnableHosts } from '../../swarm/services/pins/offer.ts';
import { listConflictingConstraints } from '../../swarm/services/pins/rules.ts';
import type { CachedService } from '../../swarm/services/state.ts';
import type { Task } from '../../swarm/tasks/tasks.ts';

/** `mutation` is null unless it does all that the commands do. */
type Return = { commands: string[]; mutation: NextStep['mutation'] };

export const formatNodeReferences = (cluster: Cluster, nodes: readonly NodeObservation[]): string =>
  nodes.map((node) => sh`${toNodeReference(node, cluster.nodes)}`).join(' ');

const formatUpdate = ({ name }: CachedService, flags: readonly string[]): string =>
  `skep service update ${flags.join(' ')} ${sh`${name}`}`;

const toRemovalFlags = (constraints: readonly string[]): string[] =>
  constraints.map((text) => sh`--constraint-rm ${text}`);

const returnByPin = (
  cluster: Cluster,
  service: CachedService,
  tasks: readonly Task[],
  targets: readonly NodeObservation[],
): Return => {
  const pin = suggestPin(
    '',
    service.name,
    targets.map((node) => toNodeReference(node, cluster.nodes)).sort(),
    cluster.id,
  );
  const conflicts = listConflictingConstraints(service, targets);
  // Docker does not part replicas that already share a node.
  const running = tasks.filter(
    ({ state, desiredState }) => state === 'RUNNING' && desiredState === 'RUNNING',
  );
  const sharesNode = targets.length > 1 && listOccupiedNodeIds({ tasks: running }).length < running.length;
  const commands = [
    ...(conflicts.length > 0 ? [formatUpdate(service, toRemovalFlags(conflicts))] : []),
    pin.command ?? '',
    ...(sharesNode ? [formatUpdate(service, ['--force'])] : []),
  ];
  return { commands, mutation: commands.length === 1 ? pin.mutation : null };
};

/** Ties it by name if there is one node, and by a new label if there are several. */
const returnByConstraint = (
  cluster: Cluster,
  service: CachedService,
  targets: readonly NodeObservation[],
): Return => {
  const [only] = targets.length === 1 ? targets : [];
  const label = `data.${service.name}`;
  const constraint = !only
    ? `node.labels.${label}==true`
    : toNodeReference(only, cluster.nodes) === only.hostname
      ? `node.hostname==${only.hostname}`
      : `node.id==${only.id}`;
  const conflicts = listConflictingConstraints(service, targets).filter((text) => text !== constraint);
  const added = service.constraints.includes(constraint) ? [] : [constraint];
  const flags = [...toRemovalFlags(conflicts), ...added.map((text) => sh`--constraint-add ${text}`)];
  if (!only) {
    const labelling = `${sh`skep node update --label-add ${`${label}=true`}`} ${formatNodeReferences(cluster, targets)}`;
    return { commands: [labelling, formatUpdate(service, [...flags, '--force'])], mutation: null };
  }
  const constraints = [...service.constraints.filter((text) => !conflicts.includes(text)), ...added];
  return {
    commands: [formatUpdate(service, flags.length > 0 ? flags : ['--force'])],
    mutation: { name: 'updateService', input: { cluster: cluster.id, service: service.name, constraints } },
  };
};

export const planReturn = (
  cluster: Cluster,
  service: CachedService,
  tasks: readonly Task[],
  targets: readonly NodeObservation[],
): Return => {
  // The commands remove the conflicting constraints before they pin.
  const conflicts = listConflictingConstraints(service, targets);
  const constraints = service.constraints.filter((text) => !conflicts.includes(text));
  const nodeIds = targets.map(({ id }) => id);
  return toPinnableHosts(cluster, { service: { ...service, constraints }, tasks }, nodeIds)
    ? returnByPin(cluster, service, tasks, targets)
    : returnByConstraint(cluster, service, targets);
};
