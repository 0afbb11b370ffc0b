// Sums up the impact of an operation in a few short sentences.

import { plural } from '../../../shared/wording.ts';
import type { LiveOperation } from '../live/store.ts';

const describeChange = (label: string, before: number | null, after: number | null): string | false =>
  before !== after && `${label}: ${Math.max(0, before ?? 0)} → ${Math.max(0, after ?? 0)}.`;

const describeCount = (count: number, noun: string, one: string, many: string): string | false =>
  count > 0 && `${plural(count, noun)} ${count === 1 ? one : many}.`;

/**
 * @param foldedServices is set if the dialog leads with rows about data. The summary then only adds what those rows
 * lack.
 */
export const summarizeImpact = (
  impact: NonNullable<LiveOperation['impact']>,
  { showsTolerance, foldedServices }: { showsTolerance: boolean; foldedServices: readonly string[] | null },
): string => {
  const { managersBefore, managersAfter, toleratesBefore, toleratesAfter } = impact;
  const { tasksMoving, servicesWithGap, unplaceable, standaloneContainers } = impact;
  // The server counts every task that needs another node, and every service that pauses, also if no node takes it.
  const stuckTasks = (impact.services ?? []).reduce(
    (sum, service) => sum + Math.min(service.tasksMoving, service.tasksUnplaced),
    0,
  );
  const interrupted = servicesWithGap?.filter(
    (name) => !unplaceable?.includes(name) && (foldedServices?.includes(name) ?? true),
  );
  return [
    describeChange('Managers', managersBefore, managersAfter),
    showsTolerance && describeChange('Manager failures tolerated', toleratesBefore, toleratesAfter),
    !foldedServices && describeCount((tasksMoving ?? 0) - stuckTasks, 'task', 'moves', 'move'),
    !foldedServices &&
      describeCount(unplaceable?.length ?? 0, 'service', 'fits nowhere else', 'fit nowhere else'),
    interrupted &&
      (describeCount(
        interrupted.length,
        foldedServices ? 'other service' : 'service',
        'is interrupted',
        'are interrupted',
      ) ||
        (!unplaceable?.length && !foldedServices && 'No service is interrupted.')),
    describeCount(
      standaloneContainers ?? 0,
      'container',
      'outside the swarm stays',
      'outside the swarm stay',
    ),
  ]
    .filter(Boolean)
    .join(' ');
};
