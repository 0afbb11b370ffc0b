// The steps of a node's maintenance that let a load balancer remove the node and add it again.
import type { Run } from '../../../operations/action.ts';
import { waitForPorts } from './await-ports.ts';
import { callHook } from './call-hook.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintainedNode, MaintenancePlan } from './plan.ts';

/** Waits for the settle time or a cancellation. After a restart of the server, the wait starts again. */
export const waitForLoadBalancer = async (
  run: Run,
  { settleSeconds }: MaintenancePlan,
  { nodeId, target }: MaintainedNode,
  change: 'remove' | 'add',
): Promise<void> => {
  if (!settleSeconds || run.cancel.aborted) return;
  await run.step('settle', nodeId, async (updateStep) => {
    updateStep(`load balancers get ${settleSeconds} seconds to ${change} ${target.name}`);
    await run.clock.delay(settleSeconds * 1_000, AbortSignal.any([run.signal, run.cancel]));
    run.signal.throwIfAborted();
  });
};

export const hasTrafficSteps = (plan: MaintenancePlan, { work }: MaintainedNode): boolean =>
  Boolean(plan.settleSeconds || plan.returnHook || work.openPorts?.length);

/** @throws Failure PUBLISHED_PORT_UNREACHABLE or HOOK_FAILED. */
export const restoreTraffic = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
): Promise<void> => {
  await waitForPorts(deps, run, plan, node);
  if (plan.returnHook && node.work.earlier === 'DRAIN')
    run.skip('return hook', node.nodeId, `${node.target.name} stays drained`);
  else if (plan.returnHook && !node.work.hasReturnHookSucceeded && !run.cancel.aborted) {
    const response = await run.step(
      'return hook',
      node.nodeId,
      () => callHook(deps, run, plan, { nodeId: node.nodeId, name: node.target.name }, 'RETURNED'),
      (detail) => detail ?? 'cancelled',
    );
    node.work.hasReturnHookSucceeded = response !== null;
    await run.persist();
  }
  await waitForLoadBalancer(run, plan, node, 'add');
};

/** A node that failed, was cancelled or stays drained may not work, so the operator decides whether it gets traffic again. */
export const warnOfMissedReturnHook = (
  run: Run,
  { returnHook }: MaintenancePlan,
  { nodeId, target, work }: MaintainedNode,
): void => {
  if (!returnHook || work.hasReturnHookSucceeded || work.phase === 'DRAIN') return;
  const message =
    work.earlier === 'DRAIN'
      ? `hook ${returnHook} was not called, because ${target.name} stays drained; if it should get traffic, add it to your load balancer yourself`
      : `hook ${returnHook} has not confirmed the return of ${target.name}; once the node works, add it to your load balancer yourself`;
  run.warn({ code: 'RETURN_HOOK_MISSED', message, target: nodeId });
};
