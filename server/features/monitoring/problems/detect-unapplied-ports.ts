// Detects a change of ports that docker has reported as a success, and that Swarm has ignored (services/moved-tasks.ts).
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { listTasksWithOldPorts } from '../../../swarm/services/moved-tasks.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { DetectedProblem } from './problem.ts';

/** Swarm starts an update a moment after the write. */
const graceMs = 10_000;

export const detectUnappliedPorts = (cluster: Cluster, state: SwarmState): DetectedProblem[] =>
  state.services(cluster.id).flatMap((service): DetectedProblem[] => {
    const { id, name } = service;
    if (listTasksWithOldPorts({ service, tasks: state.tasks(cluster.id, id) }).length === 0) return [];
    return [
      {
        kind: 'PORTS_NOT_APPLIED',
        severity: 'WARNING',
        clusterId: cluster.id,
        subject: { kind: 'SERVICE', id, name },
        what: `${name} still has its old ports`,
        summary: 'has its old ports',
        since: null,
        graceMs,
        cause:
          'its ports were changed outside Skep, and Docker does not apply that to a task that started with other constraints, as before a pin',
        next: mutationStep('Restart it to apply the ports', skep.forceUpdate(name), cluster.id),
      },
    ];
  });
