// Warns before a change of services that puts their data at risk.

import { isDeepStrictEqual } from 'node:util';
import { formatNames } from '../../../../../shared/format-names.ts';
import type { Json } from '../../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { sh } from '../../../../../shared/shell-quote.ts';
import type { Warning } from '../../../../operations/operation.ts';
import type { LocalData, ServiceImpact } from '../../../../operations/service-impact.ts';
import { withoutDataRisk } from '../../../../operations/task-effect.ts';
import { serviceSubject } from '../../../../platform/finding.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { buildClusterModel } from '../../../nodes/impact/cluster-model.ts';
import {
  selectAnonymousData,
  warnAboutDataRisks,
  warnAboutDroppedData,
} from '../../../nodes/impact/data-risks.ts';
import { analyzeChange } from '../../../nodes/impact/impact.ts';
import { formatLocalData } from '../../../nodes/impact/local-data.ts';
import { type ImpactService, isGlobal, toImpactService } from '../../../nodes/impact/state.ts';
import { type DataAdvice, warnAboutLocalData } from '../../../nodes/impact/warnings.ts';
import { type HostNames, toNodeReference } from '../../../nodes/node-reference.ts';
import type { WorkloadReader } from '../../../nodes/workload.ts';
import { matchesAllConstraints } from '../../../tasks/constraints.ts';
import { getCachedImpactState, toImpactTasks } from '../../impact-state.ts';
import type { ServiceRead } from '../../read.ts';
import type { SwarmState } from '../../state.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import type { DataPlace } from '../locate-data.ts';
import { isHome } from '../locate-data.ts';
import { advisePin } from '../pins/advice.ts';
import { warnAboutBlockedUpdate } from '../pins/blocked-update-warning.ts';
import { listOccupiedNodeIds } from '../pins/data-places.ts';
import { locateServiceData } from '../service-data.ts';
import { warnAboutRename } from './rename-warnings.ts';
import { warnAboutScaleUp } from './scale-warnings.ts';
import { warnAboutSplitVolumes } from './split-volume-warnings.ts';
import { warnAboutStaleCopies } from './stale-warnings.ts';
import { warnAboutStartFirst } from './start-first-warning.ts';
import {
  type FormatAdvice,
  getReplicas,
  moveDataAdvice,
  type ServiceChange,
  toSpecAdvice,
  warnAboutStarts,
} from './start-warnings.ts';
import { findSourceAt, warnAboutMountChanges } from './unmount-warnings.ts';

export type LocalDataDeps = {
  hosts: HostNames;
  state: SwarmState;
  workload: Pick<WorkloadReader, 'readResources'>;
  dataTracker: DataTracker;
};

const getPlacement = (spec?: ServiceSpec | null): unknown => spec?.TaskTemplate?.Placement;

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
  homes: readonly DataPlace[],
): Warning | null => {
  const leftBehind = homes.filter(({ move }) => move !== null);
  if (leftBehind.length === 0) return null;
  const homeNodes = new Set(homes.map(({ nodeId }) => cluster.nodes.get(nodeId)));
  const allowed = [...cluster.nodes.values()].filter((node) =>
    matchesAllConstraints(service.constraints, node),
  );
  if (allowed.length !== homeNodes.size || !allowed.every((node) => homeNodes.has(node))) return null;
  // Among several nodes, Docker may give a replica the node with the volume of another.
  if (allowed.length > 1 && homes.some(({ mount }) => mount.includes('.Slot'))) return null;
  const format = (data: readonly LocalData[]): string =>
    formatNames([...new Set(data.map(formatLocalData))], 3);
  const written = leftBehind.map((home) => ({ ...home, ...home.move }));
  const { id: serviceId, name } = service;
  const move = `${allowed.length === 1 ? 'returns' : 'can return'} to the ${format(leftBehind)}`;
  const rest = `it wrote since it moved stays in the ${format(written)}`;
  return {
    code: 'LOCAL_DATA',
    message: `${name} ${move}. What ${rest}`,
    target: serviceId,
    title: `${name} would leave its newer data behind`,
    subjects: [serviceSubject({ serviceId, name }, `${move}; what ${rest}`)],
  };
};

const mayReplaceTasks = ({ read, spec, replacesAll }: ServiceChange): boolean =>
  getReplicas(spec) > 0 &&
  (replacesAll || !isDeepStrictEqual(getPlacement(read?.stored.spec), getPlacement(spec)));

const removesTasks = ({ read, spec }: ServiceChange): boolean =>
  getReplicas(spec) < getReplicas(read?.stored.spec ?? null);

/** Offers a move if the new constraints allow exactly one node, and all data is in named volumes. */
const adviseMove = (
  { nodes }: Cluster,
  { name, mounts, constraints }: ImpactService,
  read: ServiceRead,
): DataAdvice => {
  const [node, other] = [...nodes.values()].filter((item) => matchesAllConstraints(constraints, item));
  if (!node || other || mounts.some(({ kind }) => kind !== 'VOLUME')) return moveDataAdvice;
  // A move keeps the current constraints, except those that select the host.
  const kept = read.service.constraints.filter((text) => !/^\s*node\.(?:hostname|id)\s*==/i.test(text));
  if (!matchesAllConstraints(kept, node)) return moveDataAdvice;
  const move = skep.moveService(name, { to: toNodeReference(node, nodes), 'replace-constraints': true });
  return { ...moveDataAdvice, steps: [nextStep(`Move ${name} with its volumes instead`, move)] };
};

const warnAboutReplacements = async (
  { state, workload, dataTracker, hosts }: LocalDataDeps,
  cluster: Cluster,
  changes: readonly ServiceChange[],
  formatAdvice: FormatAdvice,
): Promise<Warning[]> => {
  const anonymousData = dataTracker.listAnonymousData(cluster.id);
  const updates = changes.flatMap((change) => {
    const { read, spec, replacesAll } = change;
    if (!read || !spec || !mayReplaceTasks(change)) return [];
    const { id } = read.service;
    const service =
      toServiceWithData(id, read.stored.spec, spec) ??
      (anonymousData.has(id) ? { ...toImpactService(id, spec), mounts: [], image: null } : null);
    return service ? [{ read, spec, service, replacesAll }] : [];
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
  const model = await buildClusterModel({ ...cached, services, tasks, resources, anonymousData });
  const impacts: ServiceImpact[] = [];
  const returns: Warning[] = [];
  for (const { read, service, spec, replacesAll } of updates) {
    const analysis = await analyzeChange(model, { kind: 'REPLACE', service, replacesAll });
    for (const data of analysis.services.flatMap(({ droppedData = [] }) => droppedData))
      data.replacedBy = findSourceAt(spec, data.path);
    const warning =
      analysis.services.some(({ fate }) => fate === 'LEAVES_DATA') &&
      warnOfReturn(cluster, service, locateServiceData(dataTracker, cluster, read).filter(isHome));
    // Nothing may block the way back to the data.
    if (warning) returns.push(warning, ...warnAboutDataRisks(analysis.services).map(withoutDataRisk));
    else impacts.push(...analysis.services);
  }
  const departures = warnAboutLocalData(
    { services: impacts },
    ({ serviceId, name, tasksStopping, isCertain, localData: [data] }) => {
      const update = updates.find(({ service }) => service.id === serviceId);
      if (isCertain && update && tasksStopping === 1) return adviseMove(cluster, update.service, update.read);
      if (isCertain || !data || !update) return moveDataAdvice;
      const nodeIds = listOccupiedNodeIds(update.read);
      const fitsPin = nodeIds.length === 1 || nodeIds.length === getReplicas(update.spec);
      return (
        (fitsPin ? advisePin({ dataTracker, hosts }, cluster, update, nodeIds) : null) ??
        (tasksStopping === 1 ? formatAdvice(`node.hostname==${data.hostname}`, name) : moveDataAdvice)
      );
    },
  );
  return [...departures, ...returns];
};

/** Docker deletes the anonymous volumes of a task together with the task. */
const warnAboutRemovals = (
  { dataTracker }: LocalDataDeps,
  cluster: Cluster,
  changes: readonly ServiceChange[],
): Warning[] => {
  const anonymousData = dataTracker.listAnonymousData(cluster.id);
  return changes.filter(removesTasks).flatMap(({ read, spec, replacesAll }) => {
    const removesAll = getReplicas(spec) === 0;
    if (!read || (replacesAll && !removesAll)) return [];
    const { id: serviceId, name } = read.service;
    const droppedData = selectAnonymousData(
      anonymousData,
      toImpactService(serviceId, spec ?? read.stored.spec),
    );
    return droppedData.length > 0 ? [warnAboutDroppedData({ serviceId, name, droppedData }, removesAll)] : [];
  });
};

const formatCommandAdvice: FormatAdvice = (constraint, name) => {
  if (name === null) return toSpecAdvice(`To start it there, add: ${sh`--constraint ${constraint}`}`);
  const update = skep.addConstraint(name, constraint);
  return {
    text: `To keep it there, run: ${update.command}`,
    steps: [nextStep(`Keep ${name} on the node with its data`, update)],
  };
};

/** Returns the warnings LOCAL_DATA, ANONYMOUS_DATA, TWO_WRITERS and VOLUME_NOT_SHARED. */
export const warnAboutServiceData = async (
  deps: LocalDataDeps,
  cluster: Cluster,
  changes: readonly ServiceChange[],
  formatAdvice = formatCommandAdvice,
): Promise<Warning[]> => {
  const stopping = changes.filter((change) => mayReplaceTasks(change) || removesTasks(change));
  const [starts, scaleUps, splitVolumes, unmounts] = await Promise.all([
    warnAboutStarts(deps, cluster, changes, formatAdvice),
    Promise.all(changes.map((change) => warnAboutScaleUp(deps.workload, cluster, change))),
    warnAboutSplitVolumes(deps.workload, cluster, changes),
    Promise.all(changes.map((change) => warnAboutMountChanges(deps, cluster, change))),
    deps.dataTracker.refreshTasks(
      cluster,
      stopping.flatMap(({ read }) => read?.tasks ?? []),
    ),
  ]);
  const stale = warnAboutStaleCopies(deps.dataTracker, cluster, changes);
  const isDistinct = ({ code, target, dataRisk }: Warning): boolean =>
    !stale.some((other) => other.code === code && other.target === target && (other.dataRisk || !dataRisk));
  const warnings = [
    ...changes.flatMap(warnAboutBlockedUpdate),
    ...unmounts.flat(),
    ...stale,
    ...changes.flatMap((change) => warnAboutRename(deps, cluster, change)),
    ...starts.filter(isDistinct),
    ...scaleUps.flat(),
    ...splitVolumes,
    ...(await warnAboutReplacements(deps, cluster, changes, formatAdvice)).filter(isDistinct),
    ...warnAboutRemovals(deps, cluster, changes),
  ];
  const orders = changes.flatMap(({ read, spec }) =>
    warnAboutStartFirst(
      cluster,
      { current: read && { id: read.service.id, spec: read.stored.spec }, spec },
      warnings,
    ),
  );
  return [...warnings, ...orders];
};
