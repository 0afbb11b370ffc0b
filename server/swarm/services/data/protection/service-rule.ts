// The shared rule of a fully protected cluster: a script must override a change of nodes that stops a service.

import { maxSubjects } from '../../../../../shared/max-subjects.ts';
import type { ValidationWithEffect } from '../../../../operations/action.ts';
import type { Guard } from '../../../../operations/operation.ts';
import type { Operations } from '../../../../operations/operations.ts';
import type { Rule } from '../../../../operations/rules.ts';
import { describeStop } from '../../../../operations/task-effect.ts';
import type { Subject } from '../../../../platform/finding.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { formatNames } from '../../../../platform/format-names.ts';
import type { NextStep } from '../../../../platform/next-step.ts';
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

type Stop = { subject: Subject; nextSteps: NextStep[] };

const maxSteps = 3;

/** With several services, only the first step of each is listed, and often they all have the same one. */
const toGuards = (stops: readonly Stop[]): Guard[] => {
  const [first, second] = stops;
  if (!first) return [];
  const firstSteps = new Map(
    stops.flatMap(({ nextSteps }) => nextSteps.slice(0, 1)).map((step) => [step.text, step]),
  );
  const subjects = stops
    .slice(0, maxSubjects)
    .map(({ subject: { id, name, detail }, nextSteps }) =>
      serviceSubject({ serviceId: id, name }, detail, firstSteps.size > maxSteps ? nextSteps[0] : undefined),
    );
  const finding = {
    guard: 'PROTECTED_SERVICE',
    title: `${formatNames(
      stops.map(({ subject }) => subject.name),
      3,
    )} would stop`,
    subjects,
    nextSteps: second ? [...firstSteps.values()].slice(0, maxSteps) : first.nextSteps,
  } as const;
  return [second ? withMessage(finding) : withMessage(finding, formatSubject(first.subject))];
};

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
    const stops = listStops(result).flatMap((subject): Stop[] => {
      const service = skippedIds.has(subject.id) ? null : deps.state.service(cluster.id, subject.id ?? '');
      if (!service) return [];
      return [
        { subject, nextSteps: suggestAvoidingStop(cluster, service, { nodes, isRemoval }, leavingIds) },
      ];
    });

    // A removal first demotes a manager, which has its own checks. A fleet document may only label a drained manager.
    const isDrained = ({ id, role, availability }: NodeObservation): boolean =>
      role === 'MANAGER' &&
      availability === 'DRAIN' &&
      (Boolean(outOfService) || cluster.nodes.get(id)?.availability !== 'DRAIN');
    const drainedIds = isRemoval ? [] : nodes.filter(isDrained).map(({ id }) => id);
    const quorum = await checkManagerQuorum(deps, cluster, drainedIds, leavingIds);
    return { guards: [...quorum, ...toGuards(stops)] };
  },
});
