// Checks the join that an install command makes for a new or a returning host.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type AgentProcess, readLog } from '../../../lab/processes.ts';
import { waitUntilIdle } from '../../support/operations.ts';
import { until } from '../../support/until.ts';
import { recordChanges } from './changes.ts';
import { checkEffect } from './check-outcome.ts';
import { findEngine, listCopiedNodes, pollPauseMs, readEngineState } from './engine-state.ts';
import { findHeldForData, predictHold, toInstallCommandAuthor } from './install-command-rules.ts';
import type { MachineLab } from './lab.ts';
import { type InstallCommand, listRunningHosts, type Machine, type Model, toFutureNode } from './model.ts';
import { readHistory } from './skep-history.ts';
import { requireNone } from './violation.ts';

const timeoutMs = 120_000;

/** While a node is copied, the model cannot predict whether a service waits for a node. */
export const canPredictJoin = (model: Model): boolean =>
  listCopiedNodes(model.state).length === 0 && !findHeldForData(model);

/** Returns what the install script would report. */
const readJoinStatus = ({ stateDir }: AgentProcess): string =>
  /^join (.*)$/m.exec(readFileSync(join(stateDir, 'connection-status'), 'utf8'))?.[1] ?? 'waiting';

export const waitForRevocationRefusal = ({ logPath }: AgentProcess): Promise<boolean> =>
  until(
    () => /revoked/.test(readLog(logPath)),
    'the agent logs that its install command is revoked',
    timeoutMs,
  );

/** Whether the operation gave up before the killed agent was back depends on timing. */
const hasJoinGivenUp = async ({ system }: MachineLab, { hostId }: Machine): Promise<boolean> => {
  const findJoin = async () =>
    (await readHistory(system.graphql)).find((entry) => entry.kind === 'JOINED' && entry.hostId === hostId);
  const { operationId: id } = await until(findJoin, 'the history has the join');
  const { operation } = await system.graphql('query($id: ID!) { operation(id: $id) { state } }', { id });
  return operation.state !== 'SUCCEEDED';
};

/** Requires exactly one new node: a worker with the install command's labels. @returns the result in a few words. */
export const requireAutoJoin = async (
  lab: MachineLab,
  machine: Machine,
  installCommand: InstallCommand,
  wasAgentKilled = false,
): Promise<string> => {
  const { model } = lab;
  const availability = machine.hasReturnedDrained ? 'DRAIN' : installCommand.availability;
  const requested = { role: 'WORKER', availability, labels: installCommand.labels };
  const hold = predictHold(model, machine, toFutureNode(machine, requested));
  const effect = { joins: { machine, settings: hold ? { ...requested, availability: 'DRAIN' } : requested } };
  const requireJoined = async () => {
    const state = await readEngineState(listRunningHosts(model), model.state);
    requireNone(checkEffect(effect, model.state, state));
    return state;
  };

  // No install script waits for a returning host, and its status is still that of its earlier join.
  if (machine.autoJoinedNodeId)
    await until(requireJoined, 'the host has joined again', timeoutMs, pollPauseMs);
  else {
    await until(() => !readJoinStatus(machine.agent).startsWith('waiting'), 'the join has ended', timeoutMs);
    const status = readJoinStatus(machine.agent);
    if (!(hold ? /^failed .*stays drained/ : /^joined$/).test(status))
      throw new Error(
        `the node must be ${hold ? 'held' : 'joined'}, but the install command reports: ${status}`,
      );
    await requireJoined();
  }
  await waitUntilIdle(lab.system);
  const state = await requireJoined();
  const isInterrupted = wasAgentKilled && (await hasJoinGivenUp(lab, machine));
  recordChanges(model, state, { ...toInstallCommandAuthor(installCommand, 'join'), isInterrupted });
  machine.autoJoinedNodeId = findEngine(state, machine.host)?.nodeId ?? undefined;
  machine.hold = hold;
  machine.hasJoinedWithDocker = false;
  return hold ? `HELD ${hold.services.length > 0 ? 'LOCAL_DATA' : 'NAME_TAKEN'}` : 'JOINED';
};
