// Detects the services of a protected cluster that Swarm can still start without their data.
import { completeMutation, mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { protectsData } from '../../../swarm/clusters/cluster.ts';
import { disposableLabel, sharedVolumesLabel } from '../../../swarm/nodes/impact/local-data.ts';
import { suggestKeepingWithData } from '../../../swarm/nodes/impact/remedies.ts';
import type { PinPlanDeps, UnprotectedService } from '../../storage/automatic-pins/plan.ts';
import { findUnprotectedService, hasFinished } from '../../storage/automatic-pins/plan.ts';
import { toPinKey } from '../../storage/automatic-pins/state.ts';
import type { DetectedProblem } from './problem.ts';

/** A new service gets its automatic pin within seconds. */
const graceMs = 30_000;

/** Unlike an open update or a volume that no agent has listed yet, these reasons do not end by themselves. */
const needsDecision = ({ skipReason, hostId, places, pinRisk }: UnprotectedService): boolean =>
  pinRisk === 'START_FIRST' ||
  skipReason === 'SEVERAL_REPLICAS' ||
  skipReason === 'PERIODIC' ||
  (skipReason === null && hostId === null && places.every(({ kind, record }) => kind === 'BIND' && record));

const explainMissingPin = (
  { automaticPins }: PinPlanDeps,
  cluster: Cluster,
  { service, message, hostId, skipReason }: UnprotectedService,
): string => {
  const facts = `it ${message.slice(service.name.length + 1)}`;
  const isFull = cluster.protection === 'FULL';
  if (skipReason !== null || hostId === null)
    return isFull ? `Skep does not pin it by itself, because ${facts}` : facts;
  if (!isFull) return `${facts}, and only full protection pins services by itself`;
  const delay = automaticPins.delays.get(toPinKey(cluster.id, service.name));
  return delay ? `${facts} yet: ${delay.reason}` : `${facts} yet`;
};

export const detectUnpinnedData = (deps: PinPlanDeps, cluster: Cluster): DetectedProblem[] =>
  (protectsData(cluster) ? deps.state.services(cluster.id) : []).flatMap((service): DetectedProblem[] => {
    const { id, name } = service;
    const unprotected = findUnprotectedService(deps, cluster, service);
    // A dropped pin and a move away from the data have problems of their own.
    if (!unprotected || deps.pins.find(cluster.id, name)) return [];
    const { places, hasOptOut, nextSteps } = unprotected;
    if (places.some(({ move, record }) => move && !record?.move?.isPast)) return [];
    const isChoice = cluster.protection !== 'FULL' || hasOptOut || hasFinished(deps, service);
    const [next = suggestKeepingWithData(name), pinAnyway] = nextSteps;
    const mounts = [...new Set(places.map(({ mount }) => mount))].join();
    const label = service.labels.find(({ key }) => key === disposableLabel)?.value;
    return [
      {
        kind: 'UNPINNED_DATA',
        severity: isChoice ? 'NOTE' : 'WARNING',
        clusterId: cluster.id,
        subject: { kind: 'SERVICE', id, name },
        what: `${name} can start without its data after a failure`,
        summary: 'data is not protected',
        since: null,
        graceMs: needsDecision(unprotected) ? 0 : graceMs,
        cause: explainMissingPin(deps, cluster, unprotected),
        next: { ...next, mutation: completeMutation(next.mutation, cluster.id) },
        alternative:
          unprotected.pinRisk && pinAnyway
            ? { ...pinAnyway, mutation: completeMutation(pinAnyway.mutation, cluster.id) }
            : mutationStep(
                `For shared storage, add ${sharedVolumesLabel}=true. If ${name} needs no old data, mark it as disposable`,
                skep.labelService(name, disposableLabel, label ? `${label},${mounts}` : 'true', id),
                cluster.id,
              ),
      },
    ];
  });
