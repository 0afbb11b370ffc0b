// Validates a decommission, and decides which of its steps apply to each node.
import { wholeCluster } from '../../../shared/grants.ts';
import type { ValidationWithEffect } from '../../operations/action.ts';
import { needsPermission } from '../../operations/needs-permission.ts';
import type { Guard, Operation, Warning } from '../../operations/operation.ts';
import { Failure, remedy } from '../../platform/failure.ts';
import { withMessage } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { hasLeft } from '../membership/cleanup.ts';
import type { MembershipDeps } from '../membership/deps.ts';
import { findHostToLeave } from '../membership/remove.ts';
import { warnAboutDownEngine, warnAboutForcing } from '../membership/unreachable-engine-warnings.ts';
import { requireNodes } from '../nodes/plan.ts';
import { validateDemotion } from '../nodes/validate-roles.ts';
import type { DataTracker } from '../services/data/inventory/tracker.ts';
import { type DataMovePlan, type DataMover, withRelocations } from './data-mover.ts';
import type { DrainDeps, DrainPlan } from './drain-plan.ts';
import { describePinnedServices, listPinnedServices } from './pinned-services.ts';
import { suggestMovingData, warnAboutNodeRemoval } from './removal-warnings.ts';
import { warnAboutForgetting } from './retire-host.ts';
import { validateDrain } from './validate-drain.ts';

export type DecommissionDeps = MembershipDeps & DrainDeps & { dataTracker: DataTracker };

export type DecommissionPlan = DrainPlan & {
  force: boolean;
  /** The hosts that will leave through their agents, as of validation. */
  leaving: string[];
  /** The host of each node. This and the following fields are absent in the plans of 0.3.0 and earlier. */
  hostIds?: Record<string, string>;
  forget?: boolean;
  /** Whether the caller has `node:demote`. Plans of 0.6.0 and earlier lack it, because they required that. */
  mayDemote?: boolean;
  /** Present if the data is taken along. */
  leaveData?: string[];
  replaceConstraints?: boolean;
  isDataMoved?: boolean;
};

export const movesData = (plan: DecommissionPlan): plan is DecommissionPlan & DataMovePlan =>
  plan.leaveData !== undefined;

/**
 * Determines which steps apply to a node.
 * - DOWN: nothing on the host responds.
 * - CUT_OFF: Down for the managers, but its agent can make it leave, which stops the containers that still
 * run there.
 * - LEAVES: Ready, and its agent can make it leave.
 * - LEFT: its host has left, although the managers may not have noticed yet.
 * - FORCED: not Down, and it has no agent that could make it leave.
 */
export type RemovalMode = 'DOWN' | 'CUT_OFF' | 'LEAVES' | 'LEFT' | 'FORCED';

export const getRemovalMode = (deps: DecommissionDeps, { id, status }: NodeObservation): RemovalMode => {
  if (hasLeft(deps, id)) return 'LEFT';
  const host = findHostToLeave(deps, id);
  if (status.state === 'DOWN') return host ? 'CUT_OFF' : 'DOWN';
  return host?.report?.swarm?.localState === 'ACTIVE' ? 'LEAVES' : 'FORCED';
};

/** @throws Failure NODE_NOT_DOWN */
export const assertRemovable = (deps: DecommissionDeps, node: NodeObservation, force: boolean): void => {
  if (getRemovalMode(deps, node) === 'FORCED' && !force)
    throw new Failure(
      'NODE_NOT_DOWN',
      `node ${node.hostname} is ${node.status.state}, but has no connected agent that could make its engine leave`,
      remedy(
        'start the host’s agent and engine, wait until the node is Down, or use force',
        nextStep('Start the host’s agent and engine, or wait until the node is Down'),
        nextStep('Or remove it by force', skep.decommission(node.id, { force: true })),
      ),
    );
};

/** @throws Failure FORBIDDEN if a worker has become a manager since the request. */
export const assertMayDemote = (
  deps: DecommissionDeps,
  { clusterId, mayDemote = true }: DecommissionPlan,
  { actor }: Operation,
  { role, hostname }: NodeObservation,
): void => {
  if (mayDemote || role !== 'MANAGER') return;
  const subject = `${hostname} is a manager now, so its decommission`;
  throw needsPermission(deps, actor, wholeCluster(clusterId), subject, 'node:demote');
};

/** @param dataMover null if no data has to move, also because it has moved already. */
export const validateDecommission = async (
  deps: DecommissionDeps,
  plan: DecommissionPlan,
  operation: Operation,
  dataMover: DataMover | null,
): Promise<ValidationWithEffect> => {
  const { clusterId } = plan;
  const state = await deps.change.readForRoles(clusterId);
  const targets = requireNodes(state, plan.nodeIds);
  const selectTargets = (...modes: RemovalMode[]): NodeObservation[] =>
    targets.filter((node) => modes.includes(getRemovalMode(deps, node)));
  for (const node of targets) {
    assertMayDemote(deps, plan, operation, node);
    assertRemovable(deps, node, plan.force);
  }
  const roles = await validateDemotion(deps, clusterId, state.nodes, targets);
  plan.earlier = Object.fromEntries(targets.map(({ id, availability }) => [id, availability]));
  plan.leaving = selectTargets('LEAVES', 'CUT_OFF').flatMap(
    ({ id }) => deps.hosts.findByMember(id)?.id ?? [],
  );
  const moves =
    dataMover && movesData(plan) ? await dataMover.validate(plan, targets, operation.actor) : null;
  const relocations = moves?.relocations ?? [];
  const drained = selectTargets('LEAVES', 'FORCED');
  const { effect, guards } = await validateDrain(
    { ...deps, workload: withRelocations(deps.workload, relocations) },
    {
      clusterId,
      actor: operation.actor,
      purpose: 'DECOMMISSION',
      nodes: state.nodes,
      batches: [drained],
      acceptedData: plan.acceptedData,
    },
    plan.graceful === true,
  );
  const decommission = { relocations: movesData(plan) ? relocations : null };
  const removalWarnings = await warnAboutNodeRemoval(deps, clusterId, targets, decommission);
  const stopped = listPinnedServices(deps, clusterId, drained).filter(
    ({ service }) =>
      service.replicas !== 0 && !relocations.some(({ serviceIds }) => serviceIds.includes(service.id)),
  );
  const moveSteps = suggestMovingData(deps, clusterId, drained, decommission);
  const pinGuards: Guard[] =
    stopped.length === 0
      ? []
      : [withMessage({ guard: 'WORKLOAD_INCOMPLETE', ...describePinnedServices(stopped, moveSteps) })];
  // DATA_STAYS lists the data that the caller has chosen to leave.
  const isAccepted = ({ code, subjects = [] }: Warning): boolean =>
    ['LOCAL_DATA', 'ANONYMOUS_DATA'].includes(code) &&
    subjects.length > 0 &&
    subjects.every(({ id }) => plan.acceptedData?.includes(id ?? ''));
  return {
    guards: [
      ...roles.guards,
      ...deps.guards.validate(operation, state.nodes, drained),
      ...pinGuards,
      ...guards,
    ],
    warnings: [
      ...(moves?.warnings ?? []),
      ...removalWarnings,
      ...roles.warnings,
      ...targets.flatMap(({ id }) => {
        const host = plan.forget ? deps.hosts.find(plan.hostIds?.[id] ?? '') : null;
        return host ? warnAboutForgetting(host, id) : [];
      }),
      ...selectTargets('DOWN').map((node) => warnAboutDownEngine(deps.hosts, state.nodes, node)),
      ...selectTargets('FORCED').map((node) => warnAboutForcing(deps.hosts, state.nodes, node)),
    ],
    impact: roles.impact,
    effect: {
      ...effect,
      warnings: effect.warnings.filter((warning) => !isAccepted(warning)),
      requested: {
        ...effect.requested,
        settledServiceIds: [
          ...relocations.flatMap(({ serviceIds }) => serviceIds),
          ...(plan.acceptedData ?? []),
        ],
      },
    },
  };
};
