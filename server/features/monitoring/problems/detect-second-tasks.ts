// Detects services that ask for a second task on data that allows one writer: by their replicas, or by start-first.

import { followsPin, hasMultiHostPin, hasOneReplicaPin } from '../../../../shared/service-pins.ts';
import { completeMutation, mutationStep, type NextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type Cluster, protectsData } from '../../../swarm/clusters/cluster.ts';
import { suggestConcurrentWriters, suggestStopFirst } from '../../../swarm/nodes/impact/remedies.ts';
import { isHome, isLocal } from '../../../swarm/services/data/locate-data.ts';
import {
  hasBlockedUpdate,
  suggestEndingBlockedUpdate,
} from '../../../swarm/services/data/pins/blocked-update.ts';
import { toPinSpec } from '../../../swarm/services/data/pins/keep-pin.ts';
import { locateCachedData } from '../../../swarm/services/data/service-data.ts';
import { formatStartFirstRisk } from '../../../swarm/services/data/warnings/start-first-warning.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { listMountsWithTwoWriters, usesStartFirst } from '../../storage/automatic-pins/pin-risks.ts';
import { findUnprotectedService, type PinPlanDeps } from '../../storage/automatic-pins/plan.ts';
import type { DetectedProblem } from './problem.ts';

type Diagnosis = Pick<DetectedProblem, 'kind' | 'summary' | 'cause' | 'next' | 'alternative'>;

/** The limit may also be the user's own, as from the lines that Skep suggests for a stack file. */
const allowsOneTask = ({ pins }: PinPlanDeps, service: CachedService): boolean =>
  service.maxReplicasPerNode === 1 &&
  followsPin(service) &&
  pins.find(service.clusterId, service.name)?.hostIds.length === 1 &&
  !hasMultiHostPin(toPinSpec(service));

const diagnoseBlockedTask = (deps: PinPlanDeps, service: CachedService): Diagnosis | null => {
  if (!allowsOneTask(deps, service)) return null;
  const { id, name, clusterId, replicas } = service;
  const tasks = deps.state.tasks(clusterId, id);
  const isScaled = (replicas ?? 0) > 1;
  if (!isScaled && !hasBlockedUpdate({ service, tasks })) return null;
  const isLimitOfPin = hasOneReplicaPin(toPinSpec(service));
  const limit = isLimitOfPin
    ? 'its pin allows one task on its node'
    : 'it is pinned to one node, and allows one replica on each node';
  return {
    kind: 'PIN_BLOCKS_TASK',
    summary: isScaled ? 'cannot start its further replicas' : 'cannot start the new task of its update',
    cause: `it ${isScaled ? `has ${replicas} replicas` : 'updates with the order start-first'}, but ${limit}. That keeps a second writer off its data${isScaled ? '' : '. Do not only change the order now: Swarm would start the new task while the old one still writes'}`,
    next: isScaled
      ? mutationStep('Run one replica, also in its stack file', skep.scaleService(name, 1, id))
      : suggestEndingBlockedUpdate(name),
    alternative: isLimitOfPin
      ? suggestConcurrentWriters(service)
      : mutationStep(
          `If tasks of ${name} can share the data safely, remove the limit`,
          skep.updateService(name, { 'replicas-max-per-node': 0 }, { maxReplicasPerNode: 0 }),
        ),
  };
};

const diagnoseStartFirst = (
  deps: PinPlanDeps,
  cluster: Cluster,
  service: CachedService,
): Diagnosis | null => {
  if (!usesStartFirst(service) || !(protectsData(cluster) || followsPin(service))) return null;
  const homes = locateCachedData(deps, cluster, service).filter(isHome).filter(isLocal);
  const mounts = listMountsWithTwoWriters(deps, service).filter(({ source }) =>
    homes.some(({ mount }) => mount === source),
  );
  if (mounts.length === 0) return null;
  // The problem about the missing pin names the order, and has the same step.
  if (
    cluster.protection === 'FULL' &&
    findUnprotectedService(deps, cluster, service)?.pinRisk === 'START_FIRST'
  )
    return null;
  const change = service.updateConfig?.order === 'start-first' ? 'update' : 'rollback';
  const outcome = allowsOneTask(deps, service)
    ? 'the new task stays pending, because its pin allows one task on its node'
    : formatStartFirstRisk(mounts);
  return {
    kind: 'START_FIRST_ON_DATA',
    summary: 'starts a new task before the old one stops',
    cause: `it has the ${change} order start-first, so at its next ${change}, ${outcome}`,
    next: suggestStopFirst(service.name),
    alternative: suggestConcurrentWriters(service),
  };
};

export const detectSecondTasks = (deps: PinPlanDeps, cluster: Cluster): DetectedProblem[] =>
  deps.state.services(cluster.id).flatMap((service): DetectedProblem[] => {
    const diagnosis = diagnoseBlockedTask(deps, service) ?? diagnoseStartFirst(deps, cluster, service);
    if (!diagnosis) return [];
    const { id, name } = service;
    const complete = (step: NextStep): NextStep => ({
      ...step,
      mutation: completeMutation(step.mutation, cluster.id),
    });
    return [
      {
        ...diagnosis,
        next: complete(diagnosis.next),
        ...(diagnosis.alternative && { alternative: complete(diagnosis.alternative) }),
        topic: 'second-task',
        severity: 'WARNING',
        clusterId: cluster.id,
        subject: { kind: 'SERVICE', id, name },
        what: `${name} ${diagnosis.summary}`,
        since: null,
        graceMs: 0,
      },
    ];
  });
