// Warns before an update that can start a task on another node than the one with its data.

import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../../shared/json.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { LocalData, ServiceImpact } from '../../../operations/service-impact.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { matchesAllConstraints } from '../../nodes/constraints.ts';
import { buildClusterModel } from '../../nodes/impact/cluster-model.ts';
import { formatNames } from '../../nodes/impact/format-names.ts';
import { analyzeChange } from '../../nodes/impact/impact.ts';
import { formatLocalData } from '../../nodes/impact/local-data.ts';
import { type ImpactService, isGlobal, toImpactService } from '../../nodes/impact/state.ts';
import { warnAboutLocalData } from '../../nodes/impact/warnings.ts';
import type { WorkloadReader } from '../../nodes/workload.ts';
import { type DataHome, findHomeNode } from '../data-homes.ts';
import type { DataTracker } from '../data-tracker.ts';
import { getCachedImpactState, toImpactTasks } from '../impact-state.ts';
import type { ServiceRead } from '../read.ts';
import type { SwarmState } from '../state.ts';

export type LocalDataDeps = {
  state: SwarmState;
  workload: Pick<WorkloadReader, 'readResources'>;
  dataTracker: Pick<DataTracker, 'list'>;
};

/** Docker replaces every task if this part of the spec changes, and otherwise only those that no longer fit. */
const getTaskSettings = ({ TaskTemplate, EndpointSpec }: Json): unknown => {
  const { Placement: _, ...template } = Object(TaskTemplate);
  return [template, Object(EndpointSpec).Ports ?? []];
};

/** `spec` is the ServiceSpec afterwards. Unless `replacesAll`, only tasks that no longer fit their node stop. */
export type ServiceUpdate = { read: ServiceRead; spec: Json; replacesAll: boolean };

/** Returns the updated service with only the mounts that hold data, or null if it cannot leave any behind. */
export const toServiceWithData = (id: string, before: Json, after: Json): ImpactService | null => {
  const [current, updated] = [toImpactService(id, before), toImpactService(id, after)];
  // A mount that this update adds has no data yet.
  const mounts = updated.mounts.filter(
    ({ source, holdsData }) => holdsData && current.mounts.some((mount) => mount.source === source),
  );
  return mounts.length === 0 || isGlobal(updated) ? null : { ...updated, mounts, image: null };
};

/** Returns null unless the service has left data behind and its constraints now allow just the nodes with its data. */
const warnOfReturn = (
  cluster: Cluster,
  service: ImpactService,
  homes: readonly DataHome[],
): Warning | null => {
  const leftBehind = homes.filter(({ move }) => move !== null);
  if (leftBehind.length === 0) return null;
  const homeNodes = new Set(homes.map((home) => findHomeNode(cluster, home)));
  const allowed = [...cluster.nodes.values()].filter((node) =>
    matchesAllConstraints(service.constraints, node),
  );
  if (allowed.length !== homeNodes.size || !allowed.every((node) => homeNodes.has(node))) return null;
  // Among several nodes, Docker may give a replica the node with the volume of another.
  if (allowed.length > 1 && homes.some(({ mount }) => mount.includes('.Slot'))) return null;
  const format = (data: readonly LocalData[]): string =>
    formatNames([...new Set(data.map(formatLocalData))], 3);
  const written = leftBehind.map((home) => ({ ...home, ...home.move }));
  return {
    code: 'LOCAL_DATA',
    message: `${service.name} ${allowed.length === 1 ? 'returns' : 'can return'} to the ${format(leftBehind)}. What it wrote since it moved stays in the ${format(written)}`,
    target: service.id,
  };
};

/** @param formatAdvice says how to keep a service on its node with a constraint. */
export const warnOfUpdatesLeavingData = async (
  { state, workload, dataTracker }: LocalDataDeps,
  cluster: Cluster,
  allUpdates: readonly ServiceUpdate[],
  formatAdvice: (constraint: string) => string,
): Promise<Warning[]> => {
  const updates = allUpdates.flatMap(({ read, spec, replacesAll }) => {
    const service = toServiceWithData(read.service.id, read.stored.spec, spec);
    return service ? [{ read, service, replacesAll }] : [];
  });
  if (updates.length === 0) return [];
  const ids = new Set<string | null>(updates.map(({ service }) => service.id));
  const ownTasks = updates.flatMap(({ read }) => read.tasks);
  const cached = await getCachedImpactState(state, cluster);
  const services = [
    ...cached.services.filter(({ id }) => !ids.has(id)),
    ...updates.map(({ read }) => toImpactService(read.service.id, read.stored.spec)),
  ];
  const tasks = [...cached.tasks.filter(({ serviceId }) => !ids.has(serviceId)), ...toImpactTasks(ownTasks)];
  const nodeIds = new Set(ownTasks.map(({ nodeId }) => nodeId));
  const resources = await workload.readResources(
    { nodes: cached.nodes.filter(({ id }) => nodeIds.has(id)), tasks },
    updates.map(({ service }) => service),
  );
  const model = await buildClusterModel({ ...cached, services, tasks, resources });
  const impacts: ServiceImpact[] = [];
  const returns: Warning[] = [];
  for (const { service, replacesAll } of updates) {
    const analysis = await analyzeChange(model, { kind: 'REPLACE', service, replacesAll });
    const warning =
      analysis.services.some(({ fate }) => fate === 'LEAVES_DATA') &&
      warnOfReturn(cluster, service, dataTracker.list(cluster.id).get(service.id) ?? []);
    if (warning) returns.push(warning);
    else impacts.push(...analysis.services);
  }
  const departures = warnAboutLocalData(
    { services: impacts },
    ({ tasksStopping, isCertain, localData: [data] }) =>
      tasksStopping === 1 && !isCertain && data
        ? formatAdvice(`node.hostname==${data.hostname}`)
        : 'Limit it to the nodes with its data, or move the data first',
  );
  return [...departures, ...returns];
};

/**
 * @param spec the ServiceSpec after the update.
 * @param restarts whether the update replaces the tasks for a reason that `spec` does not show.
 */
export const warnOfLocalData = (
  deps: LocalDataDeps,
  cluster: Cluster,
  read: ServiceRead,
  spec: Json,
  restarts: boolean,
): Promise<Warning[]> => {
  const replacesAll =
    restarts || !isDeepStrictEqual(getTaskSettings(read.stored.spec), getTaskSettings(spec));
  return warnOfUpdatesLeavingData(
    deps,
    cluster,
    [{ read, spec, replacesAll }],
    (constraint) =>
      `To keep it there, run: ${sh`skep service update --constraint-add ${constraint} ${read.service.name}`}`,
  );
};
