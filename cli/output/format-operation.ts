// Formats the result of an operation for the terminal.

import { toSingleLine } from '../../shared/printable.ts';
import { formatAction, formatTargetName, hasStepsAsTargets } from '../cli-wording.ts';
import type { OperationFieldsFragment } from '../generated/documents.ts';
import { formatServiceImpacts } from './format-impact.ts';
import { capitalize } from './print.ts';

/** Converts an enum value to its command-line form: `NO_FAULT_TOLERANCE` becomes `no-fault-tolerance`. */
export const toKebabCase = (word: string): string => word.toLowerCase().replaceAll('_', '-');

/** Whether the operation has a warning with this code for this target. */
export const hasWarning = ({ warnings }: OperationFieldsFragment, code: string, id: string | null): boolean =>
  warnings.some((warning) => warning.code === code && warning.target === id);

export const formatManagerLines = ({ impact }: OperationFieldsFragment): string[] => {
  if (!impact) return [];
  const lines: string[] = [];
  const addChange = (label: string, before: number | null, after: number | null): void => {
    if (before !== null && after !== null) lines.push(`${label}: ${before} before, ${after} after`);
  };
  addChange('Managers', impact.managersBefore, impact.managersAfter);
  // The API's number is negative while the quorum is lost.
  const atLeastZero = (count: number | null): number | null => (count === null ? null : Math.max(count, 0));
  addChange(
    'Managers that can fail',
    atLeastZero(impact.toleratesBefore),
    atLeastZero(impact.toleratesAfter),
  );
  return lines;
};

type Warning = OperationFieldsFragment['warnings'][number];

/** Whether the warning already says what the summary of a service's impact would repeat. */
const coversSummary = ({ code, message }: Warning, summary: string): boolean =>
  code === 'SERVICE_STOPS' ||
  (code === 'LOCAL_DATA' && message.toLowerCase().includes(summary.toLowerCase()));

const formatTaskLines = ({ impact, warnings }: OperationFieldsFragment): string[] => {
  if (!impact) return [];
  const lines: string[] = [];
  if (impact.tasksMoving !== null) lines.push(`Tasks to move: ${impact.tasksMoving}`);
  if (impact.servicesWithGap?.length)
    lines.push(`Services with downtime: ${impact.servicesWithGap.join(', ')}`);
  if (impact.unplaceable?.length)
    lines.push(`Tasks that no other node can run: ${impact.unplaceable.join(', ')}`);
  if (impact.standaloneContainers)
    lines.push(`Standalone containers (not moved): ${impact.standaloneContainers}`);
  const services = (impact.services ?? []).map((service) =>
    warnings.some(
      (warning) => warning.target === service.serviceId && coversSummary(warning, service.summary),
    )
      ? { ...service, summary: 'see the warning' }
      : service,
  );
  if (services.length > 0) lines.push('', formatServiceImpacts(services));
  return lines;
};

/** Lists every step, and the resolved targets, because a short name can also be a prefix of another object's id. */
const formatTargetLines = ({ targets, action }: OperationFieldsFragment): string[] =>
  targets
    .filter(({ id }) => id !== null || hasStepsAsTargets(action))
    .map(
      ({ kind, id, name }) =>
        `${capitalize(kind)}: ${formatTargetName(name, action)}${id === null || id === name ? '' : ` (${id})`}`,
    );

export const describeDryRun = (operation: OperationFieldsFragment): string =>
  [
    `Dry run: ${formatAction(operation.action)} would run. Nothing was changed.`,
    ...formatTargetLines(operation).map(toSingleLine),
    ...formatManagerLines(operation),
    ...formatTaskLines(operation),
  ].join('\n');
