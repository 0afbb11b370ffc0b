// What a pin is in the swarm: a label on the nodes of its hosts, and a constraint on that label in the service's spec.
// A service name has at most 63 letters, digits, `-` and `_`, all of which Swarm allows in the key of a constraint.
import type { ServiceSpec } from './service-spec.ts';

const labelPrefix = 'skep.pin.';
export const pinLabelValue = 'true';
/** The value from when a node is Down until the service's old task there has stopped. It keeps the replacement pending. */
export const heldPinLabelValue = 'held';
/** The service label of a pin that allows one replica per node. Its value starts with the user's own limit, or 0. */
const replicaLimitLabel = 'skep.pinned.max-replicas-per-node';
/**
 * Follows the user's limit unless the pin has several hosts. Released agents read the label with `parseInt`, so they
 * accept this limit as part of a pin too.
 */
const oneReplicaSuffix = ',one-replica';

/** Service names are unique regardless of case, but Swarm compares the keys of labels exactly. */
export const toPinLabel = (serviceName: string): string => `${labelPrefix}${serviceName.toLowerCase()}`;

/** Whether a node label is reserved for pins. */
export const isPinLabel = (key: string): boolean => key.toLowerCase().startsWith(labelPrefix);

/** Whether the value of a pin's label ties the service to the node. A held pin is still a pin, and Swarm ignores case. */
export const isPinValue = (value: unknown): boolean =>
  typeof value === 'string' && [pinLabelValue, heldPinLabelValue].includes(value.toLowerCase());

export const isPinHeld = (labels: Readonly<Record<string, string>>, serviceName: string): boolean =>
  labels[toPinLabel(serviceName)]?.toLowerCase() === heldPinLabelValue;

/** Returns the lower-case name of the service that a node label pins, or null for any other label. */
export const getPinnedNameOfLabel = ({ key, value }: { key: string; value: unknown }): string | null =>
  key.startsWith(labelPrefix) && isPinValue(value) ? key.slice(labelPrefix.length) : null;

/** Returns null unless a change of a node holds or releases a pin. The name is in lower case. */
export const toHoldChange = (change: {
  path: string;
  old?: unknown;
  new?: unknown;
}): { serviceName: string; action: 'hold' | 'release' } | null => {
  const key = change.path.startsWith('labels.') ? change.path.slice('labels.'.length) : '';
  const serviceName = getPinnedNameOfLabel({ key, value: change.new });
  const isHold = change.new === heldPinLabelValue;
  if (serviceName === null || !isPinValue(change.old) || isHold === (change.old === heldPinLabelValue))
    return null;
  return { serviceName, action: isHold ? 'hold' : 'release' };
};

export const withoutPinLabels = (labels: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(labels).filter(([key]) => !isPinLabel(key)));

export const toPinConstraint = (serviceName: string): string =>
  `node.labels.${toPinLabel(serviceName)}==${pinLabelValue}`;

/** Returns the lower-case name of the service whose pin a constraint follows, or null for any other constraint. */
export const getPinnedName = (constraint: string): string | null => {
  const key = /^\s*node\.labels\.([\w.-]+)\s*==\s*true\s*$/i.exec(constraint)?.[1] ?? '';
  const name = key.slice(labelPrefix.length);
  return name !== '' && key === toPinLabel(name) ? name : null;
};

/** A constraint on the pin of another service is an ordinary one, which its user wrote. */
export const isPinConstraint = (constraint: string, serviceName: string): boolean =>
  getPinnedName(constraint) === serviceName.toLowerCase();

export const followsPin = (service: { name: string; constraints: readonly string[] }): boolean =>
  service.constraints.some((constraint) => isPinConstraint(constraint, service.name));

const getConstraints = (spec: ServiceSpec): readonly string[] =>
  spec.TaskTemplate?.Placement?.Constraints ?? [];

export const hasPin = (spec: ServiceSpec): boolean =>
  followsPin({ name: spec.Name ?? '', constraints: getConstraints(spec) });

/** Whether the spec has a pin on several hosts, which allows one replica per node. */
export const hasMultiHostPin = (spec: ServiceSpec): boolean =>
  hasPin(spec) && spec.Labels?.[replicaLimitLabel]?.endsWith(oneReplicaSuffix) === false;

/** Whether the spec has a pin on one host that keeps a second task pending. A user can lift that limit with docker. */
export const hasOneReplicaPin = (spec: ServiceSpec): boolean =>
  hasPin(spec) &&
  spec.Labels?.[replicaLimitLabel]?.endsWith(oneReplicaSuffix) === true &&
  spec.TaskTemplate?.Placement?.MaxReplicas === 1;

/** The engine omits zero values. The Placement always stays: see spec-policy/placement.ts. */
const replacePlacement = (
  spec: ServiceSpec,
  Constraints: readonly string[],
  MaxReplicas: number,
): ServiceSpec => {
  const { Constraints: _, MaxReplicas: __, ...rest } = spec.TaskTemplate?.Placement ?? {};
  const Placement = {
    ...rest,
    ...(Constraints.length > 0 && { Constraints }),
    ...(MaxReplicas > 0 && { MaxReplicas }),
  };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } };
};

/** Returns the spec without its pin. A limit of replicas that a user has changed meanwhile stays. */
export const removePin = (spec: ServiceSpec): ServiceSpec => {
  const { [replicaLimitLabel]: userLimit, ...Labels } = spec.Labels ?? {};
  if (userLimit === undefined && !hasPin(spec)) return spec;
  const limit = spec.TaskTemplate?.Placement?.MaxReplicas ?? 0;
  return replacePlacement(
    userLimit === undefined ? spec : { ...spec, Labels },
    getConstraints(spec).filter((constraint) => !isPinConstraint(constraint, spec.Name ?? '')),
    userLimit !== undefined && limit === 1 ? Number.parseInt(userLimit, 10) || 0 : limit,
  );
};

/** @param labelSuffix null for a pin that leaves the replicas per node to the user. */
const applyPin = (spec: ServiceSpec, labelSuffix: string | null): ServiceSpec => {
  const unpinned = removePin(spec);
  const userLimit = unpinned.TaskTemplate?.Placement?.MaxReplicas ?? 0;
  return replacePlacement(
    labelSuffix === null
      ? unpinned
      : { ...unpinned, Labels: { ...unpinned.Labels, [replicaLimitLabel]: `${userLimit}${labelSuffix}` } },
    hasPin(spec) ? getConstraints(spec) : [...getConstraints(spec), toPinConstraint(spec.Name ?? '')],
    labelSuffix === null ? userLimit : 1,
  );
};

/** Returns the spec with a pin, which limits the replicas only on several hosts. It is unchanged if it has that pin. */
export const addPin = (spec: ServiceSpec, isMultiHost: boolean): ServiceSpec =>
  applyPin(spec, isMultiHost ? '' : null);

/** Returns the spec with a pin on one host, which allows one replica there if `isLimited`. */
export const addOneHostPin = (spec: ServiceSpec, isLimited: boolean): ServiceSpec =>
  applyPin(spec, isLimited ? oneReplicaSuffix : null);

/** Returns `next` with the pin of `current`, or without one if `current` has none. */
export const carryOverPin = (current: ServiceSpec, next: ServiceSpec): ServiceSpec => {
  if (!hasPin(current)) return removePin(next);
  return hasMultiHostPin(current) ? addPin(next, true) : addOneHostPin(next, hasOneReplicaPin(current));
};

/** From this stop grace period on, a task may outlast the minute for which Swarm delays its replacement. */
export const slowStopGraceSeconds = 58;
