// Warns before an update removes, renames or hides a mount that holds a service's data, or changes its path.

import { posix } from 'node:path';
import { formatNames } from '../../../../../shared/format-names.ts';
import type { Mount, ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { serviceSubject, withMessage } from '../../../../platform/finding.ts';
import type { NextStep } from '../../../../platform/next-step.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { StorageMount } from '../../../nodes/impact/local-data.ts';
import {
  classifyMounts,
  disposableLabel,
  formatLocalData,
  formatMount,
} from '../../../nodes/impact/local-data.ts';
import { suggestLabelInSpec } from '../../../nodes/impact/remedies.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import type { WorkloadReader } from '../../../nodes/workload.ts';
import { toImpactTasks } from '../../impact-state.ts';
import type { ServiceRead } from '../../read.ts';
import type { Service } from '../../swarm-service.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import type { DataPlace } from '../locate-data.ts';
import { isHome } from '../locate-data.ts';
import { locateServiceData } from '../service-data.ts';
import type { ServiceChange } from './start-warnings.ts';

type Deps = { dataTracker: DataTracker; workload: Pick<WorkloadReader, 'readResources'> };

const getMounts = (spec: ServiceSpec) => spec.TaskTemplate?.ContainerSpec?.Mounts ?? [];

const getImage = (spec: ServiceSpec) => spec.TaskTemplate?.ContainerSpec?.Image;

const getPath = ({ Target }: Mount): string => posix.resolve('/', String(Target));

/** Returns the volume or folder that the spec mounts at this path of the container. */
export const findSourceAt = (spec: ServiceSpec, path: string | null): string | undefined =>
  getMounts(spec).find((mount) => mount.Source && getPath(mount) === path)?.Source ?? undefined;

const getSubpath = ({ VolumeOptions }: Mount): string => posix.resolve('/', VolumeOptions?.Subpath ?? '');

/**
 * Returns the labels that decide which of the old mounts have data. The new labels apply, so that one update can
 * declare a mount as disposable and remove it. An empty value does not, because an unset variable in a stack file gives
 * that too. Neither does the label for shared storage, which describes the new mounts.
 */
const getDataLabels = (before: ServiceSpec, after: ServiceSpec): ServiceSpec['Labels'] => {
  const value = after.Labels?.[disposableLabel];
  const disposable = value?.trim() === '' ? before.Labels?.[disposableLabel] : value;
  return disposable === undefined ? {} : { [disposableLabel]: disposable };
};

/** Why the program may not find the data of a mount that stays, and what to do about it. */
type PathChange = { cause: string; step: NextStep };

/** Skep cannot know where a program looks for its data, and a database creates a new one if it finds none. */
const findPathChange = (mount: StorageMount, before: ServiceSpec, after: ServiceSpec): PathChange | null => {
  const isOwn = ({ Source }: Mount): boolean => Source === mount.source;
  const old = getMounts(before).filter((item) => isOwn(item) && !item.ReadOnly);
  const [[first], kept] = [old, getMounts(after).filter(isOwn)];
  if (!first || !kept[0]) return null;
  const name = formatMount(mount);
  const samePath = kept.filter((item) => old.some((other) => getPath(other) === getPath(item)));
  if (!samePath[0])
    return {
      cause: `the ${name} moves from ${getPath(first)} to ${getPath(kept[0])}`,
      step: nextStep(`Keep the path, unless the program expects its data at ${getPath(kept[0])}`),
    };
  const hasOtherSubpath = (item: Mount): boolean =>
    old.some((other) => getPath(other) === getPath(item) && getSubpath(other) !== getSubpath(item));
  const moved = samePath.find(hasOtherSubpath);
  if (moved)
    return {
      cause: `${getPath(moved)} gets the subpath ${getSubpath(moved)} of the ${name}, which is another folder than before`,
      step: nextStep('Keep the subpath, or copy the data into the new folder first'),
    };
  const hidesData = (item: Mount): boolean =>
    !getMounts(before).some((other) => getPath(other) === getPath(item)) &&
    samePath.some((outer) => getPath(item).startsWith(`${getPath(outer)}/`)) &&
    !item.ReadOnly &&
    classifyMounts([item], getDataLabels(before, after), getImage(after)).some(({ holdsData }) => holdsData);
  const inner = getMounts(after).find(hidesData);
  return inner
    ? {
        cause: `a new mount hides what the ${name} has at ${getPath(inner)}`,
        step: nextStep(`Copy what is at ${getPath(inner)} into the new mount first, or leave that mount out`),
      }
    : null;
};

/** Returns the places with data of these mounts. A global service keeps data on the nodes that it has left too. */
const listData = async (
  { dataTracker, workload }: Deps,
  cluster: Cluster,
  read: ServiceRead,
  sources: readonly string[],
): Promise<DataPlace[]> => {
  const isOfSources = (place: DataPlace): boolean =>
    sources.includes(place.mount) && (isHome(place) || place.use === 'SCALED_AWAY');
  const places = locateServiceData(dataTracker, cluster, read).filter(isOfSources);
  // The inventory has no record of a task that has just started, or of the folders of a global service.
  const unknown = places
    .filter(({ record }) => !record)
    .flatMap(({ nodeId }) => cluster.nodes.get(nodeId) ?? []);
  const service = { ...toImpactService(read.service.id, read.stored.spec), image: null };
  const resources = await workload.readResources(
    { nodes: [...new Set(unknown)], tasks: toImpactTasks(read.tasks) },
    [service],
  );
  return locateServiceData(dataTracker, cluster, read, resources).filter(
    (place) => isOfSources(place) && place.content === 'DATA',
  );
};

const warnAboutRemovedMounts = ({ id, name }: Service, data: readonly DataPlace[]): Warning[] => {
  if (data.length === 0) return [];
  const detail = `starts without its data, because it no longer mounts the ${formatNames([...new Set(data.map(formatLocalData))], 3)}`;
  const nextSteps = [
    nextStep('Keep the mount, or copy the data first'),
    suggestLabelInSpec(disposableLabel, [...new Set(data.map(({ mount }) => mount))].join()),
  ];
  return [
    {
      code: 'LOCAL_DATA',
      dataRisk: 'STARTS_WITHOUT_DATA',
      message: [`${name} ${detail}`, ...nextSteps.map(({ text }) => text)].join('. '),
      target: id,
      title: `${name} would start without its data`,
      subjects: [serviceSubject({ serviceId: id, name }, detail)],
      nextSteps,
    },
  ];
};

const warnAboutChangedPath = ({ id, name }: Service, { cause, step }: PathChange): Warning => {
  const detail = `may not find its data, because ${cause}`;
  return withMessage(
    {
      code: 'LOCAL_DATA',
      dataRisk: 'STARTS_WITHOUT_DATA',
      target: id,
      title: `${name} may start without its data`,
      subjects: [serviceSubject({ serviceId: id, name }, detail)],
      nextSteps: [step],
    },
    `${name} ${detail}`,
  );
};

export const warnAboutMountChanges = async (
  deps: Deps,
  cluster: Cluster,
  { read, spec }: ServiceChange,
): Promise<Warning[]> => {
  if (!read || !spec || read.service.mode.endsWith('_JOB')) return [];
  const before: ServiceSpec = read.stored.spec;
  const mounts = classifyMounts(getMounts(before), getDataLabels(before, spec), getImage(before)).filter(
    ({ holdsData }) => holdsData,
  );
  const removed = mounts
    .map(({ source }) => source)
    .filter((source) => !getMounts(spec).some(({ Source }) => Source === source));
  const changes = new Map(
    mounts.flatMap((mount) => {
      const change = findPathChange(mount, before, spec);
      return change ? [[mount.source, change] as const] : [];
    }),
  );
  if (removed.length + changes.size === 0) return [];
  const data = await listData(deps, cluster, read, [...removed, ...changes.keys()]);
  return [
    ...warnAboutRemovedMounts(
      read.service,
      data.filter(({ mount }) => removed.includes(mount)),
    ),
    ...[...changes]
      .filter(([source]) => data.some(({ mount }) => mount === source))
      .map(([, change]) => warnAboutChangedPath(read.service, change)),
  ];
};
