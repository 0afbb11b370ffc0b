// Explains what a running maintenance or decommission does to a service, and what the user can do meanwhile.

import { followsPin } from '../../../../shared/service-pins.ts';
import { listTemporaryChanges } from '../../../../shared/temporary-changes.ts';
import type { Operation } from '../../../operations/operation.ts';
import { type NextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { getMaintenancePlan } from '../../machines/maintenance/plan.ts';
import type { DetectedProblem } from './problem.ts';

/** A node, and the operation that works on it. */
type AwaitedNode = { id: string; hostname: string; reference: string; operation: Operation };

/** The usual advice for a waiting task is to activate its node, which would interrupt the work on it. */
export const suggestWaiting = ({ hostname, operation: { id, traits } }: AwaitedNode): NextStep =>
  traits?.outOfService?.isSequential
    ? viewStep(`Wait for the maintenance of ${hostname}`, skep.showMaintenance())
    : viewStep(`Wait until ${hostname} is decommissioned`, skep.waitForOperation(id));

/** @returns null unless the maintenance waits for a user. */
export const suggestContinuing = ({ id, hostname, reference, operation }: AwaitedNode): NextStep | null => {
  const plan = getMaintenancePlan(operation);
  if (!plan) return null;
  const { proceed, works } = plan;
  const work = works[id];
  if (work?.phase !== 'GO_AHEAD' || work.wentOn) return null;
  if (work.command?.state === 'FAILED')
    return viewStep(
      `The command for ${hostname} has failed, so the maintenance waits for you`,
      skep.showMaintenance(),
    );
  if (work.command && work.command.state !== 'SUCCEEDED')
    return viewStep(`See the state of the command for ${hostname}`, skep.showMaintenance());
  if (proceed === 'GO_AHEAD')
    return viewStep(`Update ${hostname}, then continue the maintenance`, skep.proceedMaintenance(reference));
  if (work.command || (proceed !== 'RESTART' && proceed !== 'REBOOT')) return null;
  const text = `Update and restart ${hostname}; the maintenance then continues by itself`;
  return viewStep(text, skep.showMaintenance());
};

/** @returns null unless a pin or the maintenance keeps the service's tasks for the node. */
export const explainPinnedStop = (
  service: Service,
  { id, hostname, operation }: AwaitedNode,
): Required<Pick<DetectedProblem, 'what' | 'summary' | 'cause'>> | null => {
  const plan = getMaintenancePlan(operation);
  if (!plan) return null;
  const { name, labels, replicas } = service;
  const isConfined = plan.heldServices?.[id]?.includes(service.id);
  if (isConfined || (followsPin(service) && (replicas ?? 1) > 1))
    return {
      what: `${name} waits for the maintenance of ${hostname}`,
      summary: 'waits for maintenance',
      cause: `its tasks on ${hostname} stay with their data, and start again when that node takes tasks`,
    };
  const isPinned =
    followsPin(service) ||
    listTemporaryChanges(labels).some((change) => change.kind === 'AFFINITY' && change.nodeId === id);
  return isPinned
    ? {
        what: `${name} is stopped for the maintenance of ${hostname}`,
        summary: 'stopped for maintenance',
        cause: `it stays with its data on ${hostname}, and starts again when that node takes tasks`,
      }
    : null;
};
