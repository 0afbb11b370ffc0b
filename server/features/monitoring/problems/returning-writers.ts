// Warns of the pinned tasks on a node that is down. If that node returns without a restart of its engine, Docker starts
// each replacement there while the old container is still shutting down. A paused node gets no replacement, and
// neither does a held pin, which therefore needs no advice.

import { formatNames } from '../../../../shared/format-names.ts';
import { followsPin, isPinHeld } from '../../../../shared/service-pins.ts';
import { formatNextStep, mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { CauseAndSteps } from './detect-nodes.ts';

/** @param isCutOff the engine is known to run, so the pause is the first step. Otherwise the machine may just be off. */
export const addPauseForPinnedTasks = (
  state: SwarmState,
  { id: clusterId, nodes }: Cluster,
  { id, hostname, availability, labels }: NodeObservation,
  explanation: CauseAndSteps,
  isCutOff: boolean,
): CauseAndSteps => {
  // The managers keep the last state that the node has reported.
  const pinned = (availability === 'ACTIVE' ? state.services(clusterId) : []).filter(
    (service) =>
      followsPin(service) &&
      !isPinHeld(labels, service.name) &&
      state.tasks(clusterId, service.id).some((task) => task.nodeId === id && task.state === 'RUNNING'),
  );
  if (pinned.length === 0) return explanation;
  const risk = `Docker may run two tasks of ${formatNames(
    pinned.map(({ name }) => name),
    3,
  )} on the same data`;
  if (!isCutOff) {
    const precaution = mutationStep(
      `If only its network has failed, ${risk} when it reconnects. To prevent that, pause ${hostname} until it is back and its old tasks have stopped`,
      skep.setAvailability('PAUSE', [toNodeReference({ id, hostname }, nodes)], [id]),
      clusterId,
    );
    return {
      ...explanation,
      cause: `${explanation.cause}. ${formatNextStep(precaution)}`,
      briefCause: `${explanation.cause}. ${precaution.text}`,
      precaution,
    };
  }
  const pause = mutationStep(
    `First pause ${hostname}, or ${risk} when it reconnects. Activate it once its old tasks have stopped`,
    skep.setAvailability('PAUSE', [id]),
    clusterId,
  );
  return { cause: explanation.cause, next: pause, alternative: explanation.next };
};
