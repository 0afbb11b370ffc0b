// Detects what a drain or maintenance has left behind: a drained node, and temporary changes of services.

import { formatTime } from '../../../../shared/format-time.ts';
import { describeNodeChange } from '../../../../shared/node-change-verbs.ts';
import {
  addTemporaryChange,
  listConfinementConstraints,
  listTemporaryChanges,
  type TemporaryChange,
  type TemporaryConfinement,
  toConstraint,
  toTemporaryLabel,
} from '../../../../shared/temporary-changes.ts';
import type { AvailabilityRequest } from '../../../hosts/host.ts';
import type { Operation } from '../../../operations/operation.ts';
import { mutationStep, nextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { keepsData } from '../../../swarm/drain/affinities.ts';
import { toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { toConfinementParts } from '../../../swarm/services/temporary/temporary-spec-parts.ts';
import type { DetectedProblem } from './problem.ts';

/** A reboot takes less than this. */
const drainedGraceMs = 300_000;
/** Skep removes leftovers by itself within seconds, unless something prevents it. */
const leftoverGraceMs = 20_000;

const activateStep = (text: string, cluster: Cluster, node: NodeObservation) =>
  mutationStep(text, skep.activateNode(toNodeReference(node, cluster.nodes), node.id), cluster.id);

const describeRequest = ({ availability, actor, at, reason }: AvailabilityRequest): string =>
  `${describeNodeChange({ new: availability, actor })} at ${formatTime(new Date(at))}${reason ? `: ${reason}` : ''}`;

export const detectDrainedNodes = (
  cluster: Cluster,
  openOperations: readonly Operation[],
): DetectedProblem[] => {
  const busyIds = new Set(openOperations.flatMap(({ targets }) => targets.map(({ id }) => id)));
  return [...cluster.nodes.values()]
    .filter(
      ({ id, availability, status }) =>
        availability === 'DRAIN' && status.state === 'READY' && !busyIds.has(id),
    )
    .map((node) => {
      const { id, hostname, requests = [] } = node;
      const firstDrain = requests.find(({ availability }) => availability === 'DRAIN');
      return {
        kind: 'NODE_DRAINED',
        severity: 'NOTE',
        clusterId: cluster.id,
        subject: { kind: 'NODE', id, name: hostname },
        what: `${hostname} is still drained`,
        since: firstDrain ? new Date(firstDrain.at) : null,
        cause:
          requests.map(describeRequest).join('; ') || 'it takes no tasks. Skep did not see who drained it',
        next: activateStep('Let it take tasks again', cluster, node),
        graceMs: drainedGraceMs,
      };
    });
};

const describeConfinement = (
  cluster: Cluster,
  { id, name }: Pick<CachedService, 'id' | 'name'>,
  confinement: TemporaryConfinement,
): Pick<DetectedProblem, 'what' | 'cause' | 'next' | 'alternative'> => {
  const node = cluster.nodes.get(confinement.nodeId);
  const flags = {
    'constraint-rm': listConfinementConstraints(confinement),
    'replicas-max-per-node': confinement.userMaxReplicas,
    'label-rm': toTemporaryLabel(confinement),
  };
  const { within, without } = toConfinementParts(confinement, addTemporaryChange({}, confinement));
  const release = mutationStep(
    'Let the replica start elsewhere, without its data',
    skep.updateService(name, flags, { service: id, from: within, spec: without }),
    cluster.id,
  );
  const description = {
    what: `a replica of ${name} still waits for ${node?.hostname ?? 'a node that is gone'}`,
    cause: 'maintenance kept it for the node with its data, and ended before it ran there again',
  };
  if (!node) return { ...description, next: release };
  const next =
    node.availability === 'ACTIVE'
      ? viewStep(`Bring ${node.hostname} back. The replica then starts there`, skep.listTasks(name))
      : activateStep(`Activate ${node.hostname} when it is up. The replica then starts there`, cluster, node);
  return { ...description, next, alternative: release };
};

const describeLeftover = (
  cluster: Cluster,
  { id, name, labels }: CachedService,
  change: TemporaryChange,
): Pick<DetectedProblem, 'what' | 'cause' | 'next' | 'alternative'> => {
  const unfinished = {
    cause:
      'Skep made this change to move its tasks, and cannot remove it while an update is paused or running',
    next: viewStep('Finish or roll back the update, and Skep removes the change', skep.listTasks(name)),
  };
  if (change.kind === 'STOP')
    return {
      what: `${name} is still marked as stopped for a move`,
      cause: 'a rollback or a restore brought back its state during a move that has ended',
      next: nextStep(
        'Check that its constraints name the node with its data, then start it',
        skep.scaleService(name, change.replicas),
      ),
    };
  if (change.kind === 'REPLICA') return { what: `${name} still has a temporary replica`, ...unfinished };
  const node = cluster.nodes.get(change.nodeId);
  const hostname = node?.hostname ?? change.nodeId;
  if (change.kind === 'EXCLUSION') return { what: `${name} is still kept off ${hostname}`, ...unfinished };
  if (change.kind === 'CONFINEMENT') return describeConfinement(cluster, { id, name }, change);
  const label = toTemporaryLabel(change);
  const flags = { 'constraint-rm': toConstraint(change), 'label-rm': label };
  const from = {
    Labels: { [label]: labels.find(({ key }) => key === label)?.value ?? '' },
    TaskTemplate: { Placement: { Constraints: [toConstraint(change)] } },
  };
  const spec = { Labels: {}, TaskTemplate: { Placement: { Constraints: [] } } };
  const release = mutationStep(
    'Let it start elsewhere, without its data',
    skep.updateService(name, flags, { service: id, from, spec }),
    cluster.id,
  );
  const description = {
    what: `${name} is still kept on ${hostname}`,
    cause: `a maintenance or move added a temporary constraint for the node with its data, and ended before its task ran there again`,
  };
  if (!node) return { ...description, next: release };
  const next =
    node.availability === 'ACTIVE'
      ? viewStep(
          `Bring ${hostname} back. Skep removes the constraint when the task runs there`,
          skep.listTasks(name),
        )
      : activateStep(`Activate ${hostname} when it is up. Skep then removes the constraint`, cluster, node);
  return { ...description, next, alternative: release };
};

export const detectTemporaryChanges = (
  cluster: Cluster,
  services: readonly CachedService[],
  openOperations: readonly Operation[],
): DetectedProblem[] => {
  const openIds = new Set(openOperations.map(({ id }) => id));
  return services.flatMap((service): DetectedProblem[] => {
    const leftovers = listTemporaryChanges(service.labels).filter(
      ({ operationId }) => !openIds.has(operationId),
    );
    const change = leftovers.find(keepsData) ?? leftovers[0];
    if (!change) return [];
    return [
      {
        kind: 'TEMPORARY_CHANGE_LEFT',
        severity: 'WARNING',
        clusterId: cluster.id,
        subject: { kind: 'SERVICE', id: service.id, name: service.name },
        ...describeLeftover(cluster, service, change),
        since: null,
        graceMs: leftoverGraceMs,
      },
    ];
  });
};
