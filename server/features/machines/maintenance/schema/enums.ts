// GraphQL enums for rolling maintenance.
import { builder } from '../../../../graphql/builder.ts';
import { maintenancePhases, proceedKinds } from '../plan.ts';

export const ProceedOnEnum = builder.enumType('ProceedOn', {
  description:
    'What a drained node waits for. GO_AHEAD: `proceedMaintenance`. HOOK: a 2xx answer from an HTTP hook in the server’s configuration. RESTART: a restart of its engine or machine, or `proceedMaintenance`. NONE: nothing. More values may be added.',
  values: proceedKinds,
});
export const MaintenancePhaseEnum = builder.enumType('MaintenancePhase', {
  description:
    'DRAIN: its tasks move away. GO_AHEAD: it waits for you, the hook or a restart. BACK: Skep waits until host and node are back. ACTIVATE: it gets its earlier availability back. WORKLOAD: Skep waits until its services are as complete as before. TRAFFIC: Skep checks its published ports, calls the return hook and waits for the settle time. More values may be added.',
  values: maintenancePhases,
});
