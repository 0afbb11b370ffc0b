// Lays out a warning, guard or failure: the cause, one line for each subject, then the steps. Codes come last.

import { toSingleLine } from '../../shared/printable.ts';
import type { StepDetailsFragment, SubjectDetailsFragment } from '../generated/documents.ts';
import { translateLegacyText } from '../legacy-wording.ts';

export type Subject = SubjectDetailsFragment;

/** Servers up to 0.3.0 send neither `ask` nor `flags`. */
export type Step = Pick<StepDetailsFragment, 'text' | 'command'> & Partial<StepDetailsFragment>;

/** Servers up to 0.3.0 send only `message` and `hint`. */
export type Finding = {
  message: string;
  hint?: string | null;
  title?: string;
  subjects?: readonly Subject[];
  nextSteps?: readonly Step[];
};

/** Reads the finding from an error of the client, which has its details in `extensions`. */
export const toFinding = ({
  message,
  hint = null,
  errors,
}: {
  message: string;
  hint?: string | null;
  errors?: readonly { extensions?: Partial<Finding> }[];
}): Finding => ({ ...errors?.[0]?.extensions, message, hint });

/** The server repeats the message as the title of a finding that has none. */
export const hasOwnTitle = ({ title, message }: Finding): boolean => title !== undefined && title !== message;

export const getCause = (finding: Finding): string =>
  finding.title !== undefined && hasOwnTitle(finding) ? finding.title : translateLegacyText(finding.message);

/** Returns what precedes the step's command. */
export const formatStepText = ({ text, command, ask, flags }: Step): string =>
  `${text}${flags ? ` (${flags})` : ''}${ask ? `. Ask ${ask}${command === null ? '' : ' to run'}` : ''}`;

export const formatStep = (step: Step): string =>
  step.command === null ? formatStepText(step) : `${formatStepText(step)}: ${step.command}`;

/** A hint has one line for each thing to do. */
export const formatHint = (hint: string): string[] =>
  hint.split('\n').map((line) => `Hint: ${translateLegacyText(line)}`);

/** The steps replace the hint, which says the same in the words of the API. */
export const formatSteps = ({ nextSteps = [], hint }: Finding): string[] => {
  if (nextSteps.length > 0) return nextSteps.map((step) => `Hint: ${toSingleLine(formatStep(step))}`);
  return hint ? formatHint(hint) : [];
};

export const isSameSubject = (
  a: Pick<Subject, 'kind' | 'name'>,
  b: Pick<Subject, 'kind' | 'name'>,
): boolean => a.kind === b.kind && a.name === b.name;

/** A subject that is listed twice gets one line. One that has only a name gets none if the output names it elsewhere. */
export const formatSubjects = (finding: Finding): string[] => {
  const { subjects = [], nextSteps = [] } = finding;
  const sharedSteps = nextSteps.map(formatStep);
  const otherLines = [getCause(finding), ...formatSteps(finding)];
  return subjects
    .filter((subject, index) => subjects.findIndex((other) => isSameSubject(subject, other)) === index)
    .flatMap((subject) => {
      const entries = subjects.filter((other) => isSameSubject(subject, other));
      const details = new Set(entries.flatMap(({ detail }) => detail?.replaceAll('\n', '; ') ?? []));
      const steps = new Set(entries.flatMap(({ nextStep }) => (nextStep ? formatStep(nextStep) : [])));
      for (const step of sharedSteps) steps.delete(step);
      const isBare = details.size === 0 && steps.size === 0;
      if (isBare && otherLines.some((line) => line.includes(subject.name))) return [];
      const sentence = `${subject.name} ${[...details].join('; ')}`.trimEnd();
      return toSingleLine(`  ${[sentence, ...steps].join('. ')}`);
    });
};

/** Returns the heading and the lines below it. An only line that starts with the cause takes its place. */
export const withHeading = (
  cause: string,
  lines: readonly string[],
): [heading: string, ...lines: string[]] => {
  const only = lines.length === 1 ? lines[0]?.trim() : undefined;
  return only?.startsWith(`${cause}:`) ? [only] : [cause, ...lines];
};

export const formatCodes = (codes: readonly string[]): string => `Code: ${[...new Set(codes)].join(', ')}`;

/** The title of a refusal for missing permissions leaves it to the client to name what was refused. */
export const getRefusalCause = (failure: Finding & { code: string }, command: string): string =>
  failure.code === 'FORBIDDEN' && hasOwnTitle(failure)
    ? `Cannot run ${command}: ${getCause(failure)}`
    : getCause(failure);

/** Formats an error that `skep` has worded itself. */
export const formatError = (code: string, message: string, hint: string | null = null): string =>
  [
    `Error: ${message}`,
    ...(hint?.split('\n') ?? []).map((line) => `Hint: ${line}`),
    formatCodes([code]),
  ].join('\n');
