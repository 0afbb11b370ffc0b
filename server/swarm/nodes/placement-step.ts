// Suggests the smallest change that lets an unschedulable task run. All functions are pure.

import { formatList } from '../../../shared/wording.ts';
import { mutationStep, type NextStep, nextStep, stepView, viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Refusal } from '../tasks/placement.ts';
import {
  type ExcludedNode,
  findOtherObstacles,
  getPinConflict,
  type Placement,
} from './explain-placement.ts';
import { toNodeReference } from './node-reference.ts';
import { suggestNewHostname } from './renamed-node.ts';

type ServiceRef = { cluster: string; service: string };

/**
 * Docker replaces the tasks of a node that is down, so their ports and replica slots are free when it comes
 * back.
 */
const omitTransientRefusals = (refusals: readonly Refusal[]): readonly Refusal[] =>
  refusals[0]?.nodeState === 'DOWN'
    ? refusals.filter(({ rule }) => rule !== 'HOST_PORT' && rule !== 'MAX_REPLICAS')
    : refusals;

/** Returns the nodes that only one rule excludes, each with that rule. */
const findNearMisses = (excluded: readonly ExcludedNode[]) =>
  excluded.flatMap(({ refusals, ...node }) => {
    const [only, ...others] = omitTransientRefusals(refusals);
    return only && others.length === 0 ? [{ node, ...only }] : [];
  });

/**
 * With start-first, a new task waits for the old task's port or replica slot, while the old task stays until
 * the new one runs.
 */
export const suggestStopFirst = (
  { excluded }: Placement,
  { cluster, service }: ServiceRef,
): NextStep | null =>
  findNearMisses(excluded).some(({ rule }) => rule === 'HOST_PORT' || rule === 'MAX_REPLICAS')
    ? mutationStep(
        'Stop old tasks before new ones start',
        skep.updateService(
          service,
          { 'update-order': 'stop-first', force: true },
          { forceUpdate: true, updateConfig: { order: 'STOP_FIRST' } },
        ),
        cluster,
      )
    : null;

/** For a service that is tied to one node and needs a worker, after that node was promoted. */
const suggestDemotion = (excluded: readonly ExcludedNode[], cluster: string): NextStep | null => {
  const [node, second] = excluded.filter(({ refusals }) =>
    refusals.every(({ rule, needsWorker }) => rule !== 'CONSTRAINT' || needsWorker),
  );
  if (!node || second || excluded.length === 1) return null;
  const others = node.refusals.filter(({ needsWorker }) => !needsWorker);
  const isOnlyInactive = others.every(({ nodeState }) => nodeState === 'DRAIN' || nodeState === 'PAUSE');
  if (others.length === node.refusals.length || !isOnlyInactive) return null;
  return mutationStep(
    `It needs ${node.hostname} as a worker. Demote it${others.length > 0 ? ', then activate it' : ''}; you may have to promote another node first`,
    skep.demoteNode(node.id),
    cluster,
  );
};

/** The node may be off, hung or partitioned, and in the latter cases its tasks still run. Its problem has the details. */
const suggestBringingBack = ({ id, hostname }: Pick<ExcludedNode, 'id' | 'hostname'>): NextStep =>
  nextStep(
    `Bring ${hostname} back first. Its own problem says how`,
    skep.listProblems(),
    stepView('NODE', id),
  );

/** A pinned node that has lost a label should get it back instead. */
const listPinConflicts = (
  { pinned = [] }: Placement,
  excluded: readonly ExcludedNode[],
  lost: readonly string[],
): string[] => [
  ...new Set(
    excluded
      .filter(({ id }) => pinned.some((node) => node.id === id) && !lost.includes(id))
      .flatMap(({ refusals }) => refusals.flatMap((refusal) => getPinConflict(refusal) ?? [])),
  ),
];

/**
 * @param lost ids of the nodes that had the label before, which should get it back.
 * @param lastNodeId where the service ran last, and so where its data is.
 */
export const suggestPlacementStep = (
  placement: Placement,
  { cluster, service }: ServiceRef,
  lost: readonly string[] = [],
  lastNodeId: string | null = null,
): NextStep => {
  const { nodes: nodeCount, placed, renamed } = placement;
  // Observed on 28.5: a task that waited for a port is not rescheduled when the port becomes free.
  if (placement.excluded.length < nodeCount)
    return mutationStep(
      'A node can run it. If it still waits, start its tasks again',
      skep.forceUpdate(service),
      cluster,
    );
  if (placement.pinned?.length === 0)
    return nextStep(
      'Its pin has no node. The problem of the pin says what to do',
      skep.listProblems(),
      stepView('SERVICE'),
    );
  // An update of the constraint ends only when the task runs, so whatever else excludes the node comes first.
  const obstacles = renamed ? findOtherObstacles(placement, renamed) : [];
  if (renamed && obstacles.length === 0) return suggestNewHostname(renamed, { cluster, service });
  const excluded = placement.excluded.map((node) => obstacles.find(({ id }) => id === node.id) ?? node);
  const conflicts = listPinConflicts(placement, excluded, lost);
  if (conflicts.length > 0)
    return viewStep(
      `Remove ${formatList(conflicts)}, also from its stack file`,
      skep.updateService(service, { 'constraint-rm': conflicts }),
    );
  const nearMisses = findNearMisses(excluded);
  // The service should return to the node with its data, before another node gets that node's label.
  const downLast = nearMisses.find(({ node, nodeState }) => nodeState === 'DOWN' && node.id === lastNodeId);
  if (downLast) return suggestBringingBack(downLast.node);
  const unlabelled = nearMisses.filter(({ label }) => label);
  const first = unlabelled.find(({ node }) => node.id === lastNodeId) ?? unlabelled[0];
  if (first?.label) {
    const previouslyLabelled = unlabelled.filter(({ node }) => lost.includes(node.id));
    const nodes = previouslyLabelled.length > 0 ? previouslyLabelled : [first];
    const { key, value } = first.label;
    const names = nodes.map(({ node }) => toNodeReference(node, excluded));
    return mutationStep(
      previouslyLabelled.length > 0 ? 'Add the label again' : 'Add the label to a node that should run it',
      skep.labelNodes(
        key,
        value,
        names,
        nodes.map(({ node }) => node.id),
      ),
      cluster,
    );
  }
  const allInactive = nearMisses.filter(({ nodeState }) => nodeState === 'DRAIN' || nodeState === 'PAUSE');
  const inactive = allInactive.find(({ node }) => node.id === lastNodeId) ?? allInactive[0];
  if (inactive) {
    const { id, hostname } = inactive.node;
    return mutationStep(
      `Make ${hostname} active again`,
      skep.activateNode(toNodeReference(inactive.node, excluded), id),
      cluster,
    );
  }
  const demotion = suggestDemotion(excluded, cluster);
  if (demotion) return demotion;
  const down = nearMisses.find(({ rule }) => rule === 'AVAILABILITY');
  if (down) return suggestBringingBack(down.node);
  if (nearMisses.some(({ rule }) => rule === 'RESOURCES')) {
    const [roomiest] = nearMisses
      .flatMap(({ fitting, node }) => (fitting ? [{ ...fitting, node }] : []))
      .sort((a, b) => b.amount - a.amount);
    return roomiest
      ? viewStep(
          `Add a node, or reserve less. ${roomiest.node.hostname} has the most left`,
          skep.updateService(service, roomiest.update),
        )
      : viewStep('Add a node, or reserve less for its services', skep.inspectService(service));
  }
  if (placed > 0 && nearMisses.some(({ rule }) => rule === 'HOST_PORT' || rule === 'MAX_REPLICAS'))
    return mutationStep('Add a node, or run fewer replicas', skep.setReplicas(service, placed), cluster);
  return viewStep('Add a node that fits, or change the service', skep.inspectService(service));
};
