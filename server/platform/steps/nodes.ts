// The commands for nodes and their maintenance. Where a function also takes ids, the mutation and the view use them.
import type { Availability } from '../../../shared/generated/mutations.ts';
import { listDecommissionPermissions } from '../additional-permissions.ts';
import { type SkepCommand, stepView } from '../next-step.ts';
import { defineCommands } from './command.ts';

const { read, change } = defineCommands({ needsCluster: true });

const setAvailability = (availability: Availability, nodes: readonly string[], ids = nodes): SkepCommand =>
  change('setNodeAvailability', ['skep node update --availability', availability.toLowerCase(), ...nodes], {
    input: { nodes: ids, availability },
    view: stepView('NODE_ACTIVATION', ids[0]),
  });

type Decommission = { forget?: true; force?: true; moveData?: true };

export const nodeCommands = {
  listNodes: () => read(['skep node ls'], { needsCluster: false, view: stepView('NODES') }),
  inspectNode: (node: string) => read(['skep node inspect', node], { view: stepView('NODE', node) }),
  listNodeTasks: (node: string, id: string | null = null) =>
    read(['skep node ps', node], { view: stepView('NODE', id) }),
  showNodeHistory: (filter: string | { kind: 'removed' }) => read(['skep node history', filter]),
  setAvailability,
  activateNode: (node: string, id = node) => setAvailability('ACTIVE', [node], [id]),
  withdrawRequest: (node: string, id: string) =>
    change('setNodeAvailability', ['skep node activate --withdraw', node], {
      input: { nodes: [id], availability: 'ACTIVE', withdraw: true },
    }),
  labelNodes: (key: string, value: string, nodes: readonly string[], ids = nodes) =>
    change('updateNodeLabels', ['skep node update --label-add', value ? `${key}=${value}` : key, ...nodes], {
      input: { nodes: ids, set: [{ key, value }] },
    }),
  promoteNodes: (nodes: readonly string[], ids = nodes) =>
    change('promoteNodes', ['skep node promote', ...nodes], {
      input: { nodes: ids },
      view: stepView('NODES'),
    }),
  demoteNode: (id: string) => change('demoteNodes', ['skep node demote', id], { input: { nodes: [id] } }),
  removeNodes: (nodes: readonly string[], flags: { force?: true } = {}) =>
    change('removeNodes', ['skep node rm', flags, ...nodes], {
      input: { nodes, ...flags },
      view: stepView('NODE_REMOVAL'),
    }),
  decommission: (node: string, options: Decommission = {}, id = node) => {
    const { moveData, ...flags } = options;
    return change('decommissionNodes', ['skep decommission', flags, node, { 'move-data': moveData }], {
      input: { nodes: [id], ...options },
      view: stepView('NODE_DECOMMISSION', id),
      additionalPermissions: listDecommissionPermissions(options),
      target: id,
    });
  },
  rollGracefully: (nodes: readonly string[], ids = nodes) =>
    change('rollMaintenance', ['skep maintenance roll', ...nodes, { graceful: true }], {
      input: { nodes: ids, graceful: true },
    }),
  rollOneAtATime: () => change('rollMaintenance', ['skep maintenance roll NODE --max-unavailable 1']),
  showMaintenance: () => read(['skep maintenance show'], { view: stepView('MAINTENANCE') }),
  execMaintenance: (operation: string) =>
    change('proceedMaintenance', ['skep maintenance exec COMMAND', { operation }]),
  proceedMaintenance: (node: string) =>
    change('proceedMaintenance', ['skep maintenance proceed', node], { view: stepView('MAINTENANCE') }),
};
