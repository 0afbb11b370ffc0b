// The next steps of a refusal to stop a service. The first one makes the request pass, or replaces it.
import { followsPin } from '../../../../../shared/service-pins.ts';
import type { NextStep } from '../../../../platform/next-step.ts';
import { mutationStep, nextStep, viewStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { hasLocalData } from '../../../nodes/impact/local-data.ts';
import { suggestMaintenance } from '../../../nodes/impact/remedies.ts';
import { toNodeReference } from '../../../nodes/node-reference.ts';
import { matchesAllConstraints } from '../../../tasks/constraints.ts';
import type { CachedService } from '../../state.ts';
import { formatConstraints, listLastingConflicts } from '../pins/rules.ts';
import { listCachedMounts } from '../service-data.ts';

/** `nodes` are the requested ones, as they are afterwards. */
export type NodeRequest = { nodes: readonly NodeObservation[]; isRemoval: boolean };

const suggestStopping = ({ id, name, mode }: CachedService): NextStep =>
  mode === 'REPLICATED'
    ? mutationStep(`If ${name} may stop, scale it to 0 first`, skep.scaleService(name, 0, id))
    : nextStep(`If ${name} is no longer needed, remove it first`, skep.removeServices([name]));

/** Returns the step that brings back another node on which the service could run. */
const suggestOtherNode = (
  cluster: Cluster,
  others: readonly NodeObservation[],
  leavingIds: ReadonlySet<string>,
): NextStep[] => {
  const inactive = others.find(
    ({ id, availability, status }) =>
      availability !== 'ACTIVE' && status.state === 'READY' && !leavingIds.has(id),
  );
  const [node] = others;
  if (inactive)
    return [
      mutationStep(
        `Activate ${inactive.hostname} first`,
        skep.activateNode(toNodeReference(inactive, cluster.nodes), inactive.id),
      ),
    ];
  return node
    ? [
        viewStep(
          `Wait until another node that matches, such as ${node.hostname}, is back and has room`,
          skep.listNodes(),
        ),
      ]
    : [];
};

export const suggestAvoidingStop = (
  cluster: Cluster,
  service: CachedService,
  { nodes, isRemoval }: NodeRequest,
  leavingIds: ReadonlySet<string>,
): NextStep[] => {
  const { name, constraints } = service;
  const matches = (node: NodeObservation | undefined): boolean =>
    node !== undefined && matchesAllConstraints(constraints, node);
  const own = nodes.filter(({ id }) => matches(cluster.nodes.get(id)));
  // Only a pin ensures that another node which matches has the data of the service.
  const needsItsNode = !followsPin(service) && hasLocalData({ mounts: listCachedMounts(service, []) });
  const others = (needsItsNode ? [] : [...cluster.nodes.values()]).filter(
    (node) => matches(node) && !own.some(({ id }) => id === node.id),
  );
  const drained = own.filter(({ availability }) => availability === 'DRAIN');
  const maintenance = suggestMaintenance(
    nodes.map((node) => ({ id: node.id, reference: toNodeReference(node, cluster.nodes) })),
    'Use a maintenance, which takes one node at a time and brings its services back',
  );
  const conflicts = listLastingConflicts(service, own);
  const loosen = nextStep(
    `Remove ${formatConstraints(conflicts)} from ${name} first, also from its stack file`,
    skep.updateService(name, { 'constraint-rm': conflicts }),
  );
  const isMovable = followsPin(service) && drained.length === 1 && others.length === 0;
  return [
    ...suggestOtherNode(cluster, others, leavingIds),
    ...(drained.length > 0 && !isRemoval && others.length === 0 ? [maintenance] : []),
    ...(conflicts.length > 0 ? [loosen] : []),
    ...(isMovable
      ? [nextStep(`Move ${name} to another node first, together with its data`, skep.moveService(name))]
      : []),
    suggestStopping(service),
  ];
};
