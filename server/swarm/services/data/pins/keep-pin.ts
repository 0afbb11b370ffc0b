// Keeps the pin of a service through other changes, and gives it to a service that is created again.

import { isDeepStrictEqual } from 'node:util';
import type { CommandBodyOf } from '../../../../../protocol/commands.ts';
import type { Json } from '../../../../../shared/json.ts';
import {
  addOneHostPin,
  carryOverPin,
  followsPin,
  hasMultiHostPin,
  hasOneReplicaPin,
  hasPin,
  removePin,
} from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { applySpecChange } from '../../../../../shared/spec-policy/apply-change.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import { mutationStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import { classifyMounts, hasLocalData } from '../../../nodes/impact/local-data.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import { predictSpec, predictSpecWithEnv } from '../../moved-tasks.ts';
import { readServiceOptions, type ServiceOptionsInput, toSpecChange } from '../../options.ts';
import { listReplacedFields } from '../../rollout/replacement.ts';
import type { SettableFields } from '../../swarm-service.ts';
import { hasPinLabel } from './labels.ts';
import { fitsReplicaLimit, keepsReplicaLimit } from './replica-limit.ts';
import { refusePin } from './rules.ts';
import type { PinStore } from './store.ts';
import { hasTieMoved } from './tie.ts';
import { pickPinParts, withPin } from './write-spec.ts';

type Update = CommandBodyOf<'UpdateService'>;

type KeepPinDeps = {
  pins: Pick<PinStore, 'find'>;
  clusters: Pick<Clusters, 'find'>;
  hosts: Pick<Hosts, 'find'>;
};

const leavesTie = ({ pins, clusters, hosts }: KeepPinDeps, clusterId: string, spec: ServiceSpec): boolean => {
  const [cluster, name] = [clusters.find(clusterId), spec.Name ?? ''];
  const constraints = spec.TaskTemplate?.Placement?.Constraints ?? [];
  return !!cluster && hasTieMoved(hosts, cluster, pins.find(clusterId, name), { name, constraints });
};

/** Network storage counts, because an older local volume of that name takes precedence over the spec. */
const mountsData = ({ TaskTemplate }: ServiceSpec, labels: ServiceSpec['Labels']): boolean =>
  classifyMounts(TaskTemplate?.ContainerSpec?.Mounts ?? [], labels).some(({ holdsData }) => holdsData);

/** Whether the labels of `next` mark all data of the service, both on its present mounts and on its new ones. */
export const marksAllData = (current: ServiceSpec, next: ServiceSpec): boolean =>
  mountsData(current, current.Labels) && !mountsData(current, next.Labels) && !mountsData(next, next.Labels);

/** Only full protection removes the record and the node label afterwards. */
const mayEndPin = ({ pins, clusters }: KeepPinDeps, clusterId: string, { Name }: ServiceSpec): boolean =>
  clusters.find(clusterId)?.protection === 'FULL' && pins.find(clusterId, Name ?? '')?.isAutomatic === true;

/**
 * Returns `next` with the pin that it has after a user's write through Skep. Unlike `carryOverPin`, it adjusts the limit
 * of replicas, and ends an automatic pin that the user's constraint has left or whose data the write marks. A later
 * write could not do that during an outage, because the change would wait for a task that the pin blocks.
 * @param replacesTasks whether the write does so anyway.
 */
export const carryOverPinToWrite = (
  deps: KeepPinDeps,
  clusterId: string,
  current: ServiceSpec,
  next: ServiceSpec,
  replacesTasks = false,
): ServiceSpec => {
  if (!hasPin(current) || hasMultiHostPin(current)) return carryOverPin(current, next);
  if (leavesTie(deps, clusterId, next)) return removePin(next);
  if (mayEndPin(deps, clusterId, current) && marksAllData(current, next)) return removePin(next);
  const startsFirstTask = current.Mode?.Replicated?.Replicas === 0 && next.Mode?.Replicated?.Replicas === 1;
  return addOneHostPin(next, keepsReplicaLimit(current, next, replacesTasks || startsFirstTask));
};

/** Applies a change to a spec, which gets no pin by that, and keeps its pin as `carryOverPinToWrite` does. */
export const applyKeepingPin = (
  deps: KeepPinDeps,
  clusterId: string,
  current: Json,
  apply: (spec: Json) => Json,
  replacesTasks = false,
): Json => {
  const result = apply(current);
  return hasPin(current) || hasPin(result)
    ? carryOverPinToWrite(deps, clusterId, current, apply(removePin(current)), replacesTasks)
    : result;
};

/** Completes the requested lists with what the write keeps or ends of a pin. They are only for checks. */
export const withPinOptions = (
  requested: ServiceOptionsInput,
  result: Json,
  current: Json = {},
): ServiceOptionsInput => {
  if (!hasPin(result) && !hasPin(current)) return requested;
  const { constraints, labels } = readServiceOptions(result, 'constraints', 'labels');
  return { ...requested, constraints: [...constraints], labels: requested.labels && [...labels] };
};

/** Rewrites an update so that its result is that of `applyKeepingPin`. */
export const keepPin = (deps: KeepPinDeps, clusterId: string, update: Update, current: Json): Update => {
  const { before, change, forceUpdate } = update;
  const result: ServiceSpec = predictSpec(current, update);
  const replacesTasks =
    hasPin(current) &&
    (forceUpdate || listReplacedFields(current, predictSpecWithEnv(current, update)).length > 0);
  const next: ServiceSpec = applyKeepingPin(
    deps,
    clusterId,
    current,
    (spec) => predictSpec(spec, update),
    replacesTasks,
  );
  const parts = pickPinParts(next);
  if (isDeepStrictEqual(parts, pickPinParts(result))) return update;
  const MaxReplicas = next.TaskTemplate?.Placement?.MaxReplicas ?? 0;
  // A change keeps the fields that it omits.
  const limit = result.TaskTemplate?.Placement?.MaxReplicas
    ? { TaskTemplate: { Placement: { MaxReplicas } } }
    : {};
  return {
    ...update,
    change: applySpecChange(applySpecChange(change, parts), limit),
    ...(before && { before: applySpecChange(before, pickPinParts(current)) }),
  };
};

/** @throws Failure INVALID_ARGUMENT if an edit names the constraint of the service's pin, which would have no effect. */
export const assertEditKeepsPin = (name: string, current: Json, from: Json, spec: ServiceSpec): void => {
  const [wasNamed, isNamed] = [hasPin({ ...from, Name: name }), hasPin({ ...spec, Name: name })];
  if (wasNamed === isNamed || isNamed === hasPin(current)) return;
  throw refusePin(
    `this constraint belongs to the pin of ${name}, so an update cannot ${isNamed ? 'add' : 'remove'} it`,
    isNamed
      ? mutationStep(`Pin ${name}`, skep.pinService(name))
      : mutationStep(`Unpin ${name}`, skep.unpinService(name)),
  );
};

/**
 * Returns the spec of a new service with the pin of its name. Without a record, the constraint of an exported file
 * stays only if a node has its label. An automatic pin does not pass to a service without local data.
 */
export const withStoredPin = (deps: KeepPinDeps, clusterId: string, spec: ServiceSpec): ServiceSpec => {
  const name = spec.Name ?? '';
  const pin = deps.pins.find(clusterId, name);
  if (leavesTie(deps, clusterId, spec)) return removePin(spec);
  if (pin && (!pin.isAutomatic || hasLocalData(toImpactService('', spec))))
    return pin.hostIds.length === 1
      ? addOneHostPin(spec, fitsReplicaLimit(spec))
      : withPin(spec, pin.hostIds.length);
  const nodes = hasPin(spec) ? [...(deps.clusters.find(clusterId)?.nodes.values() ?? [])] : [];
  if (!nodes.some((node) => hasPinLabel(node, name))) return removePin(spec);
  return hasOneReplicaPin(spec) ? addOneHostPin(spec, fitsReplicaLimit(spec)) : spec;
};

/** Returns the parts of a service's spec that show its pin. */
export const toPinSpec = ({
  name,
  labels,
  constraints,
  maxReplicasPerNode,
}: SettableFields): ServiceSpec => ({
  ...toSpecChange({ labels, constraints, maxReplicasPerNode }),
  Name: name,
});

/** Returns the fields of a service as its user set them. */
export const withoutPinFields = <Fields extends SettableFields>(service: Fields): Fields => {
  if (!followsPin(service)) return service;
  const spec = removePin(toPinSpec(service));
  return { ...service, ...readServiceOptions(spec, 'labels', 'constraints', 'maxReplicasPerNode') };
};
