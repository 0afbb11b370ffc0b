// The temporary constraints and replicas that Skep adds to a service while it moves tasks. Each is recorded in a
// service label that is written and removed together with it, so the record cannot disagree with the spec, even
// after a crash, a restored backup or Docker's own rollback. Service labels do not restart tasks.
import { removeDeferredRollback } from './deferred-rollback.ts';
import { isObject, type Json } from './json.ts';
import type { ServiceSpec } from './service-spec.ts';

/** An exclusion keeps tasks off a node, and an affinity keeps them on it. */
export type TemporaryConstraint = { kind: 'EXCLUSION' | 'AFFINITY'; nodeId: string; operationId: string };
/** One more replica than the user's `replicas`. */
export type TemporaryReplica = { kind: 'REPLICA'; replicas: number; operationId: string };
/**
 * Leaves the replicas of one node no other node to start on, without touching the other replicas: it excludes the
 * nodes that have none, and limits the replicas per node so that the remaining ones are full.
 */
export type TemporaryConfinement = {
  kind: 'CONFINEMENT';
  nodeId: string;
  operationId: string;
  maxReplicas: number;
  /** The limit to restore. 0 means none. */
  userMaxReplicas: number;
  excludedNodeIds: readonly string[];
};
/** No replicas instead of the user's `replicas`, while a move copies the service's data. */
export type TemporaryStop = { kind: 'STOP'; replicas: number; operationId: string };
export type TemporaryChange = TemporaryConstraint | TemporaryReplica | TemporaryConfinement | TemporaryStop;

export const isReplicaChange = (change: TemporaryChange): change is TemporaryReplica | TemporaryStop =>
  change.kind === 'REPLICA' || change.kind === 'STOP';

/** Returns the replica count while the change is in effect. */
export const getTemporaryReplicas = ({ kind, replicas }: TemporaryReplica | TemporaryStop): number =>
  kind === 'STOP' ? 0 : replicas + 1;

/** These names are stored in the labels of services, so they never change. */
const labelNames = {
  EXCLUSION: 'exclusion',
  AFFINITY: 'pin',
  CONFINEMENT: 'hold',
  REPLICA: 'replica',
  STOP: 'stop',
} as const;
const labelPattern = /^skep\.temporary\.(?:(exclusion|pin|hold)\.([a-z0-9]+)|(replica|stop)\.(\d{1,9}))$/;

export const toTemporaryLabel = (change: TemporaryChange): string =>
  `skep.temporary.${labelNames[change.kind]}.${isReplicaChange(change) ? change.replicas : change.nodeId}`;

/** The value is the id of the operation that made the change. A confinement adds its other fields. */
export const toTemporaryLabelValue = (change: TemporaryChange): string =>
  change.kind === 'CONFINEMENT'
    ? [change.operationId, change.maxReplicas, change.userMaxReplicas, ...change.excludedNodeIds].join(',')
    : change.operationId;

const parseConfinement = (nodeId: string, value: string): TemporaryConfinement[] => {
  if (!/^[^,]+(?:,\d{1,9}){2}(?:,[a-z0-9]+)*$/.test(value)) return [];
  const [operationId = '', max, userMax, ...excludedNodeIds] = value.split(',');
  const limits = { maxReplicas: Number(max), userMaxReplicas: Number(userMax) };
  return [{ kind: 'CONFINEMENT', nodeId, operationId, ...limits, excludedNodeIds }];
};

/** Swarm ignores the case of `node.ID`. The unusual spelling keeps it apart from a constraint of the user. */
export const toConstraint = ({ kind, nodeId }: Pick<TemporaryConstraint, 'kind' | 'nodeId'>): string =>
  `node.ID${kind === 'AFFINITY' ? '==' : '!='}${nodeId}`;

export const listConfinementConstraints = ({ excludedNodeIds }: TemporaryConfinement): string[] =>
  excludedNodeIds.map((nodeId) => toConstraint({ kind: 'EXCLUSION', nodeId }));

export const listAddedConstraints = (change: TemporaryChange): string[] => {
  if (isReplicaChange(change)) return [];
  return change.kind === 'CONFINEMENT' ? listConfinementConstraints(change) : [toConstraint(change)];
};

/** Recognizes the spelling of `toConstraint`. A label would prove nothing, because any operator can set one. */
export const isTemporaryConstraint = (constraint: string): boolean =>
  /^node\.ID[=!]=[a-z0-9]+$/.test(constraint);

const toEntries = (labels: unknown): [string, unknown][] =>
  Array.isArray(labels)
    ? labels.map(({ key, value }: { key: string; value: string }) => [key, value])
    : Object.entries(isObject(labels) ? labels : {});

/** @param labels the labels of a service: Docker's `spec.Labels`, or a list of keys and values. */
export const listTemporaryChanges = (labels: unknown): TemporaryChange[] =>
  toEntries(labels).flatMap(([key, value]): TemporaryChange[] => {
    const [match, kind, nodeId, countKind, replicas] = labelPattern.exec(key) ?? [];
    if (match === undefined) return [];
    const operationId = String(value);
    if (kind === labelNames.CONFINEMENT && nodeId !== undefined) return parseConfinement(nodeId, operationId);
    return nodeId === undefined
      ? [
          {
            kind: countKind === labelNames.STOP ? 'STOP' : 'REPLICA',
            replicas: Number(replicas),
            operationId,
          },
        ]
      : [{ kind: kind === labelNames.AFFINITY ? 'AFFINITY' : 'EXCLUSION', nodeId, operationId }];
  });

const getConstraints = (spec: ServiceSpec): readonly string[] =>
  spec.TaskTemplate?.Placement?.Constraints ?? [];

/** The engine omits an empty list. The Placement always stays: see spec-policy/placement.ts. */
const withConstraints = (spec: ServiceSpec, constraints: readonly string[]): ServiceSpec => {
  const { Constraints: _, ...placement } = spec.TaskTemplate?.Placement ?? {};
  const Placement = constraints.length > 0 ? { ...placement, Constraints: constraints } : placement;
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } };
};

const getMaxReplicas = (spec: ServiceSpec): number => spec.TaskTemplate?.Placement?.MaxReplicas ?? 0;

/** The engine omits a limit of 0. */
const withMaxReplicas = (spec: ServiceSpec, MaxReplicas: number): ServiceSpec => {
  const { MaxReplicas: _, ...placement } = spec.TaskTemplate?.Placement ?? {};
  const Placement = MaxReplicas > 0 ? { ...placement, MaxReplicas } : placement;
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } };
};

const addConfinement = (spec: ServiceSpec, confinement: TemporaryConfinement): ServiceSpec =>
  withConstraints(withMaxReplicas(spec, confinement.maxReplicas), [
    ...getConstraints(spec),
    ...listConfinementConstraints(confinement).filter(
      (constraint) => !getConstraints(spec).includes(constraint),
    ),
  ]);

/** A limit that a user has changed meanwhile stays. */
const removeConfinement = (spec: ServiceSpec, confinement: TemporaryConfinement): ServiceSpec => {
  const added = listConfinementConstraints(confinement);
  return withConstraints(
    getMaxReplicas(spec) === confinement.maxReplicas
      ? withMaxReplicas(spec, confinement.userMaxReplicas)
      : spec,
    getConstraints(spec).filter((constraint) => !added.includes(constraint)),
  );
};

const withReplicas = (spec: ServiceSpec, Replicas: number): ServiceSpec => ({
  ...spec,
  Mode: { Replicated: { ...spec.Mode?.Replicated, Replicas } },
});

/** False if a user has removed the constraint or scaled the service, so that only the label is left. */
export const isInEffect = (spec: ServiceSpec, change: TemporaryChange): boolean => {
  if (isReplicaChange(change)) return spec.Mode?.Replicated?.Replicas === getTemporaryReplicas(change);
  if (change.kind !== 'CONFINEMENT') return getConstraints(spec).includes(toConstraint(change));
  return (
    getMaxReplicas(spec) === change.maxReplicas &&
    listConfinementConstraints(change).every((constraint) => getConstraints(spec).includes(constraint))
  );
};

export const addTemporaryChange = (spec: ServiceSpec, change: TemporaryChange): ServiceSpec => {
  const labelled = {
    ...spec,
    Labels: { ...spec.Labels, [toTemporaryLabel(change)]: toTemporaryLabelValue(change) },
  };
  if (isInEffect(spec, change)) return labelled;
  if (change.kind === 'CONFINEMENT') return addConfinement(labelled, change);
  return isReplicaChange(change)
    ? withReplicas(labelled, getTemporaryReplicas(change))
    : withConstraints(labelled, [...getConstraints(spec), toConstraint(change)]);
};

/** A replica count that a user has changed meanwhile stays. */
export const removeTemporaryChange = (spec: ServiceSpec, change: TemporaryChange): ServiceSpec => {
  const { [toTemporaryLabel(change)]: _, ...Labels } = spec.Labels ?? {};
  const unlabelled = { ...spec, Labels };
  if (change.kind === 'CONFINEMENT') return removeConfinement(unlabelled, change);
  if (!isInEffect(spec, change)) return unlabelled;
  if (isReplicaChange(change)) return withReplicas(unlabelled, change.replicas);
  const constraint = toConstraint(change);
  return withConstraints(
    unlabelled,
    getConstraints(spec).filter((other) => other !== constraint),
  );
};

/** Returns the spec as its user wrote it, for comparisons, versions and exports. */
export const stripTemporaryChanges = (spec: ServiceSpec): ServiceSpec =>
  listTemporaryChanges(spec.Labels).reduce(removeTemporaryChange, removeDeferredRollback(spec));

/**
 * Returns `next` with the temporary changes of `current` and no others. A new replica count ends a temporary
 * replica or stop. Read `current` while holding the service's lock, which Skep also holds to add and remove them.
 */
export const carryOverTemporaryChanges = (current: Json, next: Json): ServiceSpec => {
  const stripped = stripTemporaryChanges(next);
  return listTemporaryChanges(current.Labels)
    .filter((change) => isInEffect(current, change))
    .filter((change) => !isReplicaChange(change) || stripped.Mode?.Replicated?.Replicas === change.replicas)
    .map((change) =>
      change.kind === 'CONFINEMENT' ? { ...change, userMaxReplicas: getMaxReplicas(stripped) } : change,
    )
    .reduce(addTemporaryChange, stripped);
};
