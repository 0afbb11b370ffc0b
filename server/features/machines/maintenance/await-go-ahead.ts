// Waits for a drained node's go-ahead: a user's confirmation, a hook's response, the end of a client's command, or an
// observed restart.

import { quoteForShell } from '../../../../shared/shell-quote.ts';
import type { Run, UpdateStep } from '../../../operations/action.ts';
import { awaitUser, type StepReport } from '../../../operations/step-status.ts';
import { waitFor } from '../../../operations/wait.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { callHook } from './call-hook.ts';
import { describeCommandWait } from './commands.ts';
import type { MaintenanceDeps } from './deps.ts';
import { createRebootDetector } from './detect-reboot.ts';
import { detectRestart } from './detect-restart.ts';
import type { MaintainedNode, MaintenancePlan } from './plan.ts';
import { explainQuorumLoss } from './rules.ts';

const pollIntervalMs = 250;

/** A hook that restarts this server's machine never gets to answer, and another call would restart it again. */
const detectOwnRestart = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
): Promise<string | null> => {
  const hostId = deps.hosts.findByMember(node.nodeId)?.id;
  if (!run.resumed || !node.work.hostsServer || !hostId) return null;
  const hasReported = async () =>
    run.cancel.aborted || deps.agentConnections.get(hostId)?.isListening() || null;
  await waitFor(run, hasReported, {
    timeoutMs: plan.backDeadlineSeconds * 1_000,
    intervalMs: pollIntervalMs,
  });
  return detectRestart(deps, plan, node, true);
};

/**
 * Another manager may have failed during the drain. A hook or a command will stop this node, so neither starts until
 * the quorum holds without the node.
 * @returns the reason to wait, or null.
 */
export const explainMissingQuorum = async (
  { read }: MaintenanceDeps,
  { clusterId }: MaintenancePlan,
  { nodeId, work }: MaintainedNode,
): Promise<string | null> => {
  if (work.causesOutage) return null;
  const state = await read.fresh(clusterId).catch(catchFailure);
  if (state instanceof Failure) return state.message;
  const node = state.nodes.find(({ id }) => id === nodeId);
  return node ? explainQuorumLoss(state.nodes, node) : null;
};

/** @returns false if cancelled. */
const waitForSpareQuorum = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
  updateStep: UpdateStep,
): Promise<boolean> => {
  await waitFor<true>(
    run,
    async () => {
      const reason = run.cancel.aborted ? null : await explainMissingQuorum(deps, plan, node);
      if (reason === null) return true;
      updateStep(`the hook is not called yet: ${reason}`);
      return null;
    },
    { timeoutMs: Number.POSITIVE_INFINITY, intervalMs: pollIntervalMs },
  );
  return !run.cancel.aborted;
};

/** A node that was activated meanwhile is not safe to restart, so it must not be reported as drained. */
const describeWait = (
  { clusters }: MaintenanceDeps,
  run: Run,
  { clusterId, proceed }: MaintenancePlan,
  node: MaintainedNode,
): StepReport => {
  const { nodeId, target, work } = node;
  const { name } = target;
  const { reference = name } = work;
  const availability = clusters.find(clusterId)?.nodes.get(nodeId)?.availability ?? 'DRAIN';
  const keepsTasks = work.skipsDrain;
  const state = keepsTasks ? 'is ready to restart' : 'is drained';
  if (availability !== 'DRAIN' && !keepsTasks) {
    const message = `someone set ${name} to ${availability} during its maintenance, so it may run tasks again`;
    run.warn({ code: 'NOT_DRAINED', message, target: nodeId });
    return {
      detail: `${message}; before you work on it, run: docker node update --availability drain ${quoteForShell(name.startsWith('-') ? nodeId : reference)}`,
      awaitedAction: 'RUN_COMMAND',
    };
  }
  const commandWait = describeCommandWait(node, state);
  if (commandWait !== null) return commandWait;
  if (proceed === 'REBOOT' && clusters.find(clusterId)?.nodes.get(nodeId)?.status.state === 'DOWN')
    return `${name} is down, and continues when it has booted`;
  const proceedCommand = `skep maintenance proceed ${quoteForShell(reference)}`;
  if (proceed === 'REBOOT')
    return awaitUser(
      'SKIP_REBOOT',
      `${name} ${state} and continues after its reboot`,
      `; if it needs none, run: ${proceedCommand}`,
    );
  if (proceed === 'GO_AHEAD')
    return awaitUser('PROCEED', `${name} ${state}`, `; when its maintenance is done, run: ${proceedCommand}`);
  const prefix = work.absence ? `${name} was unreachable, but its engine did not restart; it` : name;
  const wait = `${prefix} ${state} and continues after a restart of its engine`;
  const caveat = 'an engine restart while this server was down may go unnoticed';
  const mayMissRestart = run.resumed && !work.engineStart?.isReliable;
  return {
    detail: `${wait}, or after skep maintenance proceed${mayMissRestart ? `; ${caveat}` : ''}`,
    summary: mayMissRestart ? `${wait} (${caveat})` : wait,
    awaitedAction: 'SKIP_RESTART',
  };
};

/**
 * Waits without a timeout.
 * @returns the reason for proceeding, or null if cancelled.
 * @throws Failure HOOK_FAILED, or NOT_BACK after a reboot
 */
export const awaitGoAhead = (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
): Promise<string | null> =>
  run.step(
    'go-ahead',
    node.nodeId,
    async (updateStep) => {
      const { nodeId, work } = node;
      const { name } = node.target;
      if (work.wentOn) return work.wentOn.why;
      if (plan.proceed === 'NONE' && !work.command) return 'no go-ahead needed';
      if (plan.proceed === 'HOOK') {
        const restart = await detectOwnRestart(deps, run, plan, node);
        if (restart !== null) return restart;
        if (!(await waitForSpareQuorum(deps, run, plan, node, updateStep))) return null;
        updateStep(`hook ${plan.hook} was called for ${name}`);
        return callHook(deps, run, plan, { nodeId, name }, 'DRAINED');
      }
      const connection = deps.agentConnections.get(deps.hosts.findByMember(nodeId)?.id ?? '');
      const detectReboot = createRebootDetector(deps, run, plan, node);
      const result = await waitFor<string>(
        run,
        async () => {
          if (run.cancel.aborted) return 'cancelled';
          if (work.wentOn) return work.wentOn.why;
          const hasCommandSucceeded = !work.command || work.command.state === 'SUCCEEDED';
          if (hasCommandSucceeded && plan.proceed === 'NONE') return 'its command succeeded';
          updateStep(describeWait(deps, run, plan, node));
          if (!hasCommandSucceeded) return null;
          if (plan.proceed === 'REBOOT') return detectReboot();
          return plan.proceed === 'RESTART'
            ? detectRestart(deps, plan, node, run.resumed || !connection || connection.ended.aborted)
            : null;
        },
        { timeoutMs: Number.POSITIVE_INFINITY, intervalMs: pollIntervalMs },
      );
      return run.cancel.aborted ? null : result;
    },
    (reason) => reason ?? 'cancelled',
  );
