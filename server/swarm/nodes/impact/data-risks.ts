// Finds what replacing tasks does to data even on the same node: anonymous volumes are dropped, and start-first lets
// two tasks write. All functions are pure.
import { sh } from '../../../../shared/shell-quote.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { AnonymousData, ServiceImpact } from '../../../operations/service-impact.ts';
import { getNames, maxDetailed, warnIfAny } from '../../../operations/task-effect.ts';
import { formatNames } from '../../../platform/format-names.ts';
import type { ClusterModel } from './cluster-model.ts';
import type { Displacement } from './displace.ts';
import {
  concurrentWritersLabel,
  disposableLabel,
  expandSource,
  formatAnonymousData,
  formatMount,
  isSelectedByLabel,
  isSharedOn,
} from './local-data.ts';
import type { ImpactService, ImpactState } from './state.ts';

type DataRisks = Pick<ServiceImpact, 'droppedData' | 'exclusiveMounts' | 'hasTwoWriters'>;

/** Leaves out the volumes that the service declares as disposable. */
export const selectAnonymousData = (
  anonymousData: ImpactState['anonymousData'],
  { id, disposable }: ImpactService,
): AnonymousData[] =>
  (anonymousData?.get(id) ?? [])
    .filter(({ path }) => !isSelectedByLabel(disposable, { Target: path }))
    .map(({ kind, source, nodeId, hostname, path }) => ({ kind, source, nodeId, hostname, path }));

const assessWriters = (model: ClusterModel, displacement: Displacement): DataRisks => {
  const {
    service,
    stopping: [task],
    candidates,
    isRolling,
  } = displacement;
  const { spec } = service;
  if (!task || spec.mode !== 'REPLICATED') return {};
  const node = model.getNode(task.position);
  const resources = model.state.resources.get(node.id);
  // The old task does not have a mount that an update adds.
  const current = model.services.get(spec.id)?.spec.mounts ?? [];
  const mounts = spec.mounts
    .filter(({ isExclusive, source }) => isExclusive && current.some((mount) => mount.source === source))
    .map((mount) => ({
      ...mount,
      source: expandSource(mount.source, { service: spec, node, slot: task.slot }),
    }))
    .filter(({ source }) => resources?.paths.get(source) !== 'SPECIAL');
  // Replicas that already share a volume are made for that.
  const hasOwnVolume =
    service.tasks.length === 1 ||
    spec.mounts.some(({ isExclusive, source }) => isExclusive && source.includes('.Slot'));
  const overlaps = isRolling && spec.isStartFirst && task.isRunning && hasOwnVolume && candidates.length > 0;
  return {
    exclusiveMounts: [
      ...mounts.map(formatMount),
      ...spec.clusterVolumes.map((name) => `cluster volume ${name}`),
    ],
    hasTwoWriters:
      overlaps &&
      mounts.some(
        (mount) => candidates.includes(task.position) || isSharedOn(mount, mount.source, resources),
      ),
  };
};

export const assessDataRisks = (model: ClusterModel, displacement: Displacement): DataRisks => {
  const { spec } = displacement.service;
  const risks = spec.mounts.length + spec.clusterVolumes.length > 0 ? assessWriters(model, displacement) : {};
  if (!model.state.anonymousData?.has(spec.id)) return risks;
  const nodeIds = new Set(displacement.stopping.map(({ position }) => model.getNode(position).id));
  const data = selectAnonymousData(model.state.anonymousData, spec);
  return { ...risks, droppedData: data.filter(({ nodeId }) => nodeIds.has(nodeId)) };
};

const formatDroppedData = (data: readonly AnonymousData[]): string =>
  `the data in its ${formatNames([...new Set(data.map(formatAnonymousData))], 3)}`;

/** Returns the text to append to the summary of a fate. */
export const summarizeDataRisks = ({ droppedData, exclusiveMounts, hasTwoWriters }: DataRisks): string =>
  (droppedData?.length ? `; loses ${formatDroppedData(droppedData)}` : '') +
  (hasTwoWriters ? `; two tasks may write to the ${formatNames(exclusiveMounts ?? [], 3)}` : '');

/** @param isCertain false if Docker chooses which tasks stop. */
export const warnAboutDroppedData = (
  { serviceId, name, droppedData = [] }: Pick<ServiceImpact, 'serviceId' | 'name' | 'droppedData'>,
  isCertain = true,
): Warning => ({
  code: 'ANONYMOUS_DATA',
  message: `${name} ${isCertain ? 'loses' : 'may lose'} ${formatDroppedData(droppedData)}, because every task gets a new one. Copy the data to a named volume, and mount that at the same path. If the data is disposable, add the service label ${disposableLabel}=${[...new Set(droppedData.map(({ path }) => path))].filter(Boolean).join() || 'true'}`,
  target: serviceId,
});

const warnAboutTwoWriters = ({ serviceId, name, exclusiveMounts = [] }: ServiceImpact): Warning => ({
  code: 'TWO_WRITERS',
  message: `with start-first, two tasks of ${name} may write to the ${formatNames(exclusiveMounts, 3)} at once, which can corrupt a database. If that is safe, add the service label ${concurrentWritersLabel}=true. Otherwise, use the order stop-first in its stack file, or run: ${sh`skep service update --update-order stop-first --rollback-order stop-first ${name}`}`,
  target: serviceId,
});

export const warnAboutDataRisks = (services: readonly ServiceImpact[]): Warning[] => {
  const dropping = services.filter(({ droppedData }) => droppedData?.length);
  const overlapping = services.filter(({ hasTwoWriters }) => hasTwoWriters);
  const warnAboutRest = (code: string, all: readonly ServiceImpact[], text: string): Warning[] =>
    warnIfAny(code, all.slice(maxDetailed), `${formatNames(getNames(all.slice(maxDetailed)))} ${text}`);
  return [
    ...dropping.slice(0, maxDetailed).map((service) => warnAboutDroppedData(service)),
    ...warnAboutRest('ANONYMOUS_DATA', dropping, 'also lose data in anonymous volumes'),
    ...overlapping.slice(0, maxDetailed).map(warnAboutTwoWriters),
    ...warnAboutRest('TWO_WRITERS', overlapping, 'may also have two tasks that write to one volume'),
  ];
};
