// Tells the next process that this one reported an unknown health which it could not store. The marker is an empty
// file, which a full disk still takes.
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterDeps } from '../clusters/deps.ts';

export const createUnrecordedMarker = (dataDir: string, log: ClusterDeps['log']) => {
  const path = join(dataDir, 'health-unrecorded');
  const previousSince = statSync(path, { throwIfNoEntry: false })?.mtime ?? null;
  let isSet = previousSince !== null;
  return {
    /** When the previous process set the marker, or null if it left none. */
    previousSince,
    update: (isUnrecorded: boolean): void => {
      if (isUnrecorded === isSet) return;
      isSet = isUnrecorded;
      try {
        if (isUnrecorded) writeFileSync(path, '');
        else rmSync(path, { force: true });
      } catch (err) {
        log.warn({ err, path }, 'the marker of an unrecorded health could not be updated');
      }
    },
  };
};
