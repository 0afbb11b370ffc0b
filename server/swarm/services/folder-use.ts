// Says what the labels and tasks of a service show about a folder that it mounts.
import type { ServiceSpec, TaskSpec } from '../../../shared/service-spec.ts';
import { disposableLabel, isSelectedByLabel, sharedVolumesLabel } from '../nodes/impact/local-data.ts';
import type { FolderUse } from '../tasks/missing-folder.ts';
import type { Task } from '../tasks/tasks.ts';

export const getFolderUse = (
  path: string,
  labels: ServiceSpec['Labels'],
  tasks: readonly Task[],
): FolderUse => {
  const listMounts = ({ spec }: Task) =>
    ((spec as TaskSpec).ContainerSpec?.Mounts ?? []).filter(({ Source }) => Source === path);
  const isLabelled = (label: string): boolean =>
    tasks.flatMap(listMounts).some((mount) => isSelectedByLabel(labels?.[label], mount));
  if (isLabelled(sharedVolumesLabel)) return 'SHARED';
  if (isLabelled(disposableLabel)) return 'DISPOSABLE';
  return tasks.some((task) => task.containerId !== null && listMounts(task).length > 0) ? 'USED' : 'UNKNOWN';
};
