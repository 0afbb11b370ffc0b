// Prints the warnings of a change, each once, although its dry run, progress and result all contain them.
import { groupBy } from '../../shared/group-by.ts';
import { toSingleLine } from '../../shared/printable.ts';
import type { OperationFieldsFragment } from '../generated/documents.ts';
import {
  type Finding,
  formatSteps,
  formatSubjects,
  getCause,
  isSameSubject,
  type Subject,
  withHeading,
} from './format-finding.ts';

type Warning = Finding & { code: string };

/** The warnings and steps that were already printed for one change. */
export type PrintedWarnings = Set<string>;

/** Warnings that differ only in their subjects become one. */
const mergeWarnings = (warnings: readonly Warning[]): Warning[] =>
  [...groupBy(warnings, (warning) => `${warning.code} ${getCause(warning)}`).values()].flatMap((group) =>
    group.slice(0, 1).map((first) => ({
      ...first,
      subjects: group.flatMap(({ subjects = [] }) => subjects),
      nextSteps: group.flatMap(({ nextSteps = [] }) => nextSteps),
    })),
  );

type WarningBlock = { warning: Warning; codes: string[]; lines: string[] };

/** A line that several warnings share stays with the last, which is the most specific. So does the code of one that has no other. */
const toBlocks = (warnings: readonly Warning[]): WarningBlock[] => {
  const blocks: WarningBlock[] = [];
  for (const warning of mergeWarnings(warnings).toReversed()) {
    const all = formatSubjects(warning);
    const owners = blocks.filter((block) => block.lines.some((line) => all.includes(line)));
    const lines = all.filter((line) => !owners.some((block) => block.lines.includes(line)));
    const isRepeated = owners.length > 0 && lines.length === 0 && formatSteps(warning).length === 0;
    if (isRepeated) for (const { codes } of owners) codes.push(warning.code);
    else blocks.unshift({ warning, codes: [warning.code], lines });
  }
  return blocks;
};

/** Counts the warnings as they are printed. */
export const countWarnings = (warnings: readonly Warning[]): number => toBlocks(warnings).length;

export const printWarnings = (
  { err }: { err(text: string): void },
  warnings: readonly Warning[],
  printed: PrintedWarnings = new Set(),
): void => {
  const markPrinted = (key: string): boolean => !printed.has(key) && Boolean(printed.add(key));
  for (const { warning, codes, lines } of toBlocks(warnings)) {
    const key = `${warning.code} ${getCause(warning)}`;
    const isNew = markPrinted(key);
    const newLines = lines.filter((line) => markPrinted(`${key}\n${line}`));
    if (!isNew && newLines.length === 0) continue;
    const [heading, ...subjects] = withHeading(getCause(warning), newLines);
    err(`Warning: ${toSingleLine(heading)} (${[...new Set(codes)].join(', ')})`);
    for (const line of [...subjects, ...formatSteps(warning).filter(markPrinted)]) err(line);
  }
};

/** Returns an operation's warnings without the risks and steps that the guards which refuse it state anyway. */
export const listWarningsToPrint = ({ warnings, guards, overrides }: OperationFieldsFragment): Warning[] => {
  const blocking: (Finding & { guard: string })[] = guards.filter(({ guard }) => !overrides.includes(guard));
  const guardSteps = blocking.flatMap(({ nextSteps = [] }) => nextSteps);
  return warnings.flatMap((warning: Warning) => {
    const sameRisk = blocking.filter(({ guard }) => guard === warning.code);
    const isStated = (subject: Subject): boolean =>
      blocking.some(({ guard, subjects = [] }) =>
        subjects.some(
          (other) =>
            isSameSubject(subject, other) && (guard === warning.code || other.detail === subject.detail),
        ),
      );
    const { subjects: all = [], nextSteps = [] } = warning;
    const subjects = all.filter((subject) => !isStated(subject));
    const isRepeated =
      all.length > 0 ? subjects.length === 0 : sameRisk.some(({ message }) => message === warning.message);
    const ownSteps = nextSteps.filter(
      (step) => !guardSteps.some(({ text, command }) => text === step.text && command === step.command),
    );
    return isRepeated ? [] : { ...warning, subjects, nextSteps: ownSteps };
  });
};
