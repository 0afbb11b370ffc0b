// Waits for another boot id of a node's host. Unlike `RESTART`, neither an absence nor a restart of the engine counts.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Run } from '../../../operations/action.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { createNotBackFailure } from './await-recovery.ts';
import type { MaintenanceDeps } from './deps.ts';
import { hasRebooted } from './detect-restart.ts';
import type { MaintainedNode, MaintenancePlan } from './plan.ts';

/** A command that no reboot follows within this time has failed, as when ssh could not connect. */
const maxRebootDelaySeconds = 300;

/** @throws Failure HOST_OFFLINE if a reboot of one of the nodes could not be noticed. */
export const assertBootIdsKnown = ({ hosts }: MaintenanceDeps, nodes: readonly NodeObservation[]): void => {
  const unknown = nodes.filter(({ id }) => !hosts.findByMember(id)?.report?.bootId);
  if (unknown.length === 0) return;
  const names = formatNames(unknown.map(({ hostname }) => hostname).sort(), 3);
  throw new Failure(
    'HOST_OFFLINE',
    `no agent reports the boot id of ${names}, so Skep could not notice a reboot`,
    'install the agent there (skep host add), or leave these nodes out',
    { isRetryable: false },
  );
};

/**
 * @returns a function to poll, which returns the evidence of a reboot, or null. It throws NOT_BACK if the host stays away,
 * and marks a command as failed if the host stays up.
 */
export const createRebootDetector = (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
): (() => Promise<string | null>) => {
  const { nodeId, work } = node;
  const hasPassed = (from: Date, seconds: number): boolean =>
    run.clock.now() > computeDeadline(run.clock, from, seconds);
  let lastSeenAt: Date | null = null;
  return async () => {
    if (hasRebooted(deps, node)) return 'its machine restarted';
    const connection = deps.agentConnections.get(deps.hosts.findByMember(nodeId)?.id ?? '');
    if (connection || !lastSeenAt) lastSeenAt = run.clock.now();
    if (hasPassed(lastSeenAt, plan.backDeadlineSeconds))
      throw createNotBackFailure(plan, node, 'its agent is not connected');
    const seconds = Math.min(maxRebootDelaySeconds, plan.backDeadlineSeconds);
    const endedAt = work.command?.endedAt;
    if (endedAt && connection?.bootId === work.bootId && hasPassed(new Date(endedAt), seconds)) {
      work.command = { state: 'FAILED', cause: `was not followed by a reboot within ${seconds} seconds` };
      lastSeenAt = null;
      await run.persist();
    }
    return null;
  };
};
