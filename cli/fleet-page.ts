// A fleet's plan and declaration, for people.
import type {
  ClusterFleetQuery,
  FleetDifferenceFieldsFragment,
  PlanFleetQuery,
} from './generated/documents.ts';
import { targetInWords } from './own-words.ts';
import { ago, capitalised, shownValue, tableOf } from './print.ts';
import { inOneLine } from './printable.ts';

export type FleetPlan = NonNullable<PlanFleetQuery['planFleet']>;
type Difference = FleetDifferenceFieldsFragment;
type Fleet = NonNullable<NonNullable<ClusterFleetQuery['cluster']>['fleet']>;

const isSame = (
  one: { kind: string; name: string; path: string },
  other: { kind: string; name: string; path: string },
): boolean => one.kind === other.kind && one.name === other.name && one.path === other.path;

/** Of the whole, which is not there, each part would be told: that it is wanted is enough. */
const wanted = ({ path, declared }: Difference): string => (path === '' ? 'present' : shownValue(declared));

const rowOf = (difference: Difference): string[] => [
  capitalised(difference.kind),
  difference.name,
  difference.path,
  wanted(difference),
  shownValue(difference.actual),
];

const head = ['KIND', 'NAME', 'WHAT', 'DECLARED', 'ACTUAL'];
const unchangeable = 'none: remove it first';

export const quietDifference = ({ kind, name, path }: Difference): string =>
  inOneLine([kind.toLowerCase(), name, path].join(' ').trimEnd());

export const planPage = ({ inSync, differences, steps, undeclared }: FleetPlan): string => {
  const stepOf = (difference: Difference): string => {
    if (!difference.changeable) return unchangeable;
    const step = steps.find((one) => one.differences.some((each) => isSame(each, difference)));
    return step ? String(step.position) : '';
  };
  const parts = inSync
    ? ['The swarm matches the document.']
    : [
        tableOf(
          [...head, 'STEP'],
          differences.map((difference) => [...rowOf(difference), stepOf(difference)]),
        ),
        tableOf(
          ['STEP', 'WHAT HAPPENS', 'PERMISSION'],
          steps.map(({ position, mutation, name, permission }) => [
            String(position),
            targetInWords(`${mutation} ${name}`),
            permission,
          ]),
        ),
      ];
  if (undeclared.length > 0) {
    const rows = undeclared.map(({ kind, name }) => [capitalised(kind), name]);
    parts.push(`Not in the document (left unchanged):\n${tableOf(['KIND', 'NAME'], rows)}`);
  }
  return parts.join('\n\n');
};

export const fleetPage = (cluster: string, fleet: Fleet): string =>
  [
    `Cluster:\t${cluster}`,
    `Applied:\t${ago(fleet.appliedAt)} by ${fleet.actor.name}${fleet.operation ? ` (operation ${fleet.operation.id})` : ''}`,
    `Checked:\t${fleet.checkedAt === null ? 'not since the server started' : ago(fleet.checkedAt)}`,
    ...(fleet.failure
      ? [`Error:\t\tthe last check failed: ${fleet.failure.message} (${fleet.failure.code})`]
      : []),
    ...(fleet.drift.length === 0
      ? ['Drift:\t\tnone']
      : [`Drift:\t\tsince ${fleet.driftSince ?? ''}`, '', tableOf(head, fleet.drift.map(rowOf))]),
  ].join('\n');
