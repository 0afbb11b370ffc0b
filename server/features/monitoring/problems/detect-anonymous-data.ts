// Detects tasks that keep data in an anonymous volume, such as one that their image declares.

import { formatNames } from '../../../../shared/format-names.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { mutationStep, nextStep } from '../../../platform/next-step.ts';
import { withFlags } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type Cluster, protectsData } from '../../../swarm/clusters/cluster.ts';
import {
  disposableLabel,
  formatAnonymousData,
  formatLocalData,
  isSelectedByLabel,
} from '../../../swarm/nodes/impact/local-data.ts';
import { listAddedVolumes } from '../../../swarm/services/data/inventory/image-volumes.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import type { UsedDataDeps } from '../../../swarm/services/data/protection/used-data.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { DetectedProblem } from './problem.ts';

/** Returns what differs from the note if a new image has added one of these volumes beside a home of the service. */
const describeMovedData = (
  { state, dataTracker }: UsedDataDeps,
  cluster: Cluster,
  { id, name }: CachedService,
  data: readonly DataRecord[],
): Partial<DetectedProblem> | undefined => {
  const homes = (dataTracker.listHomes(cluster.id).get(id) ?? []).filter(({ isEmpty }) => !isEmpty);
  return homes.flatMap((home): Partial<DetectedProblem>[] => {
    const task = state
      .tasks(cluster.id, id)
      .find((item) => item.slot === home.slot && data.some(({ taskId }) => taskId === item.id));
    if (!task?.image || !home.imageVolumes) return [];
    const volumes = data.filter(({ taskId }) => taskId === task.id);
    const [added] = listAddedVolumes(home.imageVolumes, { image: task.image, volumes });
    if (!added) return [];
    const update = skep.updateService(name, { image: home.imageVolumes.image });
    return [
      {
        severity: 'ERROR',
        what: `${name} may run without its data`,
        summary: 'may run without its data',
        cause: `its new image writes to an ${formatAnonymousData(added)}, and may no longer use the ${formatLocalData(home)}`,
        next: nextStep(
          `Return to the earlier image, also in a stack file. That deletes the anonymous volume ${added.source.slice(0, 12)}, so first copy what you need from it`,
          protectsData(cluster)
            ? withFlags(update, "--override protected-data --reason 'return to the data'")
            : update,
        ),
      },
    ];
  })[0];
};

export const detectAnonymousData = (
  deps: UsedDataDeps,
  cluster: Cluster,
  serviceId: string,
  records: readonly DataRecord[],
): DetectedProblem[] => {
  const service = deps.state.service(cluster.id, serviceId);
  const label = service?.labels.find(({ key }) => key === disposableLabel)?.value;
  const data = records.filter(
    ({ isEmpty, path }) => isEmpty === false && !isSelectedByLabel(label, { Target: path }),
  );
  const [first] = data;
  if (!service || !first) return [];
  const { id, name, clusterId } = service;
  const value = first.path
    ? [...new Set([label, ...data.map(({ path }) => path)])].filter(Boolean).join()
    : 'true';
  return [
    {
      kind: 'ANONYMOUS_DATA',
      severity: 'NOTE',
      clusterId,
      subject: { kind: 'SERVICE', id, name },
      what: `${name} has data in an anonymous volume`,
      summary: 'data in an anonymous volume',
      since: null,
      graceMs: 0,
      cause: `its next task starts without the ${formatNames([...new Set(data.map(formatAnonymousData))], 3)}`,
      next: nextStep(
        `Copy the data to a named volume, and mount that at the same path. Find it on ${first.hostname}`,
        sh`docker volume inspect ${first.source}`,
      ),
      alternative: mutationStep(
        'Mark the data as disposable',
        skep.labelService(name, disposableLabel, value, id),
        clusterId,
      ),
      ...describeMovedData(deps, cluster, service, data),
    },
  ];
};
