// Predicts what a maintenance does to the services, also on nodes that it does not drain.

import type { Guard, Warning } from '../../../operations/operation.ts';
import type { TaskEffect } from '../../../operations/task-effect.ts';
import { nodeSubject } from '../../../platform/finding.ts';
import type { MovesRequest } from '../../../swarm/drain/plan-moves.ts';
import { validateDrain } from '../../../swarm/drain/validate-drain.ts';
import type { MaintenanceDeps } from './deps.ts';
import { skipsDrain } from './outage.ts';
import { previewOutageAffinities } from './outage-affinities.ts';
import { checkPausedNodes } from './paused-nodes.ts';
import { causesOutage } from './rules.ts';
import { validateRestartPolicies } from './stopped-services.ts';

export const previewMaintenance = async (
  deps: MaintenanceDeps,
  request: MovesRequest,
  graceful: boolean,
): Promise<{ effect: TaskEffect; guards: Guard[] }> => {
  const { clusterId, nodes, batches } = request;
  const isSingleNode = nodes.length === 1;
  const { effect, moves, ...drain } = await validateDrain(deps, request, graceful && !isSingleNode);
  const policies = await validateRestartPolicies(deps, request, moves);
  const paused = await checkPausedNodes(deps, request, graceful && !isSingleNode);
  const guards = [...paused.guards, ...drain.guards, ...policies.guards];
  if (isSingleNode) {
    // No task moves, but the restart replaces every container.
    const warnings = effect.warnings.filter(({ code }) =>
      ['ANONYMOUS_DATA', 'PREVIEW_INCOMPLETE'].includes(code),
    );
    return {
      effect: { analysis: null, warnings: [...paused.warnings, ...warnings, ...policies.warnings] },
      guards,
    };
  }
  const undrained = batches.flat().filter((node) => skipsDrain(deps, clusterId, nodes, node));
  const warnings = undrained.map(
    ({ id, hostname }): Warning => ({
      code: 'NOT_DRAINED',
      message: `${hostname} is not drained, because that would stop the Skep server; its tasks stop when it restarts`,
      target: id,
      title: `${hostname} is not drained, because that would stop the Skep server`,
      subjects: [nodeSubject({ id, hostname }, 'keeps its tasks, which stop when it restarts')],
    }),
  );
  const managerIds = batches.flat().flatMap((node) => (causesOutage(nodes, node) ? node.id : []));
  warnings.push(
    ...(await previewOutageAffinities(deps, { clusterId, actor: request.actor, graceful, managerIds })),
  );
  return {
    effect: {
      ...effect,
      warnings: [...paused.warnings, ...warnings, ...effect.warnings, ...policies.warnings],
    },
    guards,
  };
};
