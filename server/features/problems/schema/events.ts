// The subscription for problem changes.
import { builder } from '../../../graphql/builder.ts';
import {
  addChangeSubscription,
  type ChangeEvent,
  ChangeEventRef,
} from '../../../operations/schema/events.ts';
import type { Problem } from '../problem.ts';
import { ProblemRef } from './problem.ts';

const ProblemEvent = builder.objectRef<ChangeEvent & { of: Problem }>('ProblemEvent').implement({
  interfaces: [ChangeEventRef],
  description: 'ADDED: a problem began. UPDATED: its text or severity changed. REMOVED: it is over.',
  fields: (t) => ({ problem: t.expose('of', { type: ProblemRef }) }),
});

addChangeSubscription('problemChanged', {
  type: ProblemEvent,
  topic: 'PROBLEM',
  permission: 'cluster:read',
  description: 'Sends each problem when it begins, changes or ends.',
  args: (arg) => ({ cluster: arg.id() }),
  matches: ({ clusterId }, { cluster }) => cluster == null || clusterId === cluster,
});
