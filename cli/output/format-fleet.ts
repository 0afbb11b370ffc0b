// Formats a fleet's plan and status for the terminal.

import { toSingleLine } from '../../shared/printable.ts';
import { formatTargetName } from '../cli-wording.ts';
import type {
  ClusterFleetQuery,
  FleetDifferenceFieldsFragment,
  PlanFleetQuery,
} from '../generated/documents.ts';
import { capitalize, formatTable, formatTimeAgo, formatValue } from './print.ts';

export type FleetPlan = NonNullable<PlanFleetQuery['planFleet']>;
type Difference = FleetDifferenceFieldsFragment;
type Fleet = NonNullable<NonNullable<ClusterFleetQuery['cluster']>['fleet']>;

const isSameDifference = (
  a: { kind: string; name: string; path: string },
  b: { kind: string; name: string; path: string },
): boolean => a.kind === b.kind && a.name === b.name && a.path === b.path;

/** For a missing object, prints only "present" instead of listing all of its declared fields. */
const formatDeclared = ({ path, declared }: Difference): string =>
  path === '' ? 'present' : formatValue(declared);

const toRow = (difference: Difference): string[] => [
  capitalize(difference.kind),
  difference.name,
  difference.path,
  formatDeclared(difference),
  formatValue(difference.actual),
];

const headings = ['KIND', 'NAME', 'WHAT', 'DECLARED', 'ACTUAL'];
const unchangeableLabel = 'none: remove it first';

export const formatQuietDifference = ({ kind, name, path }: Difference): string =>
  toSingleLine([kind.toLowerCase(), name, path].join(' ').trimEnd());

export const formatFleetPlan = (plan: FleetPlan): string => {
  // Servers up to 0.3.0 do not have the last field.
  const { inSync, differences, steps, undeclared, skippedLineHosts = [] } = plan;
  const formatStep = (difference: Difference): string => {
    if (!difference.changeable) return unchangeableLabel;
    if (difference.path === 'namedBy') return 'none: name it by its id';
    if (difference.isSkipped)
      return difference.actual === 'COPIED' ? 'none: see skep problems' : 'none: it does not answer';
    const step = steps.find((candidate) =>
      candidate.differences.some((other) => isSameDifference(other, difference)),
    );
    return step ? String(step.position) : '';
  };
  const sections = inSync
    ? ['The swarm matches the document.']
    : [
        formatTable(
          [...headings, 'STEP'],
          differences.map((difference) => [...toRow(difference), formatStep(difference)]),
        ),
        steps.length === 0
          ? []
          : formatTable(
              ['STEP', 'WHAT HAPPENS', 'PERMISSION'],
              steps.map(({ position, mutation, name, permission, additionalPermissions }) => [
                String(position),
                formatTargetName(`${mutation} ${name}`, 'applyFleet'),
                // Servers up to 0.3.0 do not have the second field.
                [permission, ...(additionalPermissions ?? [])].join(', '),
              ]),
            ),
      ].flat();
  if (skippedLineHosts.length > 0) {
    const rows = skippedLineHosts.map(({ hostId, name }) => [name, hostId]);
    sections.push(
      [
        'Skipped, because a machine that joins by an install command can choose its name and engine labels.',
        'To manage one, check it, then give it a `host` entry with its id:',
        formatTable(['NAME', 'ID'], rows),
      ].join('\n'),
    );
  }
  if (undeclared.length > 0) {
    const rows = undeclared.map(({ kind, name }) => [capitalize(kind), name]);
    sections.push(`Not in the document (left unchanged):\n${formatTable(['KIND', 'NAME'], rows)}`);
  }
  return sections.join('\n\n');
};

export const formatFleet = (cluster: string, fleet: Fleet): string =>
  [
    `Cluster:\t${toSingleLine(cluster)}`,
    `Applied:\t${formatTimeAgo(fleet.appliedAt)} by ${fleet.actor.name}${fleet.operation ? ` (operation ${fleet.operation.id})` : ''}`,
    `Checked:\t${fleet.checkedAt === null ? 'not since the server started' : formatTimeAgo(fleet.checkedAt)}`,
    ...(fleet.failure
      ? [`Error:\t\tthe last check failed: ${fleet.failure.message} (${fleet.failure.code})`]
      : []),
    ...(fleet.drift.length === 0
      ? ['Drift:\t\tnone']
      : [`Drift:\t\tsince ${fleet.driftSince ?? ''}`, '', formatTable(headings, fleet.drift.map(toRow))]),
  ].join('\n');
