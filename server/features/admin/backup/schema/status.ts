// The backupStatus query.
import { wholeCluster } from '../../../../../shared/grants.ts';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import type { BackupStatus } from '../history.ts';
import type { BackupSchedule } from '../schedule.ts';

const BackupRef = builder.objectRef<NonNullable<BackupStatus['last']>>('Backup').implement({
  description: 'A verified backup of the server, scheduled or manual.',
  fields: (t) => ({
    at: t.expose('at', { type: 'DateTime' }),
    file: t.exposeString('file', {
      nullable: true,
      description: 'Its path on the server. Null if it went to standard output.',
    }),
    isEncrypted: t.exposeBoolean('isEncrypted'),
  }),
});

const BackupFailureRef = builder.objectRef<NonNullable<BackupStatus['failure']>>('BackupFailure').implement({
  description: 'The scheduled backups that have failed since the last one succeeded.',
  fields: (t) => ({
    since: t.expose('since', { type: 'DateTime' }),
    message: t.exposeString('message', { description: 'Why the latest attempt failed.' }),
  }),
});

const BackupStatusRef = builder.objectRef<BackupSchedule>('BackupStatus').implement({
  description: 'The backups of the server’s own data. They contain no volumes.',
  fields: (t) => ({
    last: t.field({ type: BackupRef, nullable: true, resolve: ({ getStatus }) => getStatus().last }),
    folder: t.exposeString('folder', {
      nullable: true,
      description: 'SKEP_BACKUP_DIR. Null if no backups are scheduled.',
    }),
    nextAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When the next scheduled backup is due. Null if none are scheduled, or one is due now.',
      resolve: ({ getNextAt }) => getNextAt(),
    }),
    failure: t.field({
      type: BackupFailureRef,
      nullable: true,
      resolve: ({ folder, getStatus }) => (folder === null ? null : getStatus().failure),
    }),
  }),
});

builder.queryField('backupStatus', (t) =>
  t.field({
    type: BackupStatusRef,
    nullable: true,
    ...withPermission(
      'cluster:read',
      'The last and the next backup of the server. Null without a grant for all clusters.',
    ),
    resolve: (_, __, { backups, principals, requester }) =>
      principals.authorize(requester.actor, 'cluster:read', wholeCluster(null)) ? backups : null,
  }),
);
