// Predicts the effect of a fleet plan or an undo. The dry run of a step sees neither earlier nor later steps, so all
// node changes are analyzed together.

import { requiresConfirmation } from '../../../shared/confirmation.ts';
import { mutations } from '../../../shared/generated/mutations.ts';
import type { Operation, Warning } from '../../operations/operation.ts';
import { compareServiceImpacts } from '../../operations/service-impact.ts';
import { derivedCodes, noEffect, type TaskEffect } from '../../operations/task-effect.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import {
  applyNodeMutations,
  isNodeMutation,
  type NodeEffectDeps,
  predictNodeEffect,
} from '../nodes/node-effect.ts';
import type { PlannedStep, StepPlan } from './step.ts';

export type StepsEffectDeps = NodeEffectDeps & Pick<ClusterDeps, 'clusters'>;

const isRiskToTasks = (warning: Warning): boolean =>
  requiresConfirmation(warning) && warning.code !== 'ENDS_OTHER_REQUEST';

/** Whether `predictStepsEffect` replaces this warning of a step's dry run. */
export const isEffectWarning = (warning: Warning): boolean =>
  isRiskToTasks(warning) || [...derivedCodes, 'TASKS_MOVE', 'WORKLOAD_UNKNOWN'].includes(warning.code);

export const predictStepsEffect = async (
  deps: StepsEffectDeps,
  { clusterId, steps }: StepPlan,
  dryRuns: readonly { step: PlannedStep; child: { operation: Operation } }[],
): Promise<TaskEffect> => {
  const cluster = deps.clusters.find(clusterId ?? '');
  if (!cluster) return noEffect;
  const nodeEffect = await predictNodeEffect(
    deps,
    cluster.id,
    [...cluster.nodes.values()],
    applyNodeMutations(cluster.nodes, steps),
  );
  const others = dryRuns.filter(({ step }) => !isNodeMutation(step)).map(({ child }) => child.operation);
  const hasJoins = steps.some(({ mutation }) => mutations[mutation].permission === 'host:join');
  const changesNodes = hasJoins || steps.some(isNodeMutation);
  // Services were analyzed on today's nodes, so a task that fits nowhere may fit once the nodes have changed.
  const ofServices = others
    .flatMap(({ impact }) => impact?.services ?? [])
    .filter(({ fate, staysDown }) => !changesNodes || fate !== 'UNPLACEABLE' || staysDown)
    .map((service) => (changesNodes && service.staysDown ? { ...service, isCertain: false } : service));
  const ofNodes = (nodeEffect.analysis?.services ?? []).map((service) =>
    hasJoins || ofServices.some(({ serviceId }) => serviceId === service.serviceId)
      ? { ...service, isCertain: false }
      : service,
  );
  const services = [...ofNodes, ...ofServices]
    .sort(compareServiceImpacts)
    .filter(({ serviceId }, index, all) => all.findIndex((other) => other.serviceId === serviceId) === index);
  const settledServiceIds = others.flatMap(
    ({ impact }) => impact?.services?.map(({ serviceId }) => serviceId) ?? [],
  );
  const dataWarnings = others
    .flatMap(({ warnings }) => warnings)
    .filter((warning) => isRiskToTasks(warning) && !derivedCodes.includes(warning.code));
  return {
    analysis: services.length === 0 ? null : { services, unchecked: nodeEffect.analysis?.unchecked ?? [] },
    warnings: [...nodeEffect.warnings, ...dataWarnings],
    hasUnknownMounts: nodeEffect.hasUnknownMounts,
    isVerified: nodeEffect.analysis === null,
    // New nodes can take tasks, so each step is then checked when it runs.
    requested: hasJoins ? {} : { ...nodeEffect.requested, settledServiceIds },
  };
};
