// A line about the last and the next backup of the server.
import type { ReactNode } from 'react';
import { LastBackupDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { useHasWholeCluster } from '../session/viewer.tsx';
import { TimeSpan } from '../ui/time.tsx';

/** Renders nothing for a viewer who does not have all clusters. */
export const LastBackup = (): ReactNode => {
  const pause = !useHasWholeCluster();
  const { data } = useLiveQuery(LastBackupDocument, {}, { topics: ['problem'], pollSeconds: 60, pause });
  if (!data?.backupStatus) return null;
  const { last, folder, nextAt, failure } = data.backupStatus;
  return (
    <span data-backup>
      {last ? (
        <>
          Skep’s own data was backed up <TimeSpan at={last.at} /> ago.
        </>
      ) : (
        'Skep’s own data has no backup.'
      )}{' '}
      {failure ? (
        <span className="warn">The latest scheduled backup failed.</span>
      ) : nextAt ? (
        <>
          The next backup is in <TimeSpan at={nextAt} />.
        </>
      ) : folder === null ? (
        'No backups are scheduled.'
      ) : (
        'The next backup is due now.'
      )}
    </span>
  );
};
