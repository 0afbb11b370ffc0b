// The structured part of a warning, a failed guard or a failure. Clients lay it out, so that none has to parse a message.
import type { NextStep } from './next-step.ts';

/** An object that a finding is about. */
export type Subject = {
  kind: string;
  id: string | null;
  name: string;
  /** One short line on what happens to this object, without its name and without advice. */
  detail?: string;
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
};

/** Returns only the details that have a value, to be spread into another finding. */
export const pickFindingDetails = ({ title, subjects, nextSteps }: FindingDetails): FindingDetails => ({
  ...(title !== undefined && { title }),
  ...(subjects?.length && { subjects }),
  ...(nextSteps?.length && { nextSteps }),
});

const removeDuplicates = <Item>(items: readonly Item[]): Item[] => [
  ...new Map(items.map((item) => [JSON.stringify(item), item])).values(),
];

/** Combines findings into one. The message of a finding stands in for its missing title. */
export const mergeFindings = (
  findings: readonly (FindingDetails & { message: string })[],
): FindingDetails & { message: string } => {
  const join = (texts: readonly string[]): string => [...new Set(texts)].join('; ');
  const hasTitle = findings.some(({ title }) => title !== undefined);
  return {
    message: join(findings.map(({ message }) => message)),
    ...pickFindingDetails({
      ...(hasTitle && { title: join(findings.map(({ title, message }) => title ?? message)) }),
      subjects: removeDuplicates(findings.flatMap(({ subjects = [] }) => subjects)),
      nextSteps: removeDuplicates(findings.flatMap(({ nextSteps = [] }) => nextSteps)),
    }),
  };
};
