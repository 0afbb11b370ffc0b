// Switches machines off and on, cuts them off, and erases them.
import { randomUUID } from 'node:crypto';
import {
  countTolerated,
  findNode,
  listCopiedNodes,
  listManagers,
  waitForCertificate,
} from './engine-state.ts';
import { isEphemeral } from './install-command-rules.ts';
import { findNodeMachine, findRunningNode, type Machine, type Model } from './model.ts';

/** The loss of the majority has tests of its own. */
export const canStopNode = ({ state }: Model, machine: Machine): boolean => {
  const node = findRunningNode(state, machine);
  return (
    !node ||
    (!listCopiedNodes(state).includes(node) && (!node.isReachable || countTolerated(listManagers(state)) > 0))
  );
};

/** Whether Skep removes an ephemeral host that fails near another machine depends on timing, so it fails only alone. */
export const canFail = (model: Model, machine: Machine): boolean =>
  canStopNode(model, machine) &&
  model.state.nodes.every(({ id }) => {
    const other = findNodeMachine(model, id);
    const isLost = other !== undefined && (other.power !== 'ON' || other.isForgotten);
    return !isLost || !(isEphemeral(machine) || isEphemeral(other));
  });

export const powerOff = async (machine: Machine): Promise<void> => {
  machine.power = 'OFF';
  await Promise.all([machine.agent.end(), machine.host.powerOff()]);
};

export const destroyMember = async ({ state }: Model, machine: Machine): Promise<void> => {
  const node = findNode(state, machine.nodes[0]?.id);
  if (node) await waitForCertificate(machine.host, node);
  machine.wasManagerWhenOff = node?.role === 'MANAGER';
  await powerOff(machine);
};

/** The machine keeps running, but reaches neither the managers nor the server. */
export const cutOff = async (machine: Machine): Promise<void> => {
  machine.power = 'CUT';
  machine.installedAgent?.proxy.refuse(true);
  machine.installedAgent?.proxy.reset();
  await machine.host.cut();
};

const reconnect = async ({ host, installedAgent }: Machine): Promise<void> => {
  await host.heal();
  installedAgent?.proxy.heal();
};

/** Ends a power failure or a cut. */
export const powerOn = async (machine: Machine): Promise<void> => {
  if (machine.power === 'CUT') await reconnect(machine);
  else {
    if (machine.installedAgent) machine.installedAgent.env.SKEP_AGENT_BOOT_ID = randomUUID();
    await machine.host.start();
    await machine.agent.start();
  }
  machine.power = 'ON';
  machine.wasManagerWhenOff = false;
};

export const isErasable = ({ power, isForgotten }: Machine): boolean =>
  power === 'ON' ? isForgotten : power !== 'ERASED';

export const erase = async (machine: Machine): Promise<void> => {
  const wasCut = machine.power === 'CUT';
  machine.power = 'ERASED';
  await machine.agent.end();
  await machine.host.replace();
  if (wasCut) await reconnect(machine);
};
