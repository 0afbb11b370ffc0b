// The short form of a refusal, for a terminal: every cause, the warnings that matter, the best step and the override.

import { toSingleLine } from '../../shared/printable.ts';
import { plural } from '../../shared/wording.ts';
import type { OperationFieldsFragment } from '../generated/documents.ts';
import type { Session } from '../session.ts';
import {
  formatFailureCauses,
  formatFailureCodes,
  formatOverride,
  listAdviceFindings,
  listFailureCodes,
} from './format-failure.ts';
import { formatCodes, formatSteps, formatStepText } from './format-finding.ts';
import type { StyledText } from './style.ts';
import { countWarnings, listWarningsToPrint, type PrintedWarnings, printWarnings } from './warnings.ts';

/** Only these warnings are left out, so that a new warning, which may be about data, is always shown. */
const minorWarningCodes: ReadonlySet<string> = new Set([
  'ALREADY_DRAINED',
  'ALREADY_MANAGER',
  'ALREADY_WORKER',
  'EVEN_MANAGERS',
  'NODES_EXCLUDED',
  'NOT_GRACEFUL',
  'NO_HEALTH_CHECK',
  'SERVICE_GAP',
]);

/** Returns the lines of each step, best first. A command has a line of its own, so that it is easy to copy. */
const listSteps = (operation: OperationFieldsFragment): StyledText[][] => {
  const steps = listAdviceFindings(operation).flatMap((finding): StyledText[][] => {
    // The lines of a hint belong together.
    if (!finding.nextSteps?.length) return finding.hint ? [formatSteps(finding)] : [];
    return finding.nextSteps.map((step) => {
      const text = toSingleLine(formatStepText(step));
      return step.command === null
        ? [`${text}.`]
        : [`${text}:`, ['  ', { text: toSingleLine(step.command), style: 'bold' }]];
    });
  });
  return [...new Map(steps.map((lines) => [JSON.stringify(lines), lines])).values()];
};

const hasManagerChange = ({ impact }: OperationFieldsFragment): boolean =>
  impact?.managersBefore !== impact?.managersAfter || impact?.toleratesBefore !== impact?.toleratesAfter;

export const printShortRefusal = (
  session: Session,
  operation: OperationFieldsFragment,
  printedWarnings: PrintedWarnings = new Set(),
): void => {
  const causes = formatFailureCauses(
    hasManagerChange(operation) ? operation : { ...operation, impact: null },
  );
  for (const line of causes) session.err(line);
  const warnings = listWarningsToPrint(operation);
  const important = warnings.filter(({ code }) => !minorWarningCodes.has(code));
  printWarnings(session, important, printedWarnings);

  const override = formatOverride(operation);
  const steps = listSteps(operation);
  // Without a safety check, the second step is often the way to force the change.
  const shownSteps = steps.slice(0, override === null ? 2 : 1);
  const advice = [...shownSteps.flat(), ...(override === null ? [] : [override])];
  if (advice.length > 0) for (const line of ['', ...advice, '']) session.err(line);

  const omittedSteps = steps.length - shownSteps.length;
  const omittedWarnings = countWarnings(warnings) - countWarnings(important);
  const omitted = [
    ...(omittedSteps > 0 ? [plural(omittedSteps, 'more step')] : []),
    ...(omittedWarnings > 0
      ? [plural(omittedWarnings, important.length > 0 ? 'more warning' : 'warning')]
      : []),
  ];
  const note = `${formatCodes(listFailureCodes(operation))}. Add --verbose to see ${omitted.join(' and ')}.`;
  for (const text of omitted.length > 0 ? [note] : formatFailureCodes(operation))
    session.err([{ text, style: 'dim' }]);
};
