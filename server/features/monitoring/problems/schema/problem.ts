// GraphQL types for a problem, with its cause and next step.
import type { Place } from '../../../../../shared/grants.ts';
import { builder, deprecateId, toEnumValues } from '../../../../graphql/builder.ts';
import { NextStepRef, withPlace } from '../../../../graphql/next-step.ts';
import { type Problem, type ProblemSubject, problemKinds, type Symptom, severities } from '../problem.ts';
import { seesWholeCluster } from './visible-problems.ts';

export const SeverityEnum = builder.enumType('ProblemSeverity', {
  description:
    'ERROR: something does not work. WARNING: it works, but not for long. NOTE: a choice that can stay as it is.',
  values: severities,
});
const KindEnum = builder.enumType('ProblemKind', {
  description: 'What is wrong.',
  values: toEnumValues(problemKinds),
});
const SubjectRef = builder.objectRef<ProblemSubject>('ProblemSubject').implement({
  description: 'The object that has a problem.',
  fields: (t) => ({
    kind: t.exposeString('kind', {
      description: 'CLUSTER, SERVICE, NODE, HOST, SERVER, REPOSITORY or STACK.',
    }),
    id: t.exposeID('id', deprecateId('subjectId')),
    subjectId: t.exposeID('id'),
    name: t.exposeString('name'),
  }),
});

const SymptomRef = builder.objectRef<Symptom>('ProblemSymptom').implement({
  description: 'A consequence of a problem, such as a service that lost tasks with a node.',
  fields: (t) => ({
    severity: t.expose('severity', { type: SeverityEnum }),
    subject: t.expose('subject', { type: SubjectRef }),
    what: t.exposeString('what'),
    summary: t.string({
      nullable: true,
      description:
        'For a service, a few words on why, such as `no node can run it`. Null if a maintenance explains it.',
      resolve: ({ summary, isPlanned }) => (isPlanned ? null : summary),
    }),
  }),
});

const getPlace = ({ clusterId, stack }: Problem): Place => ({ cluster: clusterId, stack: stack ?? null });

export const ProblemRef = builder.objectRef<Problem>('Problem').implement({
  description: 'Something that is wrong. Short moments, such as a restart, are not listed.',
  fields: (t) => ({
    id: t.exposeID('id', { description: 'Stays the same for as long as the problem lasts.' }),
    kind: t.expose('kind', { type: KindEnum }),
    severity: t.expose('severity', { type: SeverityEnum }),
    clusterId: t.exposeID('clusterId', { nullable: true }),
    stack: t.exposeString('stack', { nullable: true, description: 'The stack of its subject, or null.' }),
    subject: t.expose('subject', { type: SubjectRef }),
    what: t.exposeString('what', { description: 'What is wrong, such as `api has 0 of 3 tasks`.' }),
    summary: t.string({
      description:
        'For a service, a few words to show beside its name and task count, such as `no node can run it`. Otherwise the same as `what`.',
      resolve: ({ summary, what }) => summary ?? what,
    }),
    since: t.field({ type: 'DateTime', resolve: ({ since }) => new Date(since) }),
    cause: t.exposeString('cause'),
    briefCause: t.exposeString('briefCause', {
      nullable: true,
      description: '`cause` without the command of `precautionStep`. Null if there is no such step.',
    }),
    nextStep: t.field({
      type: NextStepRef,
      resolve: (problem) => withPlace(problem.next, getPlace(problem)),
    }),
    alternativeStep: t.field({
      type: NextStepRef,
      nullable: true,
      description: 'Another way to end the problem, which gives something up, such as data on another node.',
      resolve: (problem) => problem.alternative && withPlace(problem.alternative, getPlace(problem)),
    }),
    precautionStep: t.field({
      type: NextStepRef,
      nullable: true,
      description: 'Prevents further damage without ending the problem. `cause` mentions it too.',
      resolve: (problem) => problem.precaution && withPlace(problem.precaution, getPlace(problem)),
    }),
    causedById: t.exposeID('causedBy', {
      nullable: true,
      description:
        'The problem that has this one among its `symptoms`. To show each cause once, leave out problems that have it.',
    }),
    symptoms: t.field({
      type: [SymptomRef],
      description:
        'What currently suffers from it, including services whose new tasks are still starting. Empty if you see only some stacks.',
      resolve: ({ id, clusterId }, _, context) =>
        seesWholeCluster(context, clusterId) ? context.problems.listSymptoms(id) : [],
    }),
    isPlanned: t.boolean({
      description: 'A running maintenance explains it, so it starts no notification.',
      resolve: ({ isPlanned }) => isPlanned ?? false,
    }),
    silencedUntil: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'Null if no silence covers it.',
      resolve: ({ silencedUntil }) => (silencedUntil ? new Date(silencedUntil) : null),
    }),
  }),
});
