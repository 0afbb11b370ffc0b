// Lists the stored versions of a stack or service, newest first, with their outcomes and actions.
import { Link } from 'wouter';
import { formatActor } from '../../../shared/activity/describe-record.ts';
import { isAutomaticRollback } from '../../../shared/failed-deployment.ts';
import { shortenDigest } from '../../../shared/short-digest.ts';
import type { VersionPartsFragment } from '../../generated/documents.ts';
import { useClusterId } from '../frame/cluster.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { CommitSummary } from '../ui/commit.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { formatEnum, formatNamesOrCount } from '../ui/format.ts';
import { Menu, type MenuItem } from '../ui/menu.tsx';
import { State, type StateName } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { Timestamp } from '../ui/time.tsx';
import { VersionDiffDialog, type VersionSubject } from './diff-dialog.tsx';

export type Version = VersionPartsFragment;
type Row = Version & { id: string; previous: Version | undefined };

const outcomeStates: Readonly<Record<string, readonly [StateName, string]>> = {
  SUCCEEDED: ['ok', 'Succeeded'],
  IN_PROGRESS: ['busy', 'In progress'],
  FAILED: ['bad', 'Failed'],
  CANCELLED: ['off', 'Cancelled'],
  UNVERIFIED: ['off', 'Not verified'],
};

const causeLabels: Readonly<Record<string, string>> = {
  DEPLOY: 'Deployed',
  CREATE: 'Created',
  UPDATE: 'Updated',
  SCALE: 'Scaled',
  ROLLBACK: 'Rolled back',
  REMOVE: 'Removed',
  OBSERVED: 'Found in the cluster',
};

const describeCause = (row: Row, { kind }: VersionSubject): string => {
  const { cause, restoredFrom, previous } = row;
  if (cause === 'OBSERVED' && kind === 'STACK' && previous)
    return 'Saved the changes since the last deployment';
  const target = restoredFrom === null ? '' : ` to version ${restoredFrom}`;
  return `${causeLabels[cause] ?? formatEnum(cause)}${target}${isAutomaticRollback(row, previous) ? ', automatically' : ''}`;
};

/** Names the images that the previous version did not have. */
const describeNewImages = ({ images, previous }: Row): string => {
  const known = new Set(previous?.images.map(({ service, image }) => `${service} ${image}`));
  const added = images.filter(({ service, image }) => !known.has(`${service} ${image}`));
  return formatNamesOrCount(
    [...new Set(added.map(({ image }) => shortenDigest(image).replace(/.*\//, '')))],
    'image',
  );
};

/** @param getMenuItems the actions for a version that is not a removal. */
export const VersionTable = ({
  subject,
  stack,
  versions,
  getMenuItems,
}: {
  subject: VersionSubject;
  /** The stack that the subject is, or belongs to. */
  stack: string | null;
  versions: readonly Version[];
  getMenuItems: (version: Version) => MenuItem[];
}) => {
  const openDialog = useDialog();
  const permissionError = usePermission()('service:write', { cluster: useClusterId(subject.cluster), stack });
  const numbers = versions.map(({ number }) => number);
  const showChanges = (from: number, to: number): void =>
    openDialog((close) => (
      <VersionDiffDialog subject={subject} numbers={numbers} from={from} to={to} onClose={close} />
    ));
  const columns: Column<Row>[] = [
    { title: 'Version', cell: ({ number }) => <b>{number}</b> },
    {
      title: 'Outcome',
      cell: ({ outcome }) => {
        const [is, text] = outcomeStates[outcome] ?? ['off', formatEnum(outcome)];
        return <State is={is}>{text}</State>;
      },
    },
    {
      title: 'Change',
      cell: (row) => (
        <>
          {row.operationId ? (
            <Link href={`/activity/${row.operationId}`}>{describeCause(row, subject)}</Link>
          ) : (
            describeCause(row, subject)
          )}
          {row.commit && (
            <span className="note">
              <CommitSummary commit={row.commit} />
            </span>
          )}
          {row.cause !== 'OBSERVED' && row.actor.kind !== 'GIT_SOURCE' && (
            <span className="note">
              {formatActor(row.actor)}
              {row.reason && `: ${row.reason}`}
            </span>
          )}
        </>
      ),
    },
    {
      title: 'New images',
      cell: (row) => <span className="long">{describeNewImages(row)}</span>,
      breakpoint: 'w',
    },
    { title: 'When', cell: ({ createdAt }) => <Timestamp at={createdAt} />, breakpoint: 'm' },
    {
      title: 'Actions',
      isNumber: true,
      cell: (row) => (
        <div className="acts version-actions">
          <Button
            label={`Changes in version ${row.number}`}
            disabledReason={permissionError ?? (row.previous ? null : 'No earlier version is stored')}
            onClick={() => row.previous && showChanges(row.previous.number, row.number)}
          >
            Changes
          </Button>
          <Menu
            label={`Actions for version ${row.number}`}
            items={getMenuItems(row).map((item) => ({
              ...item,
              disabledReason:
                permissionError ?? (row.cause === 'REMOVE' ? 'This version is empty' : item.disabledReason),
            }))}
          />
        </div>
      ),
    },
  ];
  const rows = versions.map((version, index) => ({
    ...version,
    id: String(version.number),
    previous: versions[index + 1],
  }));
  return <Table label={`Versions of ${subject.name}`} items={rows} columns={columns} />;
};
