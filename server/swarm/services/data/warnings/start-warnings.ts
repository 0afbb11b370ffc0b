// Warns before a service gets new tasks, or a new mount, whose data is already on certain nodes.

import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { withoutDataRisk } from '../../../../operations/task-effect.ts';
import { formatNextStep, nextStep } from '../../../../platform/next-step.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { createEligibilityTest } from '../../../nodes/impact/cluster-model.ts';
import { disposableLabel } from '../../../nodes/impact/local-data.ts';
import { suggestLabelInSpec } from '../../../nodes/impact/remedies.ts';
import { isGlobal, toImpactService } from '../../../nodes/impact/state.ts';
import { type DataAdvice, warnAboutMissedData } from '../../../nodes/impact/warnings.ts';
import type { HostNames } from '../../../nodes/node-reference.ts';
import { toImpactTasks } from '../../impact-state.ts';
import type { ServiceRead } from '../../read.ts';
import type { DataRecord } from '../inventory/record.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import { isHomeRecord } from '../locate-data.ts';
import { findFilledVolumes, suggestAcceptingCopy } from '../manual-copy.ts';
import { advisePin } from '../pins/advice.ts';
import { findMissedData, type MountStart } from './find-missed-data.ts';

/**
 * `read` is null for a new service. `spec` is the ServiceSpec afterwards, or null for a removal. Unless `replacesAll`,
 * only tasks that no longer fit their node stop.
 */
export type ServiceChange = { read: ServiceRead | null; spec: Json | null; replacesAll: boolean };

/** Says how to keep a service on its node if it cannot be pinned. `name` is null if the service does not exist yet. */
export type FormatAdvice = (constraint: string, name: string | null) => DataAdvice;

/** Advice to change the request, which brings its own constraints and labels. */
export const toSpecAdvice = (text: string): DataAdvice => ({
  text,
  steps: [nextStep(text)],
  giveUp: suggestLabelInSpec(disposableLabel),
});

export const moveDataAdvice = toSpecAdvice('Limit it to the nodes with its data, or move the data first');

/** A job and a global service count as one replica. */
export const getReplicas = (spec: ServiceSpec | null): number =>
  spec === null ? 0 : (spec.Mode?.Replicated?.Replicas ?? 1);

const listMountStarts = ({ read, spec, replacesAll }: ServiceChange): MountStart[] => {
  if (spec === null) return [];
  const service = toImpactService(read?.service.id ?? '', spec);
  const current = read && toImpactService(service.id, read.stored.spec);
  const replicas = getReplicas(spec);
  const startsTasks =
    replacesAll ||
    replicas > getReplicas(read?.stored.spec ?? null) ||
    !isDeepStrictEqual(current?.constraints, service.constraints);
  if (!startsTasks || isGlobal(service)) return [];
  const placed = toImpactTasks(read?.tasks ?? []).filter(
    ({ nodeId, isEnding }) => nodeId !== null && !isEnding,
  );
  return service.mounts
    .filter(({ holdsData }) => holdsData)
    .map((mount) => {
      const isMounted = current?.mounts.some(({ source }) => source === mount.source);
      return { service, mount, replicas, tasks: isMounted ? placed : [] };
    })
    .filter(({ tasks }) => tasks.length < replicas);
};

/** @param isCertain the service cannot start on its known data, so the copy is probably what was meant. */
const adviseOnCopy = (
  { nodes }: Cluster,
  name: string,
  data: readonly DataRecord[],
  copy: DataRecord,
  advice: DataAdvice,
  isCertain: boolean,
): DataAdvice => {
  const accept = suggestAcceptingCopy(name, data, copy, nodes);
  const step = {
    ...accept,
    text: `${copy.hostname} has a volume ${copy.source} with data too. ${accept.text}`,
  };
  return isCertain
    ? { ...advice, text: formatNextStep(step), steps: [step] }
    : { ...advice, text: `${advice.text}. ${formatNextStep(step)}`, steps: [...advice.steps, step] };
};

export const warnAboutStarts = async (
  { dataTracker, hosts }: { dataTracker: DataTracker; hosts: HostNames },
  cluster: Cluster,
  changes: readonly ServiceChange[],
  formatAdvice: FormatAdvice,
): Promise<Warning[]> => {
  const startsByService = await mapInSlices(changes, listMountStarts);
  const mounts = startsByService.flat().map(({ mount }) => mount);
  if (mounts.length === 0) return [];
  const nodes = [...cluster.nodes.values()];
  const records = await dataTracker.readDataRecords(cluster.id, nodes, mounts);
  const active = nodes.filter(
    ({ availability, status }) => availability === 'ACTIVE' && status.state === 'READY',
  );
  const warnings = await mapInSlices([...startsByService.entries()], ([index, starts]): Warning[] => {
    const { read = null, spec = null } = changes[index] ?? {};
    if (!starts[0] || !spec) return [];
    const { service, replicas } = starts[0];
    const candidates = active.filter(createEligibilityTest(service));
    const missed = starts.flatMap((start) => findMissedData(start, candidates, records));
    if (missed.length === 0) return [];
    const localData = missed.map(({ record }) => record);
    const home = candidates.find(({ id }) => localData.every(({ nodeId }) => nodeId === id));
    const serviceId = service.id || null;
    const eligibleIds = new Set(nodes.filter(createEligibilityTest(service)).map(({ id }) => id));
    const nodeIds = [...new Set([...localData, ...starts[0].tasks].flatMap(({ nodeId }) => nodeId ?? []))];
    const fitsPin = nodeIds.length === replicas && nodeIds.every((id) => eligibleIds.has(id));
    const advice =
      (fitsPin ? advisePin({ dataTracker, hosts }, cluster, { read, spec }, nodeIds) : null) ??
      (home && replicas === 1
        ? formatAdvice(`node.hostname==${home.hostname}`, serviceId && service.name)
        : moveDataAdvice);
    const isCertain = missed.some((item) => item.isCertain);
    const [copy] =
      serviceId === null ? [] : candidates.flatMap(({ id }) => findFilledVolumes(records, localData, id));
    const warning = warnAboutMissedData(
      { serviceId: serviceId ?? service.name, name: service.name, isCertain, localData },
      copy
        ? adviseOnCopy(cluster, service.name, localData, copy, advice, isCertain)
        : { ...advice, ...(!read && { giveUp: suggestLabelInSpec(disposableLabel) }) },
    );
    // A new service may only share the name of a volume that nothing uses.
    const isUnused = read === null && !localData.some(isHomeRecord);
    return [isUnused ? withoutDataRisk(warning) : warning];
  });
  return warnings.flat();
};
