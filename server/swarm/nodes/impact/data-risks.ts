// Finds what replacing tasks does to data besides leaving it: anonymous volumes are dropped, and two tasks may write
// to one volume. All functions are pure.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { AnonymousData, LocalData, ServiceImpact } from '../../../operations/service-impact.ts';
import { warnAboutEach } from '../../../operations/task-effect.ts';
import { serviceSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ClusterModel } from './cluster-model.ts';
import type { Displacement } from './displace.ts';
import {
  concurrentWritersLabel,
  disposableLabel,
  expandSource,
  findLocalData,
  formatAnonymousData,
  formatLocalData,
  formatMount,
  isSelectedByLabel,
  isSharedOn,
} from './local-data.ts';
import {
  suggestConcurrentWriters,
  suggestDisposable,
  suggestLabelInSpec,
  suggestStopFirst,
} from './remedies.ts';
import type { ImpactService, ImpactState } from './state.ts';

type DataRisks = Pick<ServiceImpact, 'droppedData' | 'exclusiveMounts' | 'hasTwoWriters' | 'jointVolumes'>;

/** Leaves out the volumes that the service declares as disposable. */
export const selectAnonymousData = (
  anonymousData: ImpactState['anonymousData'],
  { id, disposable }: ImpactService,
): AnonymousData[] =>
  (anonymousData?.get(id) ?? [])
    .filter(({ path }) => !isSelectedByLabel(disposable, { Target: path }))
    .map(({ kind, source, nodeId, hostname, path, isEmpty }) => ({
      kind,
      source,
      nodeId,
      hostname,
      path,
      ...(isEmpty === null && { isEmpty }),
    }));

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

/** Replicas that already share a node are made for that. */
const listJointVolumes = (
  model: ClusterModel,
  { service: { spec, tasks }, stopping }: Displacement,
  possible: ReadonlySet<number>,
): LocalData[] => {
  const mounts = spec.mounts.filter(
    ({ kind, isExclusive, source }) => kind === 'VOLUME' && isExclusive && !source.includes('.Slot'),
  );
  if (mounts.length === 0 || spec.mode !== 'REPLICATED') return [];
  if (new Set(tasks.map(({ position }) => position)).size < tasks.length) return [];
  const vacated = new Set(stopping.map(({ position }) => position));
  return tasks
    .filter(({ position }) => possible.has(position) && !vacated.has(position))
    .flatMap(({ position, slot }) => {
      const node = model.getNode(position);
      return findLocalData({ service: { ...spec, mounts }, node, slot }, model.state.resources.get(node.id));
    });
};

/** @param possible the nodes on which the replaced tasks may start. */
export const assessDataRisks = (
  model: ClusterModel,
  displacement: Displacement,
  possible: ReadonlySet<number>,
): DataRisks => {
  const { spec } = displacement.service;
  const jointVolumes = listJointVolumes(model, displacement, possible);
  const risks = {
    ...(spec.mounts.length + spec.clusterVolumes.length > 0 && assessWriters(model, displacement)),
    ...(jointVolumes.length > 0 && { jointVolumes }),
  };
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
  service: Pick<ServiceImpact, 'serviceId' | 'name' | 'droppedData'>,
  isCertain = true,
): Warning => {
  const { serviceId, name, droppedData = [] } = service;
  const warning = {
    code: 'ANONYMOUS_DATA',
    dataRisk: 'DROPS_DATA',
    target: serviceId,
    title: `${name} ${isCertain ? 'would' : 'may'} lose the data in an anonymous volume`,
  } as const;
  const paths = [...new Set(droppedData.map(({ path }) => path))].filter(Boolean).join() || 'true';
  const successors = [...new Set(droppedData.flatMap(({ replacedBy }) => replacedBy ?? []))];
  // A copy could overwrite the right data, and a label for the path would apply to the new mount.
  if (successors.length > 0 && droppedData.every(({ replacedBy }) => replacedBy)) {
    const names = formatNames(successors, 3);
    const detail = `loses ${formatDroppedData(droppedData)}, and uses ${names} instead`;
    const nextSteps = [nextStep(`Continue only if the data that ${name} needs is in ${names}`)];
    return withMessage(
      { ...warning, subjects: [serviceSubject(service, detail)], nextSteps },
      `${name} ${detail}`,
    );
  }
  const copyStep = nextStep('Copy the data to a named volume, and mount that at the same path');
  const isUnmeasured = droppedData.every(({ isEmpty }) => isEmpty === null);
  const doubt = isUnmeasured ? ' (it may be empty, but Skep could not measure it in time)' : '';
  const detail = `${isCertain ? 'loses' : 'may lose'} ${formatDroppedData(droppedData)}, because every task gets a new one${doubt}`;
  return {
    ...warning,
    message: `${name} ${detail}. ${copyStep.text}. ${suggestLabelInSpec(disposableLabel, paths).text}`,
    subjects: [serviceSubject(service, detail, copyStep)],
    nextSteps: [copyStep, suggestDisposable(service, paths)],
  };
};

const warnAboutTwoWriters = (service: ServiceImpact): Warning => {
  const { serviceId, name, exclusiveMounts = [] } = service;
  const risk = `write to the ${formatNames(exclusiveMounts, 3)} at once, which can corrupt a database`;
  const stopFirstStep = suggestStopFirst(name);
  return {
    code: 'TWO_WRITERS',
    dataRisk: 'TWO_WRITERS',
    message: `with start-first, two tasks of ${name} may ${risk}. ${suggestLabelInSpec(concurrentWritersLabel).text}. Otherwise, use the order stop-first in its stack file, or run: ${stopFirstStep.command}`,
    target: serviceId,
    title: `two tasks of ${name} may write to the same data`,
    subjects: [serviceSubject(service, `uses start-first, so two tasks may ${risk}`, stopFirstStep)],
    nextSteps: [stopFirstStep, suggestConcurrentWriters(service)],
  };
};

const warnAboutJointVolumes = (service: ServiceImpact): Warning => {
  const { serviceId, name, jointVolumes = [] } = service;
  const step = nextStep(
    `Allow one replica of ${name} on each node, also in its stack file`,
    skep.updateService(name, { 'replicas-max-per-node': 1 }),
  );
  const volumes = formatNames(jointVolumes.map(formatLocalData), 3);
  const detail = `may start beside another replica, so that both write to the ${volumes}, which can corrupt a database`;
  return withMessage(
    {
      code: 'TWO_WRITERS',
      dataRisk: 'TWO_WRITERS',
      target: serviceId,
      title: `two tasks of ${name} may write to the same data`,
      subjects: [serviceSubject(service, detail, step)],
      nextSteps: [step, suggestConcurrentWriters(service)],
    },
    `${name} ${detail}`,
  );
};

export const warnAboutDataRisks = (services: readonly ServiceImpact[]): Warning[] => [
  ...warnAboutEach(
    services.filter(({ droppedData }) => droppedData?.length),
    (service) => warnAboutDroppedData(service),
    'also lose data in anonymous volumes',
  ),
  ...warnAboutEach(
    services.filter(({ hasTwoWriters, jointVolumes }) => hasTwoWriters || jointVolumes),
    (service) => (service.hasTwoWriters ? warnAboutTwoWriters(service) : warnAboutJointVolumes(service)),
    'may also have two tasks that write to one volume',
  ),
];
