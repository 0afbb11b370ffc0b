// Words the cause and the steps of a problem as sentences, in the viewer's time zone.
import type { ProblemSummary } from '../frame/situation.tsx';
import { formatTimeWithDay } from '../ui/time.tsx';
import type { ProblemStep } from './step-link.ts';

/** Converts the UTC times in a server message to local time. */
export const localizeTimes = (text: string): string =>
  text.replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d) UTC/g, (_, day: string, time: string) =>
    formatTimeWithDay(`${day}T${time}Z`),
  );

const toSentence = (text: string): string => `${localizeTimes(text)}${/[.!?”"]$/.test(text) ? '' : '.'}`;

/** Leaves out the command of a precaution, which the menu offers. */
export const describeCause = ({ cause, briefCause }: ProblemSummary): string =>
  toSentence(briefCause ?? cause);

export const describeStep = ({ text, ask }: ProblemStep): string =>
  ask === null ? toSentence(text) : `${toSentence(text)} Ask ${ask}.`;
