// GraphQL enums for rolling maintenance.
import { builder } from '../../../../graphql/builder.ts';
import { commandEvents } from '../commands.ts';
import { commandStates, maintenancePhases, proceedKinds } from '../plan.ts';

export const ProceedOnEnum = builder.enumType('ProceedOn', {
  description:
    'What a drained node waits for. GO_AHEAD: `proceedMaintenance`. HOOK: a 2xx answer from an HTTP hook in the server’s configuration. RESTART: a restart of its engine or machine, or `proceedMaintenance`. REBOOT: another boot id of its host, or `proceedMaintenance`. NONE: nothing. With commands, this wait follows the command.',
  values: proceedKinds,
});
export const MaintenancePhaseEnum = builder.enumType('MaintenancePhase', {
  description:
    'DRAIN: its tasks move away. GO_AHEAD: it waits for you, the hook or a restart. BACK: Skep waits until host and node are back. ACTIVATE: it gets its earlier availability back. WORKLOAD: Skep waits until its services are as complete as before. TRAFFIC: Skep checks its published ports, calls the return hook and waits for the settle time.',
  values: maintenancePhases,
});
export const CommandEventEnum = builder.enumType('MaintenanceCommandEvent', {
  description:
    'What a client says about its command. START: lets the maintenance drain one more node, waits until the quorum holds without it, and returns it as `startedNode`; with `nodes`, it repeats that node’s command. DONE: the command has succeeded; waits until the node and its services are back. FAILED: the node stays drained, and no other starts.',
  values: commandEvents,
});
export const CommandStateEnum = builder.enumType('MaintenanceCommandState', {
  description: 'The state of a client’s command for a node. It stays RUNNING if the client dies.',
  values: commandStates,
});
