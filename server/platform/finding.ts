// The structured part of a warning, a failed guard or a failure. Clients lay it out, so that none has to parse a message.

import { abbreviateList } from '../../shared/format-names.ts';
import { maxSubjects } from '../../shared/max-subjects.ts';
import { nameClusterInText } from '../../shared/name-cluster.ts';
import { formatStepWithFlags, type NextStep, nameCluster } from './next-step.ts';

/** An object that a finding is about. */
export type Subject = {
  kind: string;
  id: string | null;
  name: string;
  /** What happens to this object, without advice. It continues a sentence that starts with the name. */
  detail?: string;
  /** In a failure: the code with which the change of this object failed. */
  code?: string;
  /** The remedy for this object alone. */
  nextStep?: NextStep;
};

/** All properties are absent in the records of 0.3.0 and earlier, and where the message says it all. */
export type FindingDetails = {
  /** The finding or cause: short, without advice or a code, and in lower case like a message. */
  title?: string;
  subjects?: readonly Subject[];
  /** The step that keeps the data comes first. */
  nextSteps?: readonly NextStep[];
  /**
   * The line breaks in a failure's message, title and hint are Skep's own, because the names in them are already escaped.
   * Without this, `toFailureInfo` escapes the line breaks.
   */
  isMultiline?: boolean;
};

/** Matches the name of an object or a task, without the full stop that may follow it. */
export const namePattern = /\w+(?:[.-]+\w+)*/g;

const maxMergedTitles = 3;

const toSubject = (object: Subject, detail?: string, nextStep?: NextStep): Subject => ({
  ...object,
  ...(detail !== undefined && { detail }),
  ...(nextStep && { nextStep }),
});

export const serviceSubject = (
  { serviceId, name }: { serviceId: string | null; name: string },
  detail?: string,
  nextStep?: NextStep,
): Subject => toSubject({ kind: 'SERVICE', id: serviceId, name }, detail, nextStep);

export const nodeSubject = (
  { id, hostname }: { id: string; hostname: string },
  detail?: string,
  nextStep?: NextStep,
): Subject => toSubject({ kind: 'NODE', id, name: hostname }, detail, nextStep);

export const hostSubject = (
  { id, name }: { id: string | null; name: string },
  detail?: string,
  nextStep?: NextStep,
): Subject => toSubject({ kind: 'HOST', id, name }, detail, nextStep);

export const stackSubject = (name: string, detail?: string): Subject =>
  toSubject({ kind: 'STACK', id: null, name }, detail);

export const formatSubject = ({ name, detail }: Subject): string => (detail ? `${name} ${detail}` : name);

/**
 * Adds the `message` for clients that do not read the details.
 * @param summary starts the message in place of the title, if that lacks facts that only the subjects have.
 */
export const withMessage = <const Finding extends FindingDetails & { title: string }>(
  finding: Finding,
  summary = finding.title,
): Finding & { message: string } => ({
  ...finding,
  message: [summary, ...(finding.nextSteps ?? []).map(formatStepWithFlags)].join('. '),
});

/** Returns only the details that have a value, to be spread into another finding. */
export const pickFindingDetails = ({
  title,
  subjects,
  nextSteps,
  isMultiline,
}: FindingDetails): FindingDetails => ({
  ...(isMultiline && { isMultiline }),
  ...(title !== undefined && { title }),
  ...(subjects?.length && { subjects }),
  ...(nextSteps?.length && { nextSteps }),
});

const removeDuplicates = <Item>(items: readonly Item[]): Item[] => [
  ...new Map(items.map((item) => [JSON.stringify(item), item])).values(),
];

const mergeTitles = (all: readonly string[]): string =>
  abbreviateList([...new Set(all)], maxMergedTitles).join('; ');

/** The first steps of all findings come first, so that no step which gives up data precedes one that keeps it. */
const mergeSteps = (lists: readonly (readonly NextStep[])[]): NextStep[] =>
  removeDuplicates([
    ...lists.flatMap((steps) => steps.slice(0, 1)),
    ...lists.flatMap((steps) => steps.slice(1)),
  ]).filter(
    // Two findings can give different reasons for one command.
    ({ command }, index, steps) => !command || steps.findIndex((step) => step.command === command) === index,
  );

/** Combines findings into one. The message of a finding stands in for its missing title. */
export const mergeFindings = (
  findings: readonly (FindingDetails & { message: string })[],
): FindingDetails & { message: string } => {
  const hasTitle = findings.some(({ title }) => title !== undefined);
  return {
    message: [...new Set(findings.map(({ message }) => message))].join('; '),
    ...pickFindingDetails({
      ...(hasTitle && { title: mergeTitles(findings.map(({ title, message }) => title ?? message)) }),
      subjects: removeDuplicates(findings.flatMap(({ subjects = [] }) => subjects)).slice(0, maxSubjects),
      nextSteps: mergeSteps(findings.slice(0, maxSubjects).map(({ nextSteps = [] }) => nextSteps)),
    }),
  };
};

/** Adds `--cluster` to the commands that need it, in the steps and in the texts. */
export const nameClusterInFinding = <
  Finding extends FindingDetails & { message?: string; hint?: string | null },
>(
  finding: Finding,
  name: string | null,
): Finding => {
  const { message, hint, title, subjects, nextSteps } = finding;
  const inText = (text: string): string => nameClusterInText(text, name);
  const inStep = (step: NextStep): NextStep => nameCluster(step, name);
  return {
    ...finding,
    ...(message && { message: inText(message) }),
    ...(hint && { hint: inText(hint) }),
    ...(title && { title: inText(title) }),
    subjects: subjects?.map((item) =>
      toSubject(item, item.detail && inText(item.detail), item.nextStep && inStep(item.nextStep)),
    ),
    nextSteps: nextSteps?.map(inStep),
  };
};

/**
 * Applies `mask` to every text of the details. A step whose command or input would change keeps only its text, because
 * it could no longer be run.
 */
export const maskFindingDetails = (
  { title, subjects, nextSteps }: FindingDetails,
  mask: (text: string) => string,
): FindingDetails => {
  const isUnchanged = (value: unknown): boolean =>
    typeof value === 'string'
      ? mask(value) === value
      : value === null || typeof value !== 'object' || Object.values(value).every(isUnchanged);
  const maskStep = (step: NextStep): NextStep =>
    isUnchanged([step.command, step.mutation?.input, step.view?.ref])
      ? { ...step, text: mask(step.text) }
      : { text: mask(step.text), command: null, mutation: null };
  return {
    ...(title !== undefined && { title: mask(title) }),
    ...(subjects && {
      subjects: subjects.map(({ detail, nextStep, ...object }) =>
        toSubject(
          isUnchanged(object.name) ? object : { ...object, id: null, name: mask(object.name) },
          detail && mask(detail),
          nextStep && maskStep(nextStep),
        ),
      ),
    }),
    ...(nextSteps && { nextSteps: nextSteps.map(maskStep) }),
  };
};
