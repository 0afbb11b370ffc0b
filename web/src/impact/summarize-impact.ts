// Sums up the impact of an operation in a few short sentences.
import type { LiveOperation } from '../live/store.ts';
import { plural } from '../ui/format.ts';

const describeChange = (label: string, before: number | null, after: number | null): string | false =>
  before !== after && `${label}: ${Math.max(0, before ?? 0)} → ${Math.max(0, after ?? 0)}.`;

const describeCount = (count: number, noun: string, one: string, many: string): string | false =>
  count > 0 && `${plural(count, noun)} ${count === 1 ? one : many}.`;

/** @param movedServices are stopped while their data moves, which happens before the change that `impact` is about. */
export const summarizeImpact = (
  impact: NonNullable<LiveOperation['impact']>,
  { showsTolerance, movedServices }: { showsTolerance: boolean; movedServices: readonly string[] },
): string => {
  const { managersBefore, managersAfter, toleratesBefore, toleratesAfter } = impact;
  const { tasksMoving, servicesWithGap, unplaceable, standaloneContainers } = impact;
  return [
    describeChange('Managers', managersBefore, managersAfter),
    showsTolerance && describeChange('Manager failures tolerated', toleratesBefore, toleratesAfter),
    describeCount(movedServices.length, 'service', 'stops to move its data', 'stop to move their data'),
    describeCount(tasksMoving ?? 0, 'task', 'moves', 'move'),
    describeCount(unplaceable?.length ?? 0, 'service', 'fits nowhere else', 'fit nowhere else'),
    servicesWithGap &&
      (describeCount(servicesWithGap.length, 'service', 'is interrupted', 'are interrupted') ||
        (!unplaceable?.length && movedServices.length === 0 && 'No service is interrupted.')),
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
