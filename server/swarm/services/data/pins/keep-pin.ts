// Keeps the pin of a service through other changes, and gives it to a service that is created again.
import { isDeepStrictEqual } from 'node:util';
import type { CommandBodyOf } from '../../../../../protocol/commands.ts';
import type { Json } from '../../../../../shared/json.ts';
import { carryOverPin, followsPin, hasPin, removePin } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { applySpecChange } from '../../../../../shared/spec-policy/apply-change.ts';
import { mutationStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import { hasLocalData } from '../../../nodes/impact/local-data.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import { predictSpec } from '../../moved-tasks.ts';
import { readServiceOptions, type ServiceOptionsInput, toSpecChange } from '../../options.ts';
import type { SettableFields } from '../../swarm-service.ts';
import { hasPinLabel } from './labels.ts';
import { refusePin } from './rules.ts';
import type { PinStore } from './store.ts';
import { pickPinParts, withPin } from './write-spec.ts';

type Update = CommandBodyOf<'UpdateService'>;

/** Applies a change to a spec, which has a pin afterwards if, and only if, it has one now. */
export const applyKeepingPin = (current: Json, apply: (spec: Json) => Json): Json => {
  const result = apply(current);
  return hasPin(current) || hasPin(result) ? carryOverPin(current, apply(removePin(current))) : result;
};

/** Completes the requested lists with what the pin of the resulting spec keeps in them. They are only for checks. */
export const withPinOptions = (requested: ServiceOptionsInput, result: Json): ServiceOptionsInput => {
  if (!hasPin(result)) return requested;
  const { constraints, labels } = readServiceOptions(result, 'constraints', 'labels');
  return { ...requested, constraints: [...constraints], labels: requested.labels && [...labels] };
};

/** Rewrites an update so that its result is that of `applyKeepingPin`. */
export const keepPin = (update: Update, current: Json): Update => {
  const { before, change } = update;
  const result = predictSpec(current, update);
  const parts = pickPinParts(applyKeepingPin(current, (spec) => predictSpec(spec, update)));
  if (isDeepStrictEqual(parts, pickPinParts(result))) return update;
  return {
    ...update,
    change: applySpecChange(change, parts),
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
export const withStoredPin = (
  { pins, clusters }: { pins: Pick<PinStore, 'find'>; clusters: Pick<Clusters, 'find'> },
  clusterId: string,
  spec: ServiceSpec,
): ServiceSpec => {
  const name = spec.Name ?? '';
  const pin = pins.find(clusterId, name);
  if (pin && (!pin.isAutomatic || hasLocalData(toImpactService('', spec))))
    return withPin(spec, pin.hostIds.length);
  const nodes = hasPin(spec) ? [...(clusters.find(clusterId)?.nodes.values() ?? [])] : [];
  return nodes.some((node) => hasPinLabel(node, name)) ? spec : removePin(spec);
};

/** Returns the fields of a service as its user set them. */
export const withoutPinFields = <Fields extends SettableFields>(service: Fields): Fields => {
  if (!followsPin(service)) return service;
  const { name, labels, constraints, maxReplicasPerNode } = service;
  const spec = removePin({ ...toSpecChange({ labels, constraints, maxReplicasPerNode }), Name: name });
  return { ...service, ...readServiceOptions(spec, 'labels', 'constraints', 'maxReplicasPerNode') };
};
