// Tells the user of the stack editor where its files came from, and whether they are outdated.

import { Link } from 'wouter';
import { formatActor } from '../../../shared/activity/describe-record.ts';
import { findFailedDeployment } from '../../../shared/failed-deployment.ts';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { formatDateTime, plural } from '../ui/format.ts';
import { Banner } from '../ui/notice.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { VersionDiffDialog } from '../versions/diff-dialog.tsx';
import type { Version } from '../versions/version-table.tsx';
import { findLastWritten, type OpenedStack } from './open-stack.ts';
import { getEditorPath } from './state.ts';

const exportCauses = {
  REQUESTED: 'Exported from the running services.',
  NO_FILES: 'Skep has no files for this stack, so it exported the running services.',
  REDACTED:
    'The stored files contain a config, which needs the permission config:reveal, so Skep exported the running services.',
};

export const OriginText = ({ cluster, opened }: { cluster: string; opened: OpenedStack }) => {
  const { origin, source, versions } = opened;
  if (origin.kind === 'EMPTY')
    return 'Change the file or a variable: the plan follows. Nothing happens until you deploy.';
  if (origin.kind === 'EXPORT') return `${exportCauses[origin.cause]} Secrets and configs stay as they are.`;
  const { number, actor, createdAt, outcome } = origin.version;
  const failed = findFailedDeployment(versions);
  return (
    <>
      The files of version {number} ({formatActor(actor)}, {formatDateTime(createdAt)})
      {outcome === 'FAILED' && ', which failed'}.{' '}
      {number !== findLastWritten(versions)?.number && 'Secrets and configs keep their current values. '}
      {failed && failed.number !== number && (
        <>
          <Link href={getEditorPath(cluster, source.name, failed.number)}>
            Edit the failed version {failed.number}
          </Link>
          {' · '}
        </>
      )}
      <Link href={getEditorPath(cluster, source.name, 'running')}>Export the running services instead</Link>
    </>
  );
};

export const ExistingStackWarning = ({
  cluster,
  name,
  serviceCount,
}: {
  cluster: string;
  name: string;
  serviceCount: number;
}) => (
  <div className="warning existing-stack" role="status">
    <b>The stack {name} already exists</b>
    <p>
      It has {plural(serviceCount, 'service')}. Deploying changes that stack. Choose another name, or{' '}
      <Link href={getEditorPath(cluster, name)}>edit the files of {name}</Link>.
    </p>
  </div>
);

export const ExportLimitations = ({ opened: { origin } }: { opened: OpenedStack }) =>
  origin.kind === 'EXPORT' &&
  origin.limitations.length > 0 && (
    <Banner is="warn" title="The file differs from the running stack">
      {origin.limitations.map((message) => (
        <span key={message}>
          <ServerText label="Note" text={`${message}.`} />{' '}
        </span>
      ))}
    </Banner>
  );

/** @param versions newest first. The last deployment or rollback is newer than `baseVersion`. */
export const OutdatedBanner = ({
  cluster,
  name,
  baseVersion,
  versions,
  onDiscard,
  onKeep,
}: {
  cluster: string;
  name: string;
  baseVersion: number;
  versions: readonly Version[];
  onDiscard: () => void;
  onKeep: () => void;
}) => {
  const openDialog = useDialog();
  const numbers = versions.map(({ number }) => number);
  const { number, actor, reason } = findLastWritten(versions) as Version;
  const from = numbers.includes(baseVersion) ? baseVersion : numbers.at(-1);
  const showChanges = (): void =>
    openDialog((close) => (
      <VersionDiffDialog
        subject={{ cluster, kind: 'STACK', name }}
        numbers={numbers}
        from={from ?? number}
        to={number}
        onClose={close}
      />
    ));
  return (
    <Banner
      is="warn"
      title={`${name} changed while you were editing`}
      actions={
        <>
          {from !== number && <Button onClick={showChanges}>Show changes</Button>}
          <Button onClick={onDiscard}>Open version {number}</Button>
          <Button onClick={onKeep}>Keep my files</Button>
        </>
      }
    >
      Version {number} is by {formatActor(actor)}
      {reason && ` (${reason})`}. Opening it discards your edits. Deploying your files reverts its changes,
      unless you add them.
    </Banner>
  );
};
