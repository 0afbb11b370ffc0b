// Deployment checks beyond the stack file itself: permissions, port conflicts and node placement.

import { type ClusterPlace, intersectStackScopes, type StackScope } from '../../../../../shared/grants.ts';
import type { Json } from '../../../../../shared/json.ts';
import { classifyWrite } from '../../../../../shared/spec-policy/classify.ts';
import { serviceFields } from '../../../../../shared/spec-policy/fields.ts';
import type { AccessFinding } from '../../../../../shared/spec-policy/finding.ts';
import { InvalidSpecError, normalizeSpec } from '../../../../../shared/spec-policy/normalize.ts';
import { withPlacement } from '../../../../../shared/spec-policy/placement.ts';
import type { DesiredObject, Stack } from '../../../../../stack-file/stack.ts';
import type { Principals } from '../../../../access/principals.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { Failure } from '../../../../platform/failure.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import type { ManagerDeps } from '../../../../swarm/clusters/managers/query-manager.ts';
import { formatExclusionReasons } from '../../../../swarm/nodes/explain-placement.ts';
import type { BoundVolumeStore } from '../../../../swarm/services/bound-volumes.ts';
import type { ServicesDeps } from '../../../../swarm/services/deps.ts';
import {
  emptyOptionsInput,
  readServiceOptions,
  type ServiceOptionsInput,
} from '../../../../swarm/services/options.ts';
import { findPortDeadlock } from '../../../../swarm/services/plan/replacement.ts';
import { findServiceValidationFailure } from '../../../../swarm/services/plan/validate-service.ts';
import { getHostAccessGrants, listHostNetworks } from '../../../../swarm/services/privileged.ts';
import type { SwarmState } from '../../../../swarm/services/state.ts';
import type { Service } from '../../../../swarm/services/swarm-service.ts';
import type { TaskExplainer } from '../../../../swarm/services/task-explainer.ts';
import { getTaskRequirements } from '../../../../swarm/tasks/task-requirements.ts';
import type { StackState } from '../stack-state.ts';
import { type StackStep, withLocation } from './step.ts';

export type StacksDeps = { state: SwarmState; boundVolumes: BoundVolumeStore } & ServicesDeps &
  ManagerDeps & { explainTask: TaskExplainer; principals: Pick<Principals, 'mayUseFormerObjects'> };

/**
 * Converts a spec to the input of createService, limited to the fields that the checks need. Networks,
 * secrets and configs are omitted, because the deployment may create them.
 */
const toServiceInput = (spec: Json): ServiceOptionsInput =>
  ({
    ...emptyOptionsInput,
    ...readServiceOptions(spec, 'image', 'ports', 'endpointMode', 'mounts'),
  }) as ServiceOptionsInput;

/**
 * Returns the stack with its service specs in the form that is checked and sent.
 * @throws Failure INVALID_ARGUMENT
 */
export const normalizeStack = async (stack: Stack): Promise<Stack> => ({
  ...stack,
  services: await mapInSlices(stack.services, (service) => {
    try {
      return { ...service, spec: withPlacement(normalizeSpec(serviceFields, service.spec)) };
    } catch (error) {
      if (!(error instanceof InvalidSpecError)) throw error;
      const { message } = error;
      const stackErrors = [{ ...service.place, path: '', message }];
      throw new Failure('INVALID_ARGUMENT', withLocation(service.place, message), null, { stackErrors });
    }
  }),
});

/** Classifies the services of a stack, whose networks may exist already or be created with it. */
export const createClassifier = (
  stack: Stack,
  current: StackState,
): ((service: DesiredObject) => AccessFinding[]) => {
  const created = stack.networks.filter(({ spec }) => spec.Driver === 'host').map(({ name }) => name);
  const hostNetworks = new Set([...listHostNetworks(current.networks), ...created]);
  return ({ spec }) => classifyWrite(spec, undefined, { hostNetworks, includeExempt: true });
};

export const writePermissions = {
  NETWORK: 'network:write',
  SECRET: 'secret:write',
  CONFIG: 'config:write',
  SERVICE: 'service:write',
} as const;

/** Returns whether the user may compare and replace the values of secrets and of configs. */
export const getWritableKinds = (hasPermission: (permission: string) => boolean) => ({
  SECRET: hasPermission(writePermissions.SECRET),
  CONFIG: hasPermission(writePermissions.CONFIG),
});

/** Returns what the caller may do in a stack now, in the form that the planner takes. */
export const getCallerRights = (
  deps: StacksDeps,
  { actor }: { actor: Actor },
  place: ClusterPlace & { stack: string },
) => {
  const hasPermission = (permission: string): boolean => deps.authorize(actor, permission, place);
  const getScope = (permission: string): StackScope =>
    deps.principals.getStackScope(actor, permission, place.cluster);
  const stackScope = getScope('service:write');
  // A step that needs a missing permission is refused for that reason, which has the better message.
  const getObjectScope = (permission: string): StackScope =>
    hasPermission(permission) ? intersectStackScopes(stackScope, getScope(permission)) : stackScope;
  return {
    hasPermission,
    mayWrite: getWritableKinds(hasPermission),
    stackScope,
    approvals: deps.approvals.listUsable(actor, place.cluster, place.stack),
    mayUseFormerObjects: deps.principals.mayUseFormerObjects(actor, place),
    objectScopes: {
      NETWORK: getObjectScope(writePermissions.NETWORK),
      SECRET: getObjectScope(writePermissions.SECRET),
      CONFIG: getObjectScope(writePermissions.CONFIG),
    },
    ...getHostAccessGrants(deps, { actor }, place),
  };
};

/** @returns the permissions that the user lacks for these steps. */
export const findMissingPermissions = (
  steps: readonly Pick<StackStep, 'kind' | 'does'>[],
  hasPermission: (permission: string) => boolean,
): string[] =>
  [...new Set(steps.filter(({ does }) => does !== 'KEEP').map(({ kind }) => writePermissions[kind]))].filter(
    (permission) => !hasPermission(permission),
  );

/** Returns why the managers would reject the service, or null if no reason is known. */
export const checkServiceAcceptable = async (
  deps: StacksDeps,
  clusterId: string,
  { name, spec }: DesiredObject,
  before: Service | null,
  stacks: readonly string[] | null,
): Promise<Failure | null> =>
  findServiceValidationFailure(deps, { clusterId, name, options: toServiceInput(spec), before, stacks });

/**
 * Returns why the service's new tasks would stay pending forever, or null if they would not or the service no
 * longer exists.
 */
export const checkUpdateCanProgress = async (
  { services, clusters }: StacksDeps,
  clusterId: string,
  { spec }: DesiredObject,
  id: string,
): Promise<Failure | null> => {
  const { updateConfig, ports, constraints } = readServiceOptions(
    spec,
    'updateConfig',
    'ports',
    'constraints',
  );
  if (updateConfig?.order !== 'start-first' || !ports.some(({ mode }) => mode === 'host')) return null;
  const found = await services.one(clusterId, id);
  const desired = { ...emptyOptionsInput, updateConfig, ports, constraints } as ServiceOptionsInput;
  const failure = found && findPortDeadlock(requireCluster(clusters, clusterId), found, desired);
  return failure && new Failure(failure.code, failure.message, 'write order: stop-first in update_config');
};

/** How many tasks of a service end because its new placement excludes their nodes. */
export const countDisplacedTasks = (
  { explainTask }: StacksDeps,
  clusterId: string,
  { spec }: DesiredObject,
  id: string,
): number => explainTask.countDisplaced(clusterId, getTaskRequirements(spec.TaskTemplate as Json, []), id);

/** Explains why some of the service's tasks would not start, or returns null. */
export const explainPendingTasks = (
  { explainTask }: StacksDeps,
  clusterId: string,
  { spec }: DesiredObject,
  serviceId: string | null,
  stackScope: readonly string[] | null,
  removedFirstIds: readonly (string | null)[],
): string | null => {
  const { ports, replicas } = readServiceOptions(spec, 'ports', 'replicas');
  const [mode] = Object.keys(Object(spec.Mode));
  const desiredTasks = mode?.startsWith('Global') ? null : (replicas ?? 1);
  const placement = explainTask.placement(
    clusterId,
    getTaskRequirements(spec.TaskTemplate as Json, ports),
    serviceId,
    stackScope,
    removedFirstIds,
  );
  const { nodes, excluded, room } = placement;
  if (nodes === 0 || excluded.length === 0 || desiredTasks === 0) return null;
  const placementSummary = `${nodes - excluded.length} of ${nodes} nodes can run it: ${formatExclusionReasons(placement, true)}`;
  if (excluded.length === nodes) return `${placementSummary}. Its tasks wait until a node fits`;
  return desiredTasks !== null && room < desiredTasks
    ? `there is room for ${room} of ${desiredTasks} tasks. ${placementSummary}`
    : null;
};

export const toStackFileWarnings = ({ warnings }: Stack): Warning[] =>
  warnings.map(({ file, line, path, message }) => ({
    code: 'STACK_FILE',
    message: `${file}:${line}: ${path}: ${message}`,
    target: null,
  }));
