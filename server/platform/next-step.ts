// A suggested fix, as text, as a command to paste, and as a mutation or a view to open.

import type { MutationName } from '../../shared/generated/mutations.ts';
import type { Json } from '../../shared/json.ts';
import type { Permission } from '../../shared/permissions.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { sh } from '../../shared/shell-quote.ts';

export const stepViewKinds = [
  'SERVICE',
  'SERVICE_LOGS',
  'SERVICE_EDITOR',
  'STACK',
  'NODE',
  'NODE_DISK',
  'NODE_ACTIVATION',
  'DATA_ACCEPTANCE',
  'NODE_REMOVAL',
  'NODE_DECOMMISSION',
  'NODE_WHAT_IF',
  'NODES',
  'ADD_HOST',
  'MAINTENANCE',
  'PREFLIGHT',
  'CLUSTER_RECOVERY',
  'UNLOCK_KEY',
  'NETWORKS',
  'FLEET',
  'OPERATION',
  'AUDIT_LOG',
  'API_KEYS',
  'NOTIFICATIONS',
  'WEBHOOKS',
  'REGISTRIES',
  'REPOSITORIES',
] as const;

/**
 * `ref` names the object to show, unless that is the subject of the problem. For DATA_ACCEPTANCE it has the ids of
 * the node and then of the services, separated by commas.
 */
export type StepView = { kind: (typeof stepViewKinds)[number]; ref: string | null };

export const stepView = (kind: StepView['kind'], ref: string | null = null): StepView => ({ kind, ref });

/** One run of `skep`. Stored steps contain it, so a property must keep its meaning. */
export type SkepCall = {
  command: string;
  /** The mutation that it sends, which decides the permission. Absent if it only reads. */
  mutation?: MutationName;
  /** What it requires if it has no mutation. The default is `cluster:read`. */
  permission?: Permission;
  /** It requires these for the whole cluster. */
  additionalPermissions?: readonly Permission[];
  /** A grant for the stack is enough, unless `fields` reach outside of it. */
  inStack?: boolean;
  /** It is about a service, a stack or a repository, whatever it requires. */
  concernsStack?: boolean;
  /** With several clusters, it fails or is ambiguous without `--cluster`. */
  needsCluster?: boolean;
  /** It also runs if the call before it has failed. */
  isUnconditional?: boolean;
  /** The name of the service that it updates or rolls back, or the id of the node that it decommissions. */
  target?: string;
  /** The fields of the service that it updates, and the label that it adds as `KEY=VALUE`. */
  fields?: readonly string[];
  label?: string;
};

export type NextStep = {
  text: string;
  /** A `skep` or `docker` shell command, or null if there is none. Words in capitals are placeholders. */
  command: string | null;
  /** The runs of `skep` in the command. The steps that 0.4.0 and earlier stored lack them. */
  calls?: readonly SkepCall[];
  /** A mutation that can be sent unchanged, or null if there is none. A `cluster` of null is filled in later. */
  mutation: { name: MutationName; input: Json } | null;
  /** The page or form for a step that only reads, or that needs input. */
  view?: StepView;
  /** Whom the reader has to ask, such as `an owner`. The API derives it from the calls, if there are any. */
  ask?: string;
  /** The flags with which `skep` repeats the request. The text leaves them out, because a form has fields instead. */
  flags?: string;
};

/** A command of the catalogue (steps/skep.ts), with the mutation and the view that a step can offer in its place. */
export type SkepCommand = Pick<NextStep, 'mutation' | 'view'> & {
  command: string;
  calls: readonly SkepCall[];
};

/** @param command a string only if it is for a shell on a host. */
export const nextStep = (
  text: string,
  command: SkepCommand | string | null = null,
  view?: StepView,
): NextStep => ({
  text,
  command: typeof command === 'string' ? command : (command?.command ?? null),
  ...(command !== null && { calls: typeof command === 'string' ? [] : command.calls }),
  mutation: null,
  ...(view && { view }),
});

/** A step that the console offers as the view of its command. */
export const viewStep = (text: string, command: SkepCommand): NextStep =>
  nextStep(text, command, command.view);

/** Fills in the cluster of a mutation. Returns null for one that needs a cluster which is unknown. */
export const completeMutation = (
  mutation: NextStep['mutation'],
  cluster: string | null,
): NextStep['mutation'] => {
  if (mutation?.input.cluster !== null) return mutation;
  return cluster === null ? null : { ...mutation, input: { ...mutation.input, cluster } };
};

/**
 * A step that a client can send as the mutation of its command.
 * @param cluster its id. The default is the cluster of the warning, guard, failure or problem.
 */
export const mutationStep = (text: string, command: SkepCommand, cluster?: string | null): NextStep => ({
  ...nextStep(text, command),
  mutation: cluster ? completeMutation(command.mutation, cluster) : command.mutation,
});

/** A step that repeats the request with another option. A command would lose the other options of the request. */
export const repeatStep = (text: string, flags: string): NextStep => ({ ...nextStep(text), flags });

export const withCalls = <Value extends Pick<NextStep, 'command'>>(
  value: Value,
  calls: readonly SkepCall[],
): Value => ({
  ...value,
  command: calls
    .map(
      ({ command, isUnconditional }, index) => (index === 0 ? '' : isUnconditional ? '; ' : ' && ') + command,
    )
    .join(''),
  calls,
});

/** Adds `--cluster` to each call of a step or a command that needs it, unless `name` is null. */
export const nameCluster = <Value extends Pick<NextStep, 'command' | 'calls'>>(
  value: Value,
  name: string | null,
): Value => {
  if (name === null || !value.calls?.length) return value;
  const addFlag = ({ needsCluster, ...call }: SkepCall): SkepCall =>
    needsCluster ? { ...call, command: `${call.command} ${sh`--cluster ${name}`}` } : call;
  return withCalls(value, value.calls.map(addFlag));
};

export const listActivatedNodeIds = ({ mutation, view }: NextStep): string[] => {
  if (view?.kind === 'NODE_ACTIVATION') return view.ref === null ? [] : [view.ref];
  const isActivation = mutation?.name === 'setNodeAvailability' && mutation.input.availability === 'ACTIVE';
  return isActivation ? [mutation.input.nodes].flat().map(String) : [];
};

/** Formats the step as one human-readable line. */
export const formatNextStep = ({ text, command }: NextStep): string =>
  toSingleLine(command ? `${text}: ${command}` : text);

/** Also names the flags of a step that repeats the request, as `skep` does. */
export const formatStepWithFlags = (step: NextStep): string =>
  step.flags ? `${formatNextStep(step)} (${step.flags})` : formatNextStep(step);
