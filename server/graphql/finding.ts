// The fields that `Warning`, `GuardResult` and `Failure` share: a title, subjects and next steps.
import type { Place } from '../../shared/grants.ts';
import { toPrintableLines, toSingleLine } from '../../shared/printable.ts';
import type { Subject } from '../platform/finding.ts';
import { getServicePlace } from '../swarm/clusters/object-rules/stack-scope.ts';
import { builder } from './builder.ts';
import type { Context } from './context.ts';
import { filterEngineMessage } from './engine-messages.ts';
import { type FindingSource, viewFinding } from './finding-view.ts';
import { NextStepRef, withPlace } from './next-step.ts';

type SubjectSource = Subject & { place?: Place };

/** A change of nodes concerns the services of many stacks. */
const findSubjectPlace = ({ state }: Context, { kind, id, place }: SubjectSource): Place | undefined => {
  const service = kind === 'SERVICE' && id !== null && place?.cluster && state.service(place.cluster, id);
  return service && place?.cluster ? getServicePlace(place.cluster, service) : place;
};

const SubjectRef = builder.objectRef<SubjectSource>('Subject').implement({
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
      // A subject with a code repeats a failure, whose line breaks are Skep's own.
      resolve: ({ detail, code }, _, context) =>
        detail && (code ? toPrintableLines : toSingleLine)(filterEngineMessage(context, detail)),
    }),
    code: t.string({
      nullable: true,
      description: 'The code with which the change of this object failed, such as ROLLED_BACK. Null: none.',
      resolve: ({ code }) => code,
    }),
    nextStep: t.field({
      type: NextStepRef,
      nullable: true,
      description: 'The remedy for this object alone.',
      resolve: (subject, _, context) =>
        subject.nextStep && withPlace(subject.nextStep, findSubjectPlace(context, subject)),
    }),
  }),
});

export const resolveFindingMessage = (finding: FindingSource, _: unknown, context: Context): string =>
  filterEngineMessage(context, viewFinding(context, finding).message);

type Ref<Source> = ReturnType<ReturnType<typeof builder.objectRef<Source>>['implement']>;

export const addFindingFields = <Source extends FindingSource>(ref: Ref<Source>): void =>
  builder.objectFields(ref as unknown as Ref<FindingSource>, (t) => ({
    title: t.string({
      description: 'The finding or cause, without advice. The same as `message` if there is no shorter form.',
      resolve: (finding, _, context) => {
        const { title, message } = viewFinding(context, finding);
        return filterEngineMessage(context, title ?? message);
      },
    }),
    subjects: t.field({
      type: [SubjectRef],
      description: 'The objects that it is about. Empty if only `message` names them.',
      resolve: (finding, _, context) =>
        (viewFinding(context, finding).subjects ?? []).map((subject) => withPlace(subject, finding.place)),
    }),
    nextSteps: t.field({
      type: [NextStepRef],
      description: 'What to do about it as a whole. The step that keeps the data comes first.',
      resolve: (finding, _, context) =>
        (viewFinding(context, finding).nextSteps ?? []).map((step) => withPlace(step, finding.place)),
    }),
  }));
