// The fields that `Warning`, `GuardResult` and `Failure` share: a title, subjects and next steps.
import type { FindingDetails, Subject } from '../platform/finding.ts';
import { builder } from './builder.ts';
import { filterEngineMessage } from './engine-messages.ts';
import { NextStepRef } from './next-step.ts';

const SubjectRef = builder.objectRef<Subject>('Subject').implement({
  description: 'An object that a warning, safety check or failure is about.',
  fields: (t) => ({
    kind: t.exposeString('kind', {
      description: 'SERVICE, NODE, HOST, STACK, CLUSTER, OPERATION … More values may be added.',
    }),
    subjectId: t.exposeID('id', { nullable: true, description: 'Null if the object has no id yet.' }),
    name: t.exposeString('name'),
    detail: t.string({
      nullable: true,
      description: 'One line on what happens to this object, without its name and without advice.',
      resolve: ({ detail }, _, context) => detail && filterEngineMessage(context, detail),
    }),
    nextStep: t.field({
      type: NextStepRef,
      nullable: true,
      description: 'The remedy for this object alone.',
      resolve: ({ nextStep }) => nextStep,
    }),
  }),
});

type FindingSource = FindingDetails & { message: string };
type Ref<Source> = ReturnType<ReturnType<typeof builder.objectRef<Source>>['implement']>;

export const addFindingFields = <Source extends FindingSource>(ref: Ref<Source>): void =>
  builder.objectFields(ref as unknown as Ref<FindingSource>, (t) => ({
    title: t.string({
      description: 'The finding or cause, without advice. The same as `message` if there is no shorter form.',
      resolve: ({ title, message }, _, context) => filterEngineMessage(context, title ?? message),
    }),
    subjects: t.field({
      type: [SubjectRef],
      description: 'The objects that it is about. Empty if only `message` names them.',
      resolve: ({ subjects = [] }) => subjects,
    }),
    nextSteps: t.field({
      type: [NextStepRef],
      description: 'What to do about it as a whole. The step that keeps the data comes first.',
      resolve: ({ nextSteps = [] }) => nextSteps,
    }),
  }));
