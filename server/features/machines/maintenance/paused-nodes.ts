// Finds the services that a maintenance would leave down. A paused node is paused again afterwards, so a task that waits
// for it does not start.

import { formatNames } from '../../../../shared/format-names.ts';
import type { ValidationResult } from '../../../operations/action.ts';
import { listSubjects } from '../../../operations/task-effect.ts';
import { serviceSubject, withMessage } from '../../../platform/finding.ts';
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { MovesRequest } from '../../../swarm/drain/plan-moves.ts';
import { validateDrain } from '../../../swarm/drain/validate-drain.ts';
import { toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import type { MaintenanceDeps } from './deps.ts';

const maxSteps = 3;

export const checkPausedNodes = async (
  deps: MaintenanceDeps,
  request: MovesRequest,
  graceful: boolean,
): Promise<Required<Pick<ValidationResult, 'guards' | 'warnings'>>> => {
  const paused = request.batches.flat().filter(({ availability }) => availability === 'PAUSE');
  if (paused.length === 0) return { guards: [], warnings: [] };
  const batches = paused.map((node) => [node]);
  const { effect, moves } = await validateDrain(deps, { ...request, batches }, graceful);
  const heldIds = [
    ...(moves?.withAffinity ?? []),
    ...(moves?.confined ?? []).map(({ serviceId }) => serviceId),
  ];
  const waiting = (effect.analysis?.services ?? []).filter(
    ({ serviceId, mode, isTied, tasksUnplaced }) =>
      mode === 'REPLICATED' && (isTied || tasksUnplaced > 0 || heldIds.includes(serviceId)),
  );
  if (waiting.length === 0) return { guards: [], warnings: [] };
  const [services, nodes] = [waiting.map(({ name }) => name), paused.map(({ hostname }) => hostname)];
  const finding = withMessage({
    title: `tasks of ${formatNames(services, 3)} would stay down, because the maintenance leaves ${formatNames(nodes, 3)} paused`,
    subjects: listSubjects(waiting, (service) =>
      serviceSubject(service, 'cannot start again on a paused node'),
    ),
    nextSteps: paused
      .slice(0, maxSteps)
      .map((node) =>
        mutationStep(
          `Activate ${node.hostname} first`,
          skep.activateNode(toNodeReference(node, request.nodes), node.id),
        ),
      ),
  });
  const isProtected = deps.clusters.find(request.clusterId)?.protection === 'FULL';
  return {
    guards: isProtected ? [{ guard: 'PROTECTED_SERVICE', ...finding }] : [],
    warnings: [{ code: 'SERVICE_STOPS', target: null, ...finding }],
  };
};
