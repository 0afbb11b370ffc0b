// Handles what a client reports about its commands. START waits until a node is ready for its command, DONE until the
// node has finished, and FAILED keeps the node drained.

import { isFinal } from '../../../../shared/operation-states.ts';
import type { Run, ValidationResult } from '../../../operations/action.ts';
import type { Operation, Step, Target } from '../../../operations/operation.ts';
import { skipTarget } from '../../../operations/skip-targets.ts';
import { type StepReport, type StepStatus, toStepStatus } from '../../../operations/step-status.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure, type FailureInfo, ignoreFailure, remedyFromSteps } from '../../../platform/failure.ts';
import { pickFindingDetails } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { remedies } from '../../../platform/remedies.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { occupiesNode } from '../../../swarm/nodes/empty.ts';
import { explainMissingQuorum } from './await-go-ahead.ts';
import { listNodesWithCommand, type ProceedPlan } from './commands.ts';
import { toControlRequest } from './control.ts';
import type { MaintenanceDeps } from './deps.ts';
import { recordRestartMarkers } from './detect-restart.ts';
import { getMaintenancePlan, type MaintainedNode, type MaintenancePlan, type NodeCommand } from './plan.ts';
import { checkRunningCommands } from './running-commands.ts';

const pollIntervalMs = 250;

type Maintenance = { operation: Operation; plan: MaintenancePlan };

/** The plan of an open maintenance is the object that its execution uses. */
const readMaintenance = async ({ operations }: MaintenanceDeps, id: string): Promise<Maintenance> => {
  const open = operations().listOpen();
  const operation = open.find((other) => other.id === id) ?? (await operations().find(id));
  const plan = operation && getMaintenancePlan(operation);
  if (operation && plan) return { operation, plan };
  throw operation?.failure
    ? passOn(operation.failure)
    : new Failure('NOT_FOUND', `no rolling maintenance ${id}`, remedies.listOperations);
};

/** Repeating the report cannot help, even if another maintenance might succeed. */
const passOn = (failure: FailureInfo | null): Failure =>
  failure
    ? new Failure(failure.code, failure.message, failure.hint, {
        ...pickFindingDetails(failure),
        isRetryable: false,
      })
    : new Failure('CANCELLED', 'the maintenance was cancelled');

const assertNotFailed = ({ state, failure }: Operation): void => {
  if (isFinal(state) && state !== 'SUCCEEDED') throw passOn(failure);
};

const createCommandFailure = ({ operation }: Maintenance, { target, work }: MaintainedNode): Failure =>
  new Failure(
    'COMMAND_FAILED',
    `the command for ${target.name} ${work.command?.cause}`,
    remedyFromSteps([
      nextStep('Run it again, and continue', skep.execMaintenance(operation.id)),
      nextStep(`Or end the maintenance, which activates ${target.name}`, skep.cancelOperation(operation.id)),
    ]),
  );

export const validateCommandEvent = async (
  deps: MaintenanceDeps,
  { id, nodeIds, command }: ProceedPlan,
): Promise<ValidationResult> => {
  const { operation, plan } = await readMaintenance(deps, id);
  if (!plan.withCommands)
    throw new Failure(
      'NOT_WAITING',
      `maintenance ${id} runs no commands`,
      'start one with withCommands: true',
    );
  assertNotFailed(operation);
  const [nodeId] = nodeIds;
  if (nodeId === undefined) return {};
  const state = plan.works[nodeId]?.command?.state;
  const isAccepted =
    command === 'START'
      ? listNodesWithCommand(operation, plan, 'PENDING', 'RUNNING', 'FAILED').some(
          (node) => node.nodeId === nodeId,
        )
      : state === 'RUNNING' || state === (command === 'DONE' ? 'SUCCEEDED' : 'FAILED');
  if (!isAccepted) {
    const name = operation.targets.find((target) => target.id === nodeId)?.name;
    throw new Failure(
      'NOT_WAITING',
      command === 'START' ? `${name} does not wait for a command` : `no command runs for ${name}`,
      'see what each node waits for: skep maintenance show',
    );
  }
  return { guards: command === 'START' ? checkRunningCommands(operation, plan, nodeIds) : [] };
};

/** Someone may have activated the node since its drain. Without a quorum, the last read has to do. */
const isStillEmpty = async (
  { clusters, workload }: MaintenanceDeps,
  { clusterId }: MaintenancePlan,
  nodeId: string,
): Promise<boolean> => {
  const node = clusters.find(clusterId)?.nodes.get(nodeId);
  if (node?.availability !== 'DRAIN') return false;
  const tasks =
    node.status.state === 'READY' ? await workload.ofNode(clusterId, nodeId).catch(ignoreFailure) : null;
  return !tasks?.some(occupiesNode);
};

/** Returns why the node's command cannot start yet, or null. */
const explainNotReady = async (
  deps: MaintenanceDeps,
  plan: MaintenancePlan,
  node: MaintainedNode,
): Promise<string | null> => {
  const { nodeId, target, work } = node;
  if (work.phase === 'DRAIN') return `${target.name} is being drained`;
  const quorumLoss = await explainMissingQuorum(deps, plan, node);
  if (quorumLoss !== null) return `the command for ${target.name} does not start yet: ${quorumLoss}`;
  if (!work.skipsDrain && !(await isStillEmpty(deps, plan, nodeId)))
    return `the command for ${target.name} does not start until the node is drained and empty again`;
  const host = deps.hosts.findByMember(nodeId);
  // A boot that began before the command must not count as its reboot.
  return plan.proceed === 'REBOOT' &&
    deps.agentConnections.get(host?.id ?? '')?.bootId !== host?.report?.bootId
    ? `the command for ${target.name} does not start until its agent is connected`
    : null;
};

/** The client follows its own operation, so that repeats what the maintenance waits for. */
const relayWait = (step: Step | undefined): StepStatus | null =>
  step?.detail ? { detail: step.detail, summary: step.summary, awaitedAction: step.awaitedAction } : null;

/** @returns the reason to keep waiting, or null when a node was taken or the maintenance has succeeded. */
const tryStart = async (
  deps: MaintenanceDeps,
  run: Run,
  request: ProceedPlan,
): Promise<StepReport | null> => {
  const maintenance = await readMaintenance(deps, request.id);
  const { operation, plan } = maintenance;
  assertNotFailed(operation);
  const [namedId] = request.nodeIds;
  const waiting = listNodesWithCommand(operation, plan, 'PENDING', 'RUNNING', 'FAILED');
  const failed = waiting.find(({ work }) => work.command?.state === 'FAILED');
  // After a restart, this operation may have taken its node already.
  const node =
    waiting.find(({ work }) => work.command?.startedBy?.operationId === run.operation.id) ??
    waiting.find(({ nodeId, work }) => (namedId ? nodeId === namedId : work.command?.state === 'PENDING'));
  if (!node && namedId) throw new Failure('NOT_WAITING', 'the node no longer waits for a command');
  // A node that was drained before the failure stays drained, and waits until the failed command is settled.
  if (failed && (!node || node.work.command?.state === 'PENDING'))
    throw createCommandFailure(maintenance, failed);
  if (!node && isFinal(operation.state)) return null;
  if (!node) {
    const turn = operation.steps.findLast(({ name, state }) => name === 'await turn' && state === 'RUNNING');
    return relayWait(turn) ?? 'waiting for the next node';
  }
  const reason = await explainNotReady(deps, plan, node);
  // A failure can be reported during that check. The next poll then refuses.
  const isBlocked = !failed && listNodesWithCommand(operation, plan, 'FAILED').length > 0;
  if (reason !== null || isBlocked || node.work.wentOn || run.cancel.aborted || operation.state !== 'RUNNING')
    return reason ?? 'waiting for the next node';
  const { at, by } = toControlRequest(run);
  request.nodeIds = [node.nodeId];
  await deps.operations().amend(request.id, () => {
    recordRestartMarkers(deps, plan, node);
    node.work.command = {
      state: 'RUNNING',
      startedAt: at,
      startedBy: { operationId: run.operation.id, name: by },
    };
  });
  return null;
};

/** @returns the reason to keep waiting, or null when the node has finished. */
const checkNodeFinished = async (
  deps: MaintenanceDeps,
  { id, nodeIds }: ProceedPlan,
): Promise<StepReport | null> => {
  const maintenance = await readMaintenance(deps, id);
  const { operation, plan } = maintenance;
  const target = operation.targets.find((other) => other.id === nodeIds[0]);
  if (target?.state === 'SUCCEEDED') return null;
  if (target?.state !== 'RUNNING') {
    // The caller would otherwise find the maintenance still open, and offer to continue it.
    const isEnding = !isFinal(operation.state) && operation.targets.every(({ state }) => state !== 'RUNNING');
    if (isEnding) return 'waiting until the maintenance has ended';
    throw passOn(target?.failure ?? operation.failure);
  }
  const failed = listNodesWithCommand(operation, plan, 'FAILED').find((node) => node.target === target);
  if (failed) throw createCommandFailure(maintenance, failed);
  const step = operation.steps.findLast((other) => other.target === target.id && other.state === 'RUNNING');
  return relayWait(step) ?? `waiting until ${target.name} has finished`;
};

const recordEnd = async (
  deps: MaintenanceDeps,
  run: Run,
  { id, nodeIds, command }: ProceedPlan,
): Promise<void> => {
  const work = (await readMaintenance(deps, id)).plan.works[nodeIds[0] ?? ''];
  if (work?.command?.state !== 'RUNNING') return;
  const ended: NodeCommand =
    command === 'DONE'
      ? { ...work.command, state: 'SUCCEEDED', endedAt: toControlRequest(run).at }
      : { state: 'FAILED', cause: 'failed' };
  await deps.operations().amend(id, () => {
    work.command = ended;
  });
};

export const executeCommandEvent = async (
  deps: MaintenanceDeps,
  run: Run,
  request: ProceedPlan,
  target: Target,
): Promise<void> => {
  const isStart = request.command === 'START';
  if (!isStart) await recordEnd(deps, run, request);
  if (request.command === 'FAILED') return;
  await run.step(isStart ? 'await node' : 'await return', null, async (updateStep) => {
    const poll = async (): Promise<true | null> => {
      if (run.cancel.aborted) {
        skipTarget(target, 'cancelled; the maintenance is still open');
        return true;
      }
      const reason = await (isStart ? tryStart(deps, run, request) : checkNodeFinished(deps, request));
      if (reason === null) return true;
      updateStep(reason, { waitReason: toStepStatus(reason).detail });
      return null;
    };
    await waitFor(run, poll, { timeoutMs: Number.POSITIVE_INFINITY, intervalMs: pollIntervalMs });
  });
};
