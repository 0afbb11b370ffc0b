// Announces with a deployment what a protected cluster will refuse in the next release of the stack.

import { namesDatabase } from '../../../../../shared/database-names.ts';
import { formatNames } from '../../../../../shared/format-names.ts';
import { maxSubjects } from '../../../../../shared/max-subjects.ts';
import { followsPin } from '../../../../../shared/service-pins.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { getNames } from '../../../../operations/task-effect.ts';
import type { Subject } from '../../../../platform/finding.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster, ObservedNode } from '../../../clusters/cluster.ts';
import { createEligibilityTest, isSchedulable } from '../../../nodes/impact/cluster-model.ts';
import { selectAnonymousData } from '../../../nodes/impact/data-risks.ts';
import type { StorageMount } from '../../../nodes/impact/local-data.ts';
import { disposableLabel, formatMount, hasPerTaskVolume } from '../../../nodes/impact/local-data.ts';
import { stopFirstInFile, suggestMarking, suggestPinning } from '../../../nodes/impact/remedies.ts';
import type { ImpactService } from '../../../nodes/impact/state.ts';
import { isGlobal } from '../../../nodes/impact/state.ts';
import type { Task } from '../../../tasks/tasks.ts';
import { toImpactTasks } from '../../impact-state.ts';
import { getServiceKind } from '../../kinds/service-kind.ts';
import type { SettableFields } from '../../swarm-service.ts';
import { canHoldPins } from '../pins/hold-support.ts';
import { findPinObstacle } from '../pins/rules.ts';
import type { PinStore } from '../pins/store.ts';
import type { LocalDataDeps } from './local-data-warnings.ts';
import type { ReleaseFacts, ReleaseRisks } from './release-risks.ts';
import { predictMountRisks } from './release-risks.ts';

type Deps = LocalDataDeps & { hosts: Hosts; pins: Pick<PinStore, 'hasOptOut'> };

/** A service as it is after the deployment. A new one has no tasks, and its name as its id. */
export type DeployedData = { service: ImpactService; fields: SettableFields; tasks: readonly Task[] };

type Assessed = DeployedData & Omit<ReleaseFacts, 'nodes'> & { nodes: readonly ObservedNode[] };

/** Follows `planPinChange`, which needs a running task. In doubt, it expects no pin. */
const expectsAutomaticPin = (
  { hosts, pins }: Deps,
  cluster: Cluster,
  { service, fields, tasks, replicas, nodes, resources }: Assessed,
  others: readonly ImpactService[],
): boolean => {
  const mounts = service.mounts.filter(({ holdsData }) => holdsData);
  const isConfirmed = ({ id }: ObservedNode): boolean =>
    !hosts.findByMember(id)?.isEphemeral &&
    mounts.some(({ kind, source }) =>
      kind === 'VOLUME' ? resources.has(id) : resources.get(id)?.paths.get(source) === 'LOCAL',
    );
  const sharesVolume = ({ kind, source }: StorageMount): boolean =>
    kind === 'VOLUME' &&
    others.some(
      (other) =>
        other !== service && !isGlobal(other) && other.mounts.some((mount) => mount.source === source),
    );
  return (
    cluster.protection === 'FULL' &&
    replicas === 1 &&
    getServiceKind({ service: fields, tasks }).kind === 'server' &&
    ![fields.updateConfig, fields.rollbackConfig].some((policy) => policy?.order === 'start-first') &&
    !pins.hasOptOut(cluster.id, service.name) &&
    canHoldPins(hosts, cluster) &&
    nodes.every(isConfirmed) &&
    !mounts.some(sharesVolume)
  );
};

const canPin = ({ service, fields, tasks, replicas, nodes }: Assessed): boolean =>
  !followsPin(fields) &&
  !service.isStartFirst &&
  findPinObstacle({ service: fields, tasks }, nodes.slice(0, replicas)) === null &&
  replicas <= nodes.length;

const describeRisks = (
  { service, fields }: Assessed,
  { missed, contested, dropped }: ReleaseRisks,
): Subject[] => {
  const list = (mounts: readonly StorageMount[]): string => formatNames(mounts.map(formatMount), 3);
  const missedPaths = fields.mounts.flatMap(({ source, target }) =>
    missed.some((mount) => mount.source === source) ? target : [],
  );
  const droppedPaths = [...new Set(dropped.flatMap(({ path }) => path ?? []))];
  const label = `${disposableLabel}=${[service.disposable ?? [], missedPaths, droppedPaths].flat().join() || 'true'}`;
  const labelStep = namesDatabase(fields.image, ...missedPaths, ...droppedPaths)
    ? undefined
    : nextStep(`If disposable, add to deploy.labels: ${label}`);
  const subject = { serviceId: service.id, name: service.name };
  return [
    contested.length > 0 &&
      serviceSubject(subject, `may run two tasks on its ${list(contested)}`, stopFirstInFile),
    missed.length > 0 && serviceSubject(subject, `may start without its ${list(missed)}`, labelStep),
    dropped.length > 0 &&
      serviceSubject(
        subject,
        `loses its anonymous volume${droppedPaths.length > 0 ? ` at ${formatNames(droppedPaths, 3)}` : ''}`,
        labelStep,
      ),
  ].filter((item) => item !== false);
};

/** The inventory knows only the anonymous volumes of running tasks, which include those that an image declares. */
const listAnonymousMounts = ({ fields, tasks, service }: DeployedData): ReleaseRisks['dropped'] =>
  (tasks.length > 0 ? [] : fields.mounts)
    .filter(({ type, source, target }) =>
      hasPerTaskVolume(
        [{ Type: type, Source: source ?? '', Target: target }],
        service.disposable === undefined ? {} : { [disposableLabel]: service.disposable },
      ),
    )
    .map(({ target }) => ({ path: target }));

/** @param isPlan whether the automatic pins of the deployment are still to come. */
export const warnAboutNextRelease = async (
  deps: Deps,
  cluster: Cluster,
  { stack, services, isPlan }: { stack: string; services: readonly DeployedData[]; isPlan: boolean },
): Promise<Warning[]> => {
  const active = [...cluster.nodes.values()].filter(isSchedulable);
  const withData = services
    .map(({ service }) => service)
    .filter(({ mounts }) => mounts.some(({ holdsData }) => holdsData));
  const tests = withData.map(createEligibilityTest);
  const resources = await deps.workload.readResources(
    { nodes: active.filter((node) => tests.some((isEligible) => isEligible(node))), tasks: [] },
    withData.map((service) => ({ ...service, image: null })),
  );
  const anonymousData = deps.dataTracker.listAnonymousData(cluster.id);
  const assessed = await mapInSlices(services, (deployed) => {
    const { service, fields, tasks } = deployed;
    const item: Assessed = {
      ...deployed,
      replicas: service.mode === 'REPLICATED' ? (fields.replicas ?? 1) : 1,
      nodes: service.mounts.length === 0 ? [] : active.filter(createEligibilityTest(service)),
      taskNodeIds: toImpactTasks(tasks).flatMap(({ nodeId, isEnding }) => (!isEnding && nodeId) || []),
      resources,
    };
    const { missed, contested } = predictMountRisks(item);
    const getsPin = isPlan && missed.length > 0 && expectsAutomaticPin(deps, cluster, item, withData);
    const dropped =
      item.replicas === 0
        ? []
        : [...selectAnonymousData(anonymousData, service), ...listAnonymousMounts(item)];
    // With stop-first, the service gets its pin, or the deployment of that order announces the rest.
    const risks = { missed: getsPin || contested.length > 0 ? [] : missed, contested, dropped };
    return { item, name: service.name, ...risks, subjects: describeRisks(item, risks) };
  });
  const atRisk = assessed
    .filter(({ subjects }) => subjects.length > 0)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  if (atRisk.length === 0) return [];

  const subjects = atRisk.flatMap((entry) => entry.subjects).slice(0, maxSubjects);
  const missed = atRisk.flatMap((entry) => entry.missed);
  const pinnable = atRisk.filter((entry) => entry.missed.length > 0 && canPin(entry.item));
  const title = `protection may refuse the next release of ${stack}, which puts data at risk`;
  const nextSteps = [
    pinnable.length > 0 && suggestPinning(getNames(pinnable)),
    atRisk.some((entry) => entry.missed.length > 0 && !pinnable.includes(entry)) &&
      nextStep('Where a pin is not possible, use network storage or a constraint that names one node'),
    atRisk.some(({ dropped }) => dropped.length > 0) &&
      nextStep('To keep the data of an anonymous volume, use a named volume at that path'),
    missed.some(({ kind }) => kind === 'BIND') &&
      nextStep('If a service only reads a bind mount, add :ro to it'),
    missed.length > 0 && suggestMarking(stack),
  ].filter((step) => step !== false);
  return [
    withMessage(
      { code: 'NEXT_RELEASE_AT_RISK', target: null, title, subjects, nextSteps },
      `${title}: ${subjects.map(formatSubject).join('; ')}`,
    ),
  ];
};
