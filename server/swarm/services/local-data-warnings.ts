// Warns before an update that can start a task on another node than the one with its data.
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../shared/json.ts';
import { sh } from '../../../shared/shell-quote.ts';
import type { Warning } from '../../operations/operation.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { computeImpact } from '../nodes/impact/impact.ts';
import { isGlobal, toImpactService } from '../nodes/impact/state.ts';
import { warnAboutLocalData } from '../nodes/impact/warnings.ts';
import type { WorkloadReader } from '../nodes/workload.ts';
import { getCachedImpactState, toImpactTasks } from './impact-state.ts';
import type { ServiceRead } from './read.ts';
import type { SwarmState } from './state.ts';

export type LocalDataDeps = { state: SwarmState; workload: Pick<WorkloadReader, 'readResources'> };

/** Docker replaces every task if this part of the spec changes, and otherwise only those that no longer fit. */
const getTaskSettings = ({ TaskTemplate, EndpointSpec }: Json): unknown => {
  const { Placement: _, ...template } = Object(TaskTemplate);
  return [template, Object(EndpointSpec).Ports ?? []];
};

/**
 * @param spec the ServiceSpec after the update.
 * @param restarts whether the update replaces the tasks for a reason that `spec` does not show.
 */
export const warnOfLocalData = async (
  { state, workload }: LocalDataDeps,
  cluster: Cluster,
  { service, stored, tasks }: ServiceRead,
  spec: Json,
  restarts: boolean,
): Promise<Warning[]> => {
  const before = toImpactService(service.id, stored.spec);
  const updated = toImpactService(service.id, spec);
  // A mount that this update adds has no data yet.
  const mounts = updated.mounts.filter(
    ({ source, holdsData }) => holdsData && before.mounts.some((mount) => mount.source === source),
  );
  if (mounts.length === 0 || isGlobal(updated)) return [];
  const replacesAll = restarts || !isDeepStrictEqual(getTaskSettings(stored.spec), getTaskSettings(spec));
  const after = { ...updated, mounts, image: null };
  const cached = await getCachedImpactState(state, cluster);
  const current = {
    ...cached,
    services: [...cached.services.filter(({ id }) => id !== service.id), before],
    tasks: [...cached.tasks.filter(({ serviceId }) => serviceId !== service.id), ...toImpactTasks(tasks)],
  };
  const nodeIds = new Set(tasks.map(({ nodeId }) => nodeId));
  const nodes = current.nodes.filter(({ id }) => nodeIds.has(id));
  const resources = await workload.readResources({ nodes, tasks: current.tasks }, [after]);
  const analysis = await computeImpact(
    { ...current, resources },
    { kind: 'REPLACE', service: after, replacesAll },
  );
  const [impact] = analysis.services;
  const hostname =
    impact?.tasksStopping === 1 && !impact.isCertain ? impact.localData[0]?.hostname : undefined;
  return warnAboutLocalData(
    analysis,
    hostname === undefined
      ? 'Limit it to the nodes with its data, or move the data first'
      : `To keep it there, run: ${sh`skep service update --constraint-add ${`node.hostname==${hostname}`} ${service.name}`}`,
  );
};
