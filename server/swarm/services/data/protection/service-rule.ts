// The shared rule of a fully protected cluster: a script must override a change of nodes that stops a service.

import { formatNames } from '../../../../../shared/format-names.ts';
import { maxSubjects } from '../../../../../shared/max-subjects.ts';
import type { ValidationWithEffect } from '../../../../operations/action.ts';
import type { Guard, Operation } from '../../../../operations/operation.ts';
import type { Operations } from '../../../../operations/operations.ts';
import type { Rule } from '../../../../operations/rules.ts';
import { describeStop } from '../../../../operations/task-effect.ts';
import type { Subject } from '../../../../platform/finding.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import type { NextStep } from '../../../../platform/next-step.ts';
import { describeBlocker } from '../../../../platform/remedies.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import type { DrainGuards } from '../../../nodes/drain-guards.ts';
import { createResponseCheck, type RespondingDeps } from '../../../nodes/responding-nodes.ts';
import { matchesAllConstraints } from '../../../tasks/constraints.ts';
import { listRunningDeployments } from '../../rollout/running-deployments.ts';
import type { SwarmState } from '../../state.ts';
import { checkManagerQuorum } from './manager-quorum.ts';
import { hasCheckedItsSteps, listLineage, listOpenRequests, listServicesToStop } from './open-requests.ts';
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

type Stop = { subject: Subject; nextSteps: NextStep[]; constraints: readonly string[] };

const maxSteps = 3;

/** With several services, only the first step of each is listed, and often they all have the same one. */
const toGuards = (stops: readonly Stop[], isTransient: boolean): Guard[] => {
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
    ...(isTransient && { isTransient }),
    title: `${formatNames(
      stops.map(({ subject }) => subject.name),
      3,
    )} would stop`,
    subjects,
    nextSteps: second ? [...firstSteps.values()].slice(0, maxSteps) : first.nextSteps,
  } as const;
  return [second ? withMessage(finding) : withMessage(finding, formatSubject(first.subject))];
};

/** Whether each service fits a node that is only away for now, because of another operation or a reboot. */
const canRunOnAbsentNodes = async (
  deps: RespondingDeps,
  stops: readonly Stop[],
  nodes: readonly NodeObservation[],
  leavingIds: ReadonlySet<string>,
): Promise<boolean> => {
  const isResponding = createResponseCheck(deps);
  const isAbsent = async (node: NodeObservation): Promise<boolean> =>
    leavingIds.has(node.id) ||
    (node.availability === 'ACTIVE' && (node.status.state !== 'READY' || !(await isResponding(node))));
  for (const { constraints } of stops) {
    const fitting = nodes.filter((node) => matchesAllConstraints(constraints, node));
    if (!(await Promise.all(fitting.map(isAbsent))).includes(true)) return false;
  }
  return true;
};

const toDeploymentGuard = ({ id }: Operation): Guard => {
  const title = 'a deployment is running, and may fail if its new tasks are stopped';
  return withMessage({ guard: 'PROTECTED_SERVICE', isTransient: true, ...describeBlocker(id, title), title });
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
      const nextSteps = suggestAvoidingStop(cluster, service, { nodes, isRemoval }, leavingIds);
      return [{ subject, nextSteps, constraints: service.constraints }];
    });
    const others = [...cluster.nodes.values()].filter(({ id }) => !updates.some((node) => node.id === id));
    const isTransient = await canRunOnAbsentNodes(deps, stops, others, leavingIds);

    // A removal first demotes a manager, which has its own checks. A fleet document may only label a drained manager.
    const isDrained = ({ id, role, availability }: NodeObservation): boolean =>
      role === 'MANAGER' &&
      availability === 'DRAIN' &&
      (Boolean(outOfService) || cluster.nodes.get(id)?.availability !== 'DRAIN');
    const drainedIds = isRemoval ? [] : nodes.filter(isDrained).map(({ id }) => id);
    const quorum = await checkManagerQuorum(deps, cluster, drainedIds, leavingIds);
    const drains = nodes.filter(
      ({ id, availability }) => availability === 'DRAIN' && cluster.nodes.get(id)?.availability !== 'DRAIN',
    );
    const deployments = parent ? [] : listRunningDeployments(deps, open, cluster.id, drains);
    return { guards: [...quorum, ...toGuards(stops, isTransient), ...deployments.map(toDeploymentGuard)] };
  },
});
