// The shared rule of a fully protected cluster: a script must override a change of nodes that stops a service.

import type { ValidationWithEffect } from '../../../../operations/action.ts';
import type { Guard } from '../../../../operations/operation.ts';
import type { Operations } from '../../../../operations/operations.ts';
import type { Rule } from '../../../../operations/rules.ts';
import { describeStop } from '../../../../operations/task-effect.ts';
import { mergeGuards } from '../../../../operations/validation.ts';
import type { Subject } from '../../../../platform/finding.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import type { DrainGuards } from '../../../nodes/drain-guards.ts';
import type { SwarmState } from '../../state.ts';
import { checkManagerQuorum } from './manager-quorum.ts';
import { hasCheckedItsSteps, listLineage, listOpenRequests, listServicesToStop } from './open-requests.ts';
import type { RespondingDeps } from './responding-nodes.ts';
import { suggestAvoidingStop } from './stop-remedies.ts';

type Deps = RespondingDeps & {
  clusters: Clusters;
  state: SwarmState;
  guards: Pick<DrainGuards, 'leaving'>;
  operations: () => Pick<Operations, 'listOpen'>;
};

/** Combines the stops that the action has predicted with those that resulting-state-rule.ts has found. */
const listStops = ({ warnings = [], effect }: Partial<ValidationWithEffect>): Subject[] => [
  ...(effect?.analysis?.services ?? [])
    .filter(({ staysDown }) => staysDown)
    .flatMap((service) => describeStop(service).subjects),
  ...warnings.filter(({ code }) => code === 'SERVICE_STOPS').flatMap(({ subjects = [] }) => subjects),
];

export const createProtectedServiceRule = (deps: Deps): Rule => ({
  validate: async (operation, _writes, result) => {
    const cluster = deps.clusters.find(operation.clusterId ?? '');
    const { nodes: updates = [], settledServiceIds = [] } = result.effect?.requested ?? {};
    if (cluster?.protection !== 'FULL' || updates.length === 0) return {};
    const open = deps.operations().listOpen();
    const [, parent] = listLineage(open, operation);
    if (
      [operation, parent].some((item) => item?.traits?.checksDataItself) ||
      (parent && hasCheckedItsSteps(parent))
    )
      return {};

    const nodes = updates.flatMap((update) => {
      const node = cluster.nodes.get(update.id);
      return node ? [{ ...node, ...update }] : [];
    });
    const { outOfService } = operation.traits ?? {};
    const isRemoval = Boolean(
      outOfService?.isDecommission || outOfService?.isLeave || outOfService?.isRemoval,
    );
    const leavingIds = deps.guards.leaving(operation);
    // A graceful drain and a decommission have their own check, which is overridden separately.
    const refused = (result.guards ?? []).filter(({ guard }) => guard === 'WORKLOAD_INCOMPLETE');
    const skippedIds = new Set([
      ...settledServiceIds,
      ...listServicesToStop(listOpenRequests(open, cluster, operation)),
      ...refused.flatMap(({ subjects = [] }) => subjects.map(({ id }) => id)),
    ]);
    const stops = listStops(result).flatMap(({ id, name, detail }): Guard[] => {
      const service = skippedIds.has(id) ? null : deps.state.service(cluster.id, id ?? '');
      if (!service) return [];
      const nextSteps = suggestAvoidingStop(cluster, service, { nodes, isRemoval }, leavingIds);
      const subject = serviceSubject({ serviceId: id, name }, detail, nextSteps[0]);
      const finding = {
        guard: 'PROTECTED_SERVICE',
        title: `${name} would stop`,
        subjects: [subject],
        nextSteps,
      } as const;
      return [withMessage(finding, formatSubject(subject))];
    });

    // A removal first demotes a manager, which has its own checks. A fleet document may only label a drained manager.
    const isDrained = ({ id, role, availability }: NodeObservation): boolean =>
      role === 'MANAGER' &&
      availability === 'DRAIN' &&
      (Boolean(outOfService) || cluster.nodes.get(id)?.availability !== 'DRAIN');
    const drainedIds = isRemoval ? [] : nodes.filter(isDrained).map(({ id }) => id);
    const quorum = await checkManagerQuorum(deps, cluster, drainedIds, leavingIds);
    return { guards: [...quorum, ...mergeGuards(stops)] };
  },
});
