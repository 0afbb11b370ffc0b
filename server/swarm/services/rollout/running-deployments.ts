// Finds the deployments and updates that a drain can break. Docker counts a new task that is stopped while it starts as
// failed, and then pauses the update or rolls it back.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Operation, Warning } from '../../../operations/operation.ts';
import type { Operations } from '../../../operations/operations.ts';
import type { Rule } from '../../../operations/rules.ts';
import { listSubjects } from '../../../operations/task-effect.ts';
import { serviceSubject, withMessage } from '../../../platform/finding.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import type { Clusters } from '../../clusters/registry.ts';
import { matchesAllConstraints } from '../../tasks/constraints.ts';
import type { CachedService, SwarmState } from '../state.ts';
import { getStalledSinceMs } from './stuck.ts';

type Deps = { state: SwarmState };

const fitsAny = ({ constraints }: CachedService, nodes: readonly NodeObservation[]): boolean =>
  nodes.some((node) => matchesAllConstraints(constraints, node));

/** A stalled deployment does not count, because the node may be why its tasks fail. */
export const listRunningDeployments = (
  { state }: Deps,
  open: readonly Operation[],
  clusterId: string,
  nodes: readonly NodeObservation[],
): Operation[] => {
  const mayUseNodes = (name: string): boolean => {
    const service = state.service(clusterId, name);
    return service ? fitsAny(service, nodes) : nodes.length > 0;
  };
  return open.filter(
    (other) =>
      other.clusterId === clusterId &&
      other.state === 'RUNNING' &&
      (other.traits?.waitsForTasks ?? 'never') !== 'never' &&
      getStalledSinceMs(other) === null &&
      other.targets.some(
        ({ kind, name, state: targetState }) =>
          kind === 'SERVICE' && ['PENDING', 'RUNNING'].includes(targetState) && mayUseNodes(name),
      ),
  );
};

const warnAboutDeployments = (
  deps: Deps,
  open: readonly Operation[],
  clusterId: string,
  nodes: readonly NodeObservation[],
): Warning[] => {
  const deployments = listRunningDeployments(deps, open, clusterId, nodes);
  const deployed = new Set(deployments.flatMap(({ targets }) => targets.map(({ name }) => name)));
  const updated = deps.state
    .services(clusterId)
    .filter(({ updateStatus }) => ['updating', 'rollback_started'].includes(updateStatus?.state ?? ''))
    .filter((service) => !deployed.has(service.name) && fitsAny(service, nodes));
  if (deployments.length + updated.length === 0) return [];
  const names = updated.map(({ name }) => name);
  const cause =
    deployments.length > 0 ? 'a deployment is running' : `Docker is updating ${formatNames(names, 3)}`;
  return [
    withMessage({
      code: 'DEPLOYMENT_RUNNING',
      target: null,
      title: `${cause}, and may fail if the drain stops a new task`,
      subjects: listSubjects(updated, ({ id: serviceId, name }) =>
        serviceSubject({ serviceId, name }, 'is being updated'),
      ),
      nextSteps: deployments.map(({ id }) => viewStep('Wait until it ends', skep.waitForOperation(id))),
    }),
  ];
};

export const createRunningDeploymentRule = (
  deps: Deps & { clusters: Clusters; operations: () => Pick<Operations, 'listOpen'> },
): Rule => ({
  validate: async ({ clusterId, traits, targets, parentId }, _writes, { effect }) => {
    const cluster = deps.clusters.find(clusterId ?? '');
    if (!cluster || parentId) return {};
    const ids = traits?.outOfService?.isDrain
      ? targets.map(({ id }) => id ?? '')
      : (effect?.requested?.nodes ?? []).flatMap(({ id, availability }) =>
          availability === 'DRAIN' ? id : [],
        );
    const nodes = ids
      .flatMap((id) => cluster.nodes.get(id) ?? [])
      .filter(({ availability }) => availability !== 'DRAIN');
    if (nodes.length === 0) return {};
    return { warnings: warnAboutDeployments(deps, deps.operations().listOpen(), cluster.id, nodes) };
  },
});
