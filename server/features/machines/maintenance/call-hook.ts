// Calls a maintenance hook for a node.
import type { Run } from '../../../operations/action.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { HookEvent, HookPayload } from './hooks.ts';
import type { MaintenancePlan } from './plan.ts';

/**
 * @returns a description of the response, or null if cancelled.
 * @throws Failure HOOK_FAILED
 */
export const callHook = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  { nodeId, name }: { nodeId: string; name: string },
  event: HookEvent,
): Promise<string | null> => {
  const hook = event === 'DRAINED' ? plan.hook : plan.returnHook;
  if (!hook) throw new Error(`the plan has no hook for ${event}`);
  const host = deps.hosts.findByMember(nodeId);
  const role = deps.clusters.find(plan.clusterId)?.nodes.get(nodeId)?.role ?? 'UNKNOWN';
  const payload: HookPayload = {
    event,
    operation: run.operation.id,
    cluster: plan.clusterId,
    node: { id: nodeId, hostname: name, role },
    host: host && { id: host.id, name: host.name },
  };
  const idempotencyKey = `${run.operation.id}:${nodeId}${event === 'RETURNED' ? ':return' : ''}`;
  const signal = AbortSignal.any([run.signal, run.cancel]);
  try {
    const status = await deps.hooks.call(hook, idempotencyKey, payload, signal, plan.works[nodeId]);
    return `hook ${hook} answered ${status}`;
  } catch (error) {
    run.signal.throwIfAborted();
    if (run.cancel.aborted) return null;
    throw error;
  }
};
