// The upkeep of the server itself: its backups, and the rotation of its key.

import type { FeatureDeps, Stop } from '../deps.ts';
import { openBackupHistory } from './backup/history.ts';
import type { BackupSettings } from './backup/schedule.ts';
import { createBackupSchedule } from './backup/schedule.ts';

export type AdminDeps = FeatureDeps & { config: BackupSettings };

export const openAdmin = async (deps: AdminDeps) => {
  const { config, identity, db, events, audit, clock } = deps;
  const backupHistory = await openBackupHistory({ db, events, audit, clock });
  const backups = createBackupSchedule({
    ...deps,
    settings: config,
    history: backupHistory,
    serverId: identity.id,
    publicKey: identity.publicKey,
    listAdoptionTimes: () => deps.clusters.list().flatMap(({ adoptedAt }) => adoptedAt ?? []),
  });
  return {
    services: { backups, backupHistory },
    start: (): Stop => {
      backups.start();
      return async () => backups.stop();
    },
  };
};
