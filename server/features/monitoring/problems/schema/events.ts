// The subscription for problem changes.
import { createAccessEndFailure } from '../../../../graphql/access-end.ts';
import { builder } from '../../../../graphql/builder.ts';
import { unwrapEvent } from '../../../../graphql/event-stream.ts';
import {
  addChangeSubscription,
  type ChangeEvent,
  ChangeEventRef,
  toChangeEvent,
} from '../../../../operations/schema/events.ts';
import type { Problem } from '../problem.ts';
import { ProblemRef } from './problem.ts';
import { toStackEvent, toVisibleEvent, toVisibleProblem } from './visible-problems.ts';

const ProblemEvent = builder.objectRef<ChangeEvent & { of: Problem }>('ProblemEvent').implement({
  interfaces: [ChangeEventRef],
  description:
    'ADDED: a problem began. UPDATED: its severity, cause or step changed. REMOVED: it is over. No event is sent for a step that is only reworded, for the list of symptoms, or for a cause that keeps changing.',
  fields: (t) => ({
    problem: t.expose('of', { type: ProblemRef, description: 'The problem at that time.' }),
    currentProblem: t.field({
      type: ProblemRef,
      nullable: true,
      description:
        'The problem as it is now, or null if `problems` no longer lists it. Use it to update a cache that may be newer than the event.',
      resolve: ({ of }, _, context) => {
        const problem = context.problems.list().find(({ id }) => id === of.id);
        return problem ? toVisibleProblem(context, problem) : null;
      },
    }),
  }),
});

addChangeSubscription('problemChanged', {
  type: ProblemEvent,
  topic: 'PROBLEM',
  permission: 'cluster:read',
  description: 'Sends each problem when it begins, changes or ends.',
  args: (arg) => ({ cluster: arg.id() }),
  matches: ({ clusterId }, { cluster }) => cluster == null || clusterId === cluster,
  isVisibleWithStacks: (event, context) => toStackEvent(context, event) !== null,
  resolve: (item, context) => {
    const event = unwrapEvent(item);
    const visible = toVisibleEvent(context, event);
    // The grants can change between the selection of an event and its delivery.
    return toChangeEvent(visible ?? createAccessEndFailure(context, 'GRANTS_CHANGED'), context);
  },
});
