// GraphQL types for the plan of a deployment.

import type { Diagnostic } from '../../../../stack-file/value.ts';
import { ChangeRef } from '../../../audit/schema/record.ts';
import { builder } from '../../../graphql/builder.ts';
import type { StackStep } from '../plan.ts';
import type { StackPlan } from '../plan-stack.ts';

const StackStepKindEnum = builder.enumType('StackStepKind', {
  description: 'More values may be added.',
  values: ['NETWORK', 'SECRET', 'CONFIG', 'SERVICE'] as const,
});
const StackStepActionEnum = builder.enumType('StackStepAction', {
  values: {
    CREATE: {},
    UPDATE: {},
    KEEP: { description: 'Nothing differs.' },
    REMOVE: {},
  } as const,
});

const StackRemarkRef = builder.objectRef<Diagnostic>('StackRemark').implement({
  description: 'What is odd in a stack file.',
  fields: (t) => ({
    file: t.exposeString('file'),
    line: t.exposeInt('line'),
    path: t.exposeString('path', { description: '`services.web.ports.0`. Empty for the whole file.' }),
    message: t.exposeString('message'),
  }),
});

const StackStepRef = builder.objectRef<StackStep>('StackStep').implement({
  fields: (t) => ({
    kind: t.expose('kind', { type: StackStepKindEnum }),
    name: t.exposeString('name'),
    id: t.exposeID('id', { nullable: true, description: 'Null if it does not exist yet.' }),
    action: t.expose('does', { type: StackStepActionEnum }),
    file: t.string({
      nullable: true,
      description: 'Null if no file has it.',
      resolve: ({ place }) => place?.file ?? null,
    }),
    line: t.int({ nullable: true, resolve: ({ place }) => place?.line ?? null }),
    changes: t.expose('changes', {
      type: [ChangeRef],
      description: 'Old and new values in Docker’s words. Environment variables have their names only.',
    }),
    restarts: t.exposeInt('restarts', { description: 'How many running tasks are replaced or ended.' }),
    problems: t.exposeStringList('problems', { description: 'Why the deployment would be refused.' }),
    waits: t.exposeString('waits', { nullable: true, description: 'Why not all of its tasks would start.' }),
  }),
});

export const StackPlanRef = builder.objectRef<StackPlan>('StackPlan').implement({
  description: 'A stack compared with the cluster, read live.',
  fields: (t) => ({
    steps: t.expose('steps', {
      type: [StackStepRef],
      description: 'What deployStack would do, in this order. Services are deployed side by side.',
    }),
    warnings: t.field({
      type: [StackRemarkRef],
      description: 'What Docker ignores, or reads otherwise than it looks.',
      resolve: ({ stack }) => stack.warnings,
    }),
  }),
});
