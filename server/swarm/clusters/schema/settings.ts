// The ClusterSettings type: the configurable part of a swarm's spec.
import { builder } from '../../../graphql/builder.ts';
import { projectionFields } from '../../../graphql/projection.ts';
import type { SwarmSettings } from '../settings.ts';

export const SettingsRef = builder.objectRef<SwarmSettings>('ClusterSettings').implement({
  ...projectionFields({
    itself: [
      'autolock',
      'certificateExpirySeconds',
      'heartbeatPeriodSeconds',
      'taskHistoryLimit',
      'snapshotInterval',
      'keepOldSnapshots',
    ],
  }),
  description: 'The settings that updateCluster changes, in the same units.',
  fields: (t) => ({
    autolock: t.exposeBoolean('autolock', { description: 'EncryptionConfig.AutoLockManagers.' }),
    certificateExpirySeconds: t.exposeFloat('certificateExpirySeconds', {
      description: 'CAConfig.NodeCertExpiry: how long a node’s certificate is valid. 0: Docker’s default.',
    }),
    heartbeatPeriodSeconds: t.exposeFloat('heartbeatPeriodSeconds', {
      description:
        'Dispatcher.HeartbeatPeriod. A node is Down after three missed heartbeats. 0: Docker’s default.',
    }),
    taskHistoryLimit: t.exposeInt('taskHistoryLimit', {
      description: 'Orchestration.TaskHistoryRetentionLimit. Negative: keeps all tasks.',
    }),
    snapshotInterval: t.exposeInt('snapshotInterval', {
      description: 'Raft.SnapshotInterval, in log entries.',
    }),
    keepOldSnapshots: t.exposeInt('keepOldSnapshots', { description: 'Raft.KeepOldSnapshots.' }),
  }),
});
