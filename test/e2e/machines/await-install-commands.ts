// Waits for what the install commands must do by themselves after a step: remove a host, or activate a held node.

import { waitUntilIdle } from '../../support/operations.ts';
import { until } from '../../support/until.ts';
import { findNode, pollPauseMs } from './engine-state.ts';
import {
  findHeldForData,
  hasAbandonedNode,
  isHoldOver,
  isRemovable,
  readUserDecisions,
} from './install-command-rules.ts';
import type { MachineLab } from './lab.ts';
import { listKnownMachines, type Machine, type Model } from './model.ts';

/** The install command's minute starts again when the server does. */
const timeoutMs = 180_000;

export const isHostListed = async ({ system }: MachineLab, { hostId }: Machine): Promise<boolean> =>
  (await system.graphql('query($id: ID!) { host(id: $id) { id } }', { id: hostId })).host !== null;

/** Call it after the changes of the removal are recorded. */
export const recordRemoval = (model: Model, machine: Machine): void => {
  if (findNode(model.state, machine.autoJoinedNodeId))
    throw new Error(`host ${machine.name} was removed, but its node is still listed`);
  machine.removal = readUserDecisions(model, machine);
  machine.isForgotten = true;
};

export const waitForRemoval = (lab: MachineLab, machine: Machine): Promise<boolean> =>
  until(
    async () => !(await isHostListed(lab, machine)),
    `the install command removes ${machine.name}`,
    timeoutMs,
    pollPauseMs,
  );

/** The host is removed with its node. It then returns as retired, unless its install command is revoked. */
const awaitRetirement = async (lab: MachineLab, machine: Machine): Promise<void> => {
  const { model } = lab;
  const isRemoved = (): Promise<boolean> =>
    lab.settle().then(() => !findNode(model.state, machine.autoJoinedNodeId));
  await until(
    isRemoved,
    `the install command removes the node that ${machine.name} has left`,
    timeoutMs,
    pollPauseMs,
  );
  await waitUntilIdle(lab.system);
  if (machine.installCommand?.isRevoked) return recordRemoval(model, machine);
  await until(() => isHostListed(lab, machine), `${machine.name} is listed again`, timeoutMs, pollPauseMs);
  machine.isRetired = true;
};

/** Call it when the engines are at rest. */
export const awaitInstallCommands = async (lab: MachineLab): Promise<void> => {
  const { model } = lab;
  for (const machine of listKnownMachines(model)) {
    if (!isRemovable(model, model.state, machine)) continue;
    if (hasAbandonedNode(model.state, machine)) await awaitRetirement(lab, machine);
    if (machine.power === 'ON') continue;
    await waitForRemoval(lab, machine);
    await waitUntilIdle(lab.system);
    await lab.settle();
    recordRemoval(model, machine);
  }
  const held = findHeldForData(model);
  if (!held || !isHoldOver(model, model.state, held)) return;
  const isActivated = (): Promise<boolean> => lab.settle().then(() => held.hold === undefined);
  await until(isActivated, `the install command activates ${held.name}`, 60_000, pollPauseMs);
  await waitUntilIdle(lab.system);
};
