// The `NextStep` type: a suggested fix for a problem, a warning or a failure.

import type { Place } from '../../shared/grants.ts';
import { findWhomToAsk } from '../access/step-access.ts';
import {
  completeMutation,
  type NextStep,
  nameCluster,
  type StepView,
  stepViewKinds,
} from '../platform/next-step.ts';
import { findHostAccessPermission } from '../swarm/services/host-access-permission.ts';
import { builder } from './builder.ts';
import type { Context } from './context.ts';
import { findStepCluster, type InCluster, parentClusterId } from './step-cluster.ts';

const MutationCall = builder.objectRef<NonNullable<NextStep['mutation']>>('MutationCall').implement({
  description: 'A mutation that can be sent as it is. Add a `reason` to its input.',
  fields: (t) => ({
    name: t.exposeString('name'),
    input: t.expose('input', { type: 'JSON' }),
  }),
});

const StepViewKindEnum = builder.enumType('StepViewKind', {
  description: 'A page or form of a user interface.',
  values: stepViewKinds,
});

const StepViewRef = builder.objectRef<StepView>('StepView').implement({
  description: 'What to open for a step that only reads, or that needs input.',
  fields: (t) => ({
    kind: t.expose('kind', { type: StepViewKindEnum }),
    ref: t.exposeString('ref', {
      nullable: true,
      description:
        'The id of the node, host or operation, or the name of the stack. For DATA_ACCEPTANCE, the ids of the node and its waiting services, separated by commas. Null: the object that has the problem.',
    }),
  }),
});

/** Tells the resolvers of a step or finding where it belongs, which decides who may run a step. */
export const withPlace = <Value extends object>(value: Value, place: Place | undefined): Value =>
  place ? { ...value, place } : value;

type PlacedStep = NextStep & InCluster;

/** An operation that was refused early has no stack, but the mutation of its step may name one. */
const getStepPlace = ({ place, mutation }: PlacedStep): Place | undefined => {
  const stack = mutation?.input.stack;
  return place?.stack === null && typeof stack === 'string' ? { ...place, stack } : place;
};

const resolveWhomToAsk = (context: Context, step: PlacedStep): string | null =>
  findWhomToAsk(context.principals.getGrants(context.requester.actor), step, getStepPlace(step), (service) =>
    findHostAccessPermission(context, step.place?.cluster ?? null, service),
  );

/** Completes a step for an error, whose extensions have no resolvers. */
export const resolveStep = (context: Context, step: PlacedStep): NextStep => ({
  ...step,
  mutation: completeMutation(step.mutation, step.place?.cluster ?? null),
  ask: resolveWhomToAsk(context, step) ?? undefined,
});

export const NextStepRef = builder.objectRef<PlacedStep>('NextStep').implement({
  description: 'What to do about a problem, a warning or a failure.',
  fields: (t) => ({
    text: t.exposeString('text'),
    command: t.string({
      nullable: true,
      description:
        'A command to paste into a shell. Replace words in capitals. If you can see several clusters, it has `--cluster` where `skep` needs that. Null: none.',
      resolve: (step, _, context) =>
        nameCluster(step, findStepCluster(context, step.place?.cluster ?? step[parentClusterId])).command,
    }),
    flags: t.string({
      nullable: true,
      description:
        'For a step without a command: the flags to add to the `skep` command that made the request.',
      resolve: ({ flags }) => flags,
    }),
    mutation: t.field({
      type: MutationCall,
      nullable: true,
      resolve: (step) => completeMutation(step.mutation, step.place?.cluster ?? null),
    }),
    view: t.field({ type: StepViewRef, nullable: true, resolve: ({ view }) => view }),
    ask: t.string({
      nullable: true,
      description:
        'Null if you may run the step. Otherwise whom to ask, such as `an owner`; `command` is what to pass on.',
      resolve: (step, _, context) => resolveWhomToAsk(context, step),
    }),
  }),
});
