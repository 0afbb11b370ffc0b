// Finds the power failures that a step has caused or ended, from which the outages follow.
import { findNode, listNodeEngines } from './engine-state.ts';
import { findNodeMachine, type Model } from './model.ts';

/** Call it when the engines are at rest after a step. A node whose machine had left it has not failed. */
export const recordPowerFailures = (model: Model, causedAt: Date): void => {
  const { powerFailures, state, changeList } = model;
  for (const failure of powerFailures.filter(({ end }) => end === null)) {
    if (!findNode(state, failure.nodeId)) failure.end = { reason: 'REMOVED', causedAt };
    else if (listNodeEngines(state, failure.nodeId).length > 0)
      failure.end = { reason: 'RECOVERED', causedAt };
  }
  for (const { id: nodeId } of state.nodes) {
    const machine = findNodeMachine(model, nodeId);
    if (!machine || machine.power === 'ON' || changeList.nodeIds.get(machine) !== nodeId) continue;
    if (!powerFailures.some((failure) => failure.nodeId === nodeId && failure.end === null))
      powerFailures.push({ nodeId, hostId: machine.hostId, causedAt, end: null });
  }
};
