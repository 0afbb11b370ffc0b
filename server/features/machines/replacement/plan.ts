// The plan of a replacement, and the child operations that the current state still needs.

import { type MutationInputs, mutations } from '../../../../shared/generated/mutations.ts';
import type { Permission } from '../../../../shared/permissions.ts';
import { findHost } from '../../../hosts/actions.ts';
import type { Host } from '../../../hosts/host.ts';
import type { MutationRequest } from '../../../operations/mutation.ts';
import { joinRolePermissions } from '../../../platform/additional-permissions.ts';
import type { PlannedStep } from '../../../swarm/child-operations/step.ts';
import { isFormerManager } from '../../../swarm/clusters/cluster.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import type { Availability, NodeObservation, NodeRole } from '../../../swarm/clusters/observe/observation.ts';
import { predictNode } from '../../../swarm/membership/join/future-node.ts';
import { withLabels } from '../../../swarm/nodes/label-moves.ts';
import { withRole } from '../../../swarm/nodes/node-effect.ts';
import {
  createEmptyStartFinder,
  type EmptyStart,
} from '../../../swarm/services/data/warnings/empty-starts.ts';
import { hasNotEnded } from '../../../swarm/tasks/tasks.ts';
import type { ReplacementDeps } from './deps.ts';

export type ReplacementPlan = {
  hostId: string;
  replacementId: string;
  /** The old host's name. */
  name: string;
  /** Null if there is no cluster to join, so that only the name and the history pass on. */
  clusterId: string | null;
  role: NodeRole;
  /** Validation fills in the rest, because the steps remove what it is read from. */
  predecessors: { id: string; name: string }[];
  oldNodeIds: string[];
  labels: { key: string; value: string }[];
  /** Null if it stays as it is. */
  availability: Availability | null;
};

export type ReplacementState = {
  replacement: Host;
  nodes: readonly NodeObservation[];
  oldNodes: NodeObservation[];
  /** The nodes that are not replaced. */
  remainingNodes: NodeObservation[];
  /** The replacement's node, if it is a member. */
  member: NodeObservation | null;
  /** That node with the labels and role that it gets. */
  futureNode: NodeObservation;
  /** Null if the services have not been read. */
  emptyStarts: EmptyStart[] | null;
};

/**
 * The mutation of each step, in the order of execution. The old manager goes first: while it counts, a further one
 * would raise the majority, and could have its address.
 */
const stepMutations = {
  restrict: 'setNodeAvailability',
  demote: 'demoteNodes',
  remove: 'removeNodes',
  join: 'joinHosts',
  label: 'updateNodeLabels',
  promote: 'promoteNodes',
  activate: 'setNodeAvailability',
  rename: 'renameHost',
} as const;
export type StepKey = keyof typeof stepMutations;

export const stepPermissions: readonly Permission[] = Object.values(stepMutations).map(
  (name) => mutations[name].permission,
);

export const readReplacementState = async (
  deps: ReplacementDeps,
  plan: ReplacementPlan,
): Promise<ReplacementState> => {
  const { clusterId, role, labels, predecessors } = plan;
  const nodes = clusterId === null ? [] : (await deps.change.readForChange(clusterId)).nodes;
  const replacement = findHost(deps.hosts, plan.replacementId, null);
  const member = nodes.find(({ id }) => id === replacement.report?.swarm?.nodeId) ?? null;
  const futureNode = member
    ? withLabels(role === 'MANAGER' ? withRole(member, role) : member, { set: labels, remove: [] })
    : predictNode(replacement, plan);
  const findEmptyStarts =
    clusterId === null ? () => [] : createEmptyStartFinder(deps, requireCluster(deps.clusters, clusterId));
  return {
    replacement,
    nodes,
    oldNodes: nodes.filter(({ id }) => plan.oldNodeIds.includes(id)),
    remainingNodes: nodes.filter(({ id }) => !plan.oldNodeIds.includes(id)),
    member,
    futureNode,
    emptyStarts: findEmptyStarts?.({ hostId: replacement.id, node: futureNode, predecessors }) ?? null,
  };
};

/** Whether the node must take no tasks, because one of them would or may start without its data. */
export const mustHold = ({ emptyStarts }: ReplacementState): boolean => emptyStarts?.length !== 0;

/** Returns the availability that the new node has until it is activated. */
export const getInterimAvailability = (
  { state }: ReplacementDeps,
  { clusterId, availability }: ReplacementPlan,
  current: ReplacementState,
): Availability => {
  const { member } = current;
  if (availability !== null && availability !== 'ACTIVE') return availability;
  if (!member) return 'DRAIN';
  if (member.availability !== 'ACTIVE' || availability === null || !mustHold(current))
    return member.availability;
  // A drain would move these tasks away from the data that they have written since.
  const mayHaveReplicas =
    current.emptyStarts === null ||
    state
      .tasks(clusterId ?? '')
      .some((task) => task.nodeId === member.id && task.slot !== null && hasNotEnded(task));
  return mayHaveReplicas ? 'PAUSE' : 'DRAIN';
};

/** All steps share one stage, so that each one that is ready is validated against the current state. */
const createStep = <Key extends StepKey>(
  { name }: ReplacementPlan,
  key: Key,
  input: MutationInputs[(typeof stepMutations)[Key]],
  overrides: Partial<Pick<PlannedStep, 'ready' | 'additionalPermissions'>> = {},
): PlannedStep => ({
  key,
  stage: 0,
  ...({ mutation: stepMutations[key], input } as MutationRequest),
  kind: key === 'join' || key === 'rename' ? 'HOST' : 'NODE',
  name,
  ready: true,
  ...overrides,
});

const listNodeSteps = (
  deps: ReplacementDeps,
  plan: ReplacementPlan,
  current: ReplacementState,
  cluster: string,
): (PlannedStep | false)[] => {
  const { replacementId, role, labels, availability } = plan;
  const { oldNodes, member } = current;
  const toInput = (nodes: readonly NodeObservation[]) => ({ cluster, nodes: nodes.map(({ id }) => id) });
  const managers = oldNodes.filter(
    (node) =>
      (node.role === 'MANAGER' || node.managerStatus !== null) &&
      !isFormerManager(requireCluster(deps.clusters, cluster), node),
  );
  const removal = [
    managers.length > 0 && createStep(plan, 'demote', toInput(managers)),
    // A manager cannot be removed yet, and the warnings of a removal assume that nothing replaces the node.
    oldNodes.length > 0 && createStep(plan, 'remove', toInput(oldNodes), { ready: false }),
  ];
  const interim = getInterimAvailability(deps, plan, current);
  if (!member) {
    const join = { cluster, hosts: [{ host: replacementId, labels }], role, availability: interim };
    const additionalPermissions: Permission[] = [
      ...(labels.length > 0 ? [mutations.updateNodeLabels.permission] : []),
      ...joinRolePermissions[role],
      mutations.setNodeAvailability.permission,
    ];
    return [...removal, createStep(plan, 'join', join, { additionalPermissions })];
  }
  const node = toInput([member]);
  const set = labels.filter(({ key, value }) => member.labels[key] !== value);
  return [
    member.availability !== interim && createStep(plan, 'restrict', { ...node, availability: interim }),
    ...removal,
    set.length > 0 && createStep(plan, 'label', { ...node, set }),
    role === 'MANAGER' && member.role !== 'MANAGER' && createStep(plan, 'promote', node),
    availability === 'ACTIVE' &&
      member.availability !== 'ACTIVE' &&
      !mustHold(current) &&
      createStep(plan, 'activate', { ...node, availability }),
  ];
};

export const listSteps = (
  deps: ReplacementDeps,
  plan: ReplacementPlan,
  current: ReplacementState,
): PlannedStep[] => {
  const { hostId, replacementId, name, clusterId } = plan;
  return [
    ...(clusterId === null ? [] : listNodeSteps(deps, plan, current, clusterId)),
    current.replacement.name !== name &&
      createStep(plan, 'rename', { id: replacementId, name }, { ready: !deps.hosts.find(hostId) }),
  ].filter((step) => step !== false);
};
