// Notices that a new image keeps its data in an anonymous volume, instead of the mount of its service. All functions
// are pure.
import type { DataRecord, ImageVolumes } from './record.ts';

/** An added volume that is still empty after this time was not meant for the service's data. */
const settleMs = 3_600_000;

/** Images declare volumes with these names for other things than data. */
const auxiliaryPath = /\/(?:etc|run|te?mp|logs?|\.?cache|conf|config)(?:\/|$)/i;

/** The running task of a home. `volumes` has the records of its anonymous volumes. */
export type ScannedTask = { image: string; ageMs: number; volumes: readonly DataRecord[] };

/** Returns the anonymous volumes that came with the task's image, and may have taken the place of the home. */
export const listAddedVolumes = (
  baseline: ImageVolumes | undefined,
  { image, volumes }: Omit<ScannedTask, 'ageMs'>,
): DataRecord[] =>
  !baseline || baseline.image === image
    ? []
    : volumes.filter(
        ({ path, isExempt }) =>
          path !== null && !isExempt && !baseline.paths.includes(path) && !auxiliaryPath.test(path),
      );

/** The baseline stays with the earlier image as long as a later one is suspect, because it is the way back. */
export const updateImageVolumes = (baseline: ImageVolumes | undefined, task: ScannedTask): ImageVolumes => {
  const isSuspect = ({ isEmpty }: DataRecord): boolean => !isEmpty || task.ageMs < settleMs;
  if (baseline && listAddedVolumes(baseline, task).some(isSuspect)) return baseline;
  const earlier = baseline?.image === task.image ? baseline.paths : [];
  return {
    image: task.image,
    paths: [...new Set([...earlier, ...task.volumes.flatMap(({ path }) => path ?? [])])],
  };
};
