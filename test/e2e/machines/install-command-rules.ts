// What an install command must do with its hosts, and what it must leave alone, according to the manual.
import {
  type EngineState,
  findEngine,
  findNode,
  meetsConstraints,
  type SwarmNode,
  takesTasks,
} from './engine-state.ts';
import {
  findNodeMachine,
  type InstallCommand,
  listEmptyStarts,
  listKnownMachines,
  type Machine,
  type Model,
} from './model.ts';
import type { Author } from './past.ts';

const installCommandActions = {
  join: { mutation: 'joinHosts', reason: null },
  removal: { mutation: 'removeEphemeralHost', reason: 'it has been gone for 1 minute' },
  abandonment: { mutation: 'removeEphemeralHost', reason: 'its engine has left the swarm' },
  leave: { mutation: 'removeEphemeralHost', reason: 'the host asked to leave' },
  return: { mutation: 'leaveSwarm', reason: 'the host has returned, and its old node was removed' },
};

export const toInstallCommandAuthor = (
  { id, name }: InstallCommand,
  action: keyof typeof installCommandActions,
): Author => ({
  actor: { kind: 'INSTALL_LINE', name: `line:${name ?? id}` },
  ...installCommandActions[action],
});

export const isEphemeral = (machine: Machine | undefined): boolean =>
  machine?.installCommand?.isEphemeral === true && !machine.isForgotten;

/**
 * Whether its install command removes the host when it is gone, and lets it leave. That holds from the end of its
 * join, and a task with a volume counts as data whether or not Skep has scanned it.
 */
export const isRemovable = ({ changeList }: Model, state: EngineState, machine: Machine): boolean => {
  const currentId = changeList.nodeIds.get(machine);
  const hasForeignNode = currentId !== machine.autoJoinedNodeId && findNode(state, currentId) !== undefined;
  return (
    isEphemeral(machine) &&
    !machine.hasData &&
    !hasForeignNode &&
    findNode(state, machine.autoJoinedNodeId)?.role !== 'MANAGER'
  );
};

/** Whether the machine runs, and its engine has left the node of its install command, which the swarm still lists. */
export const hasAbandonedNode = (state: EngineState, machine: Machine): boolean =>
  machine.power === 'ON' &&
  findEngine(state, machine.host)?.isInSwarm === false &&
  findNode(state, machine.autoJoinedNodeId) !== undefined;

const hasPermanentNamesake = (model: Model, state: EngineState, node: SwarmNode): boolean =>
  state.nodes.some(
    ({ id, hostname }) =>
      id !== node.id && hostname === node.hostname && !isEphemeral(findNodeMachine(model, id)),
  );

/** Returns why the install command must leave this node drained, if it must. */
export const predictHold = (model: Model, machine: Machine, node: SwarmNode): Machine['hold'] => {
  if (node.availability !== 'ACTIVE') return undefined;
  if (hasPermanentNamesake(model, model.state, node)) return { services: [] };
  const services = listEmptyStarts(model, machine, node);
  return services.length > 0 ? { services } : undefined;
};

/** At most one node is held for data at a time, because one could end the hold of another. */
export const findHeldForData = (model: Model): Machine | undefined =>
  listKnownMachines(model).find(({ hold }) => hold !== undefined && hold.services.length > 0);

/** Whether the install command activates the held node. This ignores tasks, so it is right while they move. */
export const isHoldOver = (model: Model, state: EngineState, machine: Machine): boolean => {
  const node = findNode(state, machine.autoJoinedNodeId);
  if (
    !node ||
    machine !== findHeldForData(model) ||
    machine.power !== 'ON' ||
    machine.installCommand?.isRevoked
  )
    return false;
  return (
    !hasPermanentNamesake(model, state, node) &&
    state.services.every(
      (service) =>
        !(machine.hold?.services.includes(service.name) || meetsConstraints(service, node)) ||
        state.nodes.some((other) => other !== node && takesTasks(other) && meetsConstraints(service, other)),
    )
  );
};

/** Returns what a user has decided about the host's node, which its return must not undo. */
export const readUserDecisions = ({ changeList }: Model, machine: Machine): Machine['removal'] => {
  const changes = changeList.changes.filter(
    ({ nodeId, author }) => nodeId === machine.autoJoinedNodeId && author.actor.kind !== 'INSTALL_LINE',
  );
  const availability = changes.findLast(({ kind }) => kind === 'AVAILABILITY')?.new;
  return {
    isDrained: availability ? availability !== 'ACTIVE' : machine.hasReturnedDrained === true,
    isTakenOut: machine.isRetired || changes.some(({ kind }) => kind === 'LEFT' || kind === 'REMOVED'),
  };
};
