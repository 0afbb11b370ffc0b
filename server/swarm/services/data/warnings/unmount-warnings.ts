// Warns before an update removes or renames a mount that holds a service's data, or changes its path.

import { posix } from 'node:path';
import type { Mount, ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { formatNames } from '../../../../platform/format-names.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import {
  classifyMounts,
  disposableLabel,
  formatLocalData,
  formatMount,
  sharedVolumesLabel,
} from '../../../nodes/impact/local-data.ts';
import { suggestLabelInSpec } from '../../../nodes/impact/remedies.ts';
import { type DataRecord, holdsLocalData } from '../inventory/record.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import type { ServiceChange } from './start-warnings.ts';

const getMounts = (spec: ServiceSpec) => spec.TaskTemplate?.ContainerSpec?.Mounts ?? [];

const getPath = ({ Target }: Mount): string => posix.resolve('/', String(Target));

/** Returns the volume or folder that the spec mounts at this path of the container. */
export const findSourceAt = (spec: ServiceSpec, path: string | null): string | undefined =>
  getMounts(spec).find((mount) => mount.Source && getPath(mount) === path)?.Source ?? undefined;

const listData = (dataTracker: DataTracker, clusterId: string, id: string, sources: string[]): DataRecord[] =>
  dataTracker
    .listOfService(clusterId, id)
    .filter((record) => record.role === 'HOME' && sources.includes(record.mount) && holdsLocalData(record));

/**
 * The new labels apply, so that one update can declare a mount as disposable and remove it. The label for shared
 * storage does not, because it describes the new mounts.
 */
const listRemovedSources = (before: ServiceSpec, after: ServiceSpec): string[] =>
  classifyMounts(getMounts(before), { ...after.Labels, [sharedVolumesLabel]: 'false' })
    .filter(({ holdsData, source }) => holdsData && !getMounts(after).some(({ Source }) => Source === source))
    .map(({ source }) => source);

export const warnAboutUnmounts = (
  dataTracker: DataTracker,
  clusterId: string,
  { read, spec }: ServiceChange,
): Warning[] => {
  if (!read || !spec) return [];
  const removed = listRemovedSources(read.stored.spec, spec);
  if (removed.length === 0) return [];
  const { id, name } = read.service;
  const data = listData(dataTracker, clusterId, id, removed);
  if (data.length === 0) return [];
  const detail = `starts without its data, because it no longer mounts the ${formatNames([...new Set(data.map(formatLocalData))], 3)}`;
  const nextSteps = [
    nextStep('Keep the mount, or copy the data first'),
    suggestLabelInSpec(disposableLabel, removed.join()),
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

/** Skep cannot know where a program looks for its data, and a database creates a new one if it finds none. */
export const warnAboutChangedPaths = (
  dataTracker: DataTracker,
  clusterId: string,
  { read, spec }: ServiceChange,
): Warning[] => {
  if (!read || !spec) return [];
  const { id, name } = read.service;
  const written = getMounts(read.stored.spec).filter(({ ReadOnly }) => !ReadOnly);
  const kept = classifyMounts(written, (spec as ServiceSpec).Labels).filter(({ holdsData }) => holdsData);
  return [...new Set(kept.map(({ source }) => source))].flatMap((source): Warning[] => {
    const listPaths = (mounts: readonly Mount[]): string[] =>
      mounts.filter(({ Source }) => Source === source).map(getPath);
    const [before, after] = [listPaths(written), listPaths(getMounts(spec))];
    if (after.length === 0 || before.some((path) => after.includes(path))) return [];
    const [data] = listData(dataTracker, clusterId, id, [source]);
    if (!data) return [];
    const detail = `may not find its data, because the ${formatMount(data)} moves from ${before[0]} to ${after[0]}`;
    return [
      withMessage(
        {
          code: 'LOCAL_DATA',
          dataRisk: 'STARTS_WITHOUT_DATA',
          target: id,
          title: `${name} may start without its data`,
          subjects: [serviceSubject({ serviceId: id, name }, detail)],
          nextSteps: [nextStep(`Keep the path, unless the program expects its data at ${after[0]}`)],
        },
        `${name} ${detail}`,
      ),
    ];
  });
};
