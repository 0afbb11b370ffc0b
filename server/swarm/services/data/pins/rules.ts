// What a pin allows: which services can get one, and which specs fit a pin on several hosts. All functions are pure.

import { kindLabel } from '../../../../../shared/kind-settings.ts';
import { followsPin, hasPin, isPinConstraint } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { isTemporaryConstraint } from '../../../../../shared/temporary-changes.ts';
import { formatList } from '../../../../../shared/wording.ts';
import { Failure, remedyFromSteps } from '../../../../platform/failure.ts';
import { type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { isPerSlot } from '../../../nodes/impact/local-data.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import { matchesConstraint } from '../../../tasks/constraints.ts';
import type { Task } from '../../../tasks/tasks.ts';
import { getServiceKind } from '../../kinds/service-kind.ts';
import { toSpecChange } from '../../options.ts';
import { parseSettableFields, type SettableFields } from '../../swarm-service.ts';
import { listStartFirstPolicies } from './replica-limit.ts';
import type { PinStore } from './store.ts';

export const refusePin = (message: string, ...steps: NextStep[]): Failure =>
  new Failure('INVALID_ARGUMENT', message, remedyFromSteps(steps));

/** Any update runs a job, and may run a service that ends by itself. Without replicas, nothing can run. */
export const findRunRisk = (read: { service: SettableFields; tasks: readonly Task[] }): Failure | null => {
  const { name, mode, replicas } = read.service;
  const { kind, isCertain, reason } = getServiceKind(read);
  if (kind === 'server' || (mode === 'REPLICATED' && replicas === 0)) return null;
  const isJob = mode.endsWith('_JOB');
  const description = isJob
    ? 'is a job'
    : `${kind === 'once' ? 'is a one-time service' : 'is periodic'} (${reason})`;
  return refusePin(
    `${name} ${description}, and changing its pin could run it`,
    mode === 'REPLICATED'
      ? nextStep('Scale it to 0 first', skep.scaleService(name, 0))
      : nextStep('Change the constraints in its stack file instead'),
    ...(isCertain ? [] : [nextStep(`If it is a server, add the service label ${kindLabel}=server`)]),
  );
};

const getReplicas = (spec: ServiceSpec | null): number => spec?.Mode?.Replicated?.Replicas ?? 0;

/**
 * A pin on several hosts allows one task on each, so another replica or a task that starts first would wait forever.
 * @param before the current spec. A conflict that it has already does not block other changes.
 */
const findMultiHostConflict = (
  hostCount: number,
  spec: ServiceSpec,
  before: ServiceSpec | null = null,
): Failure | null => {
  if (hostCount < 2) return null;
  const [name, replicas, policy] = [spec.Name ?? '', getReplicas(spec), listStartFirstPolicies(spec)[0]];
  const limit = `a pin on ${hostCount} hosts allows one task on each`;
  if (replicas > hostCount && replicas > getReplicas(before))
    return refusePin(
      `${name} cannot have ${replicas} replicas, because ${limit}`,
      nextStep(`Use at most ${hostCount} replicas`),
      nextStep('To pin it to more hosts, name each of them', skep.pinService(name, ['HOST', 'HOST'])),
    );
  return policy && listStartFirstPolicies(before).length === 0
    ? refusePin(
        `${name} cannot have the ${policy} order start-first, because ${limit}`,
        nextStep(`Use the ${policy} order stop-first`),
      )
    : null;
};

export const noHostFailure = (hostname: string): Failure =>
  new Failure(
    'INVALID_ARGUMENT',
    `${hostname} has no agent, and a pin can name only hosts`,
    'install the agent there: skep host add',
  );

/** `tasks` is null if the pin is written together with the spec, so that it causes no run of its own. */
export type PinCandidate = { service: SettableFields; tasks: readonly Task[] | null };
type PinNode = NodeObservation & { hostId: string | null };

/** A requested spec may omit what Docker adds to it. */
export const toPinCandidate = (spec: ServiceSpec): PinCandidate => ({
  service: parseSettableFields({ ...spec, Mode: spec.Mode ?? {}, TaskTemplate: spec.TaskTemplate ?? {} }),
  tasks: null,
});

export const listConflictingConstraints = (
  { name, constraints }: { name: string; constraints: readonly string[] },
  nodes: readonly NodeObservation[],
): string[] =>
  constraints.filter(
    (text) => !isPinConstraint(text, name) && nodes.some((node) => !matchesConstraint(text, node)),
  );

/** Omits the temporary constraints, which Skep removes itself. */
export const listLastingConflicts = (...args: Parameters<typeof listConflictingConstraints>): string[] =>
  listConflictingConstraints(...args).filter((text) => !isTemporaryConstraint(text));

export const formatConstraints = (constraints: readonly string[]): string =>
  `the ${constraints.length === 1 ? 'constraint' : 'constraints'} ${formatList(constraints)}`;

const findNodeObstacle = (service: SettableFields, node: PinNode): Failure | null => {
  if (node.hostId === null) return noHostFailure(node.hostname);
  const conflicts = listLastingConflicts(service, [node]);
  if (conflicts.length === 0) return null;
  return refusePin(
    `${node.hostname} does not match ${formatConstraints(conflicts)} of ${service.name}`,
    nextStep(
      'Remove the constraint first, also from its stack file if it has one',
      skep.updateService(service.name, { 'constraint-rm': conflicts }),
    ),
  );
};

/** Replicas may swap the hosts of a pin, and then find no volume with their own number. */
const findPerSlotObstacle = ({ name, labels, mounts }: SettableFields): Failure | null =>
  toImpactService('', toSpecChange({ labels, mounts })).mounts.some(
    (mount) => mount.holdsData && isPerSlot(mount),
  )
    ? refusePin(
        `${name} has a volume or folder for each replica, and a pin on several hosts cannot keep a replica on its own host`,
        nextStep('Run each replica as a service of its own, and pin each of them'),
      )
    : null;

/**
 * Returns why a service cannot be pinned to these nodes. `pinService` and every hint that offers it decide by this.
 * Without nodes, it checks only the service.
 */
export const findPinObstacle = (
  { service, tasks }: PinCandidate,
  nodes: readonly PinNode[],
): Failure | null => {
  const { name, mode, replicas, updateConfig, rollbackConfig } = service;
  if (mode === 'GLOBAL')
    return refusePin(
      `${name} is a global service, so each of its tasks stays on its node`,
      nextStep('To run it on fewer nodes, give it a constraint'),
    );
  return (
    (tasks && !followsPin(service) ? findRunRisk({ service, tasks }) : null) ??
    nodes.map((node) => findNodeObstacle(service, node)).find((obstacle) => obstacle !== null) ??
    (nodes.length > 1
      ? (findPerSlotObstacle(service) ??
        findMultiHostConflict(nodes.length, {
          ...toSpecChange({ replicas, updateConfig, rollbackConfig }),
          Name: name,
        }))
      : null)
  );
};

/** Like `findMultiHostConflict`, for the stored pin of a service whose spec changes. */
export const findPinConflict = (
  pins: Pick<PinStore, 'find'>,
  clusterId: string,
  spec: ServiceSpec,
  before: ServiceSpec | null,
): Failure | null =>
  hasPin(spec)
    ? findMultiHostConflict(pins.find(clusterId, spec.Name ?? '')?.hostIds.length ?? 0, spec, before)
    : null;

/** @throws Failure INVALID_ARGUMENT */
export const assertFitsPin = (...args: Parameters<typeof findPinConflict>): void => {
  const conflict = findPinConflict(...args);
  if (conflict) throw conflict;
};
