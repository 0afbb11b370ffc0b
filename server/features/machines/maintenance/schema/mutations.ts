// GraphQL mutations for rolling maintenance.

import { builder } from '../../../../graphql/builder.ts';
import { type InputFields, operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { NodeRoleEnum } from '../../../../swarm/clusters/schema/enums.ts';
import { LabelInput } from '../../../../swarm/nodes/schema/inputs.ts';
import { pauseMaintenanceMutation, resumeMaintenanceMutation } from '../control.ts';
import { proceedMaintenanceMutation } from '../proceed.ts';
import { rollMaintenanceMutation } from '../roll.ts';
import { CommandEventEnum, ProceedOnEnum } from './enums.ts';

const MaintenanceSelector = builder.inputType('MaintenanceSelector', {
  description: 'Nodes that match all of these when the operation is created.',
  fields: (t) => ({
    role: t.field({ type: NodeRoleEnum }),
    labels: t.field({ type: [LabelInput], description: 'Node labels. All must match.' }),
    all: t.boolean({ description: 'Every node of the cluster. Not with role or labels.' }),
  }),
});

const controlFields = (t: InputFields) => ({
  operation: t.id({ required: true, description: 'Id of the `rollMaintenance` operation.' }),
});

operationMutation(rollMaintenanceMutation, {
  description:
    'Takes nodes out of service a few at a time, so that you can work on their hosts. For each node: drain, wait for the go-ahead, wait until host and node are back, restore its availability, wait until its services are as complete as before. Workers first, then managers one by one, the leader last. Skep waits before the next node if more than `maxUnavailable` nodes would be in maintenance, drained or not Ready, or if quorum would be lost; the steps say why. At the first failure, that node stays in drain unless the message says otherwise, nodes already begun are finished, and the rest are SKIPPED with NOT_BEGUN. If you cancel, nodes already begun get their availability back. Continues after a restart of the server. Safety checks, checked again before each node: MANAGER_OUTAGE (one of only one or two managers; afterwards Skep waits for all services, and a single node is not drained), NO_FAULT_TOLERANCE (another manager is already missing), LAST_ACTIVE_NODE, CONCURRENT_DRAIN, HOSTS_SKEP, and with `graceful` LOCAL_DATA. Warnings: those of a drain; ALREADY_UNAVAILABLE; NOT_PINNED (a service with local data may move after a manager outage); NO_FAULT_TOLERANCE for one of three healthy managers. Codes: WOULD_LOSE_QUORUM, DRAIN_DEADLINE, HOOK_FAILED, NOT_BACK, REPLACEMENT_FAILED, WORKLOAD_INCOMPLETE, LOCAL_DATA (a service has left its data, which the dry run did not announce).',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    nodes: t.field({ type: ['NodeRef'], description: 'Use either `nodes` or `selector`.' }),
    selector: t.field({ type: MaintenanceSelector }),
    maxUnavailable: t.int({
      description:
        'Most nodes that may be in maintenance, drained or not Ready at once: 1 to 100. Default 1.',
    }),
    proceed: t.field({ type: ProceedOnEnum, description: 'Default GO_AHEAD.' }),
    hook: t.string({ description: 'For HOOK: a name from `maintenanceHooks`.' }),
    returnHook: t.string({
      description:
        'A name from `maintenanceHooks`. It is called for each node once its services and published ports are back, such as to add it to a load balancer again.',
    }),
    settleSeconds: t.int({
      description:
        'Time for a load balancer to notice a change: 0 to 3,600. Skep waits this long after each drain and after each return. Above 0, a published port that does not connect again within `workloadDeadlineSeconds` fails the node with PUBLISHED_PORT_UNREACHABLE; otherwise that is a warning. Default 0.',
    }),
    drainDeadlineSeconds: t.int({ description: 'Limit for each drain: 1 to 86,400. Default 600.' }),
    backDeadlineSeconds: t.int({
      description: 'How long a node may take to come back after the go-ahead: 1 to 86,400. Default 3,600.',
    }),
    workloadDeadlineSeconds: t.int({
      description:
        'How long a node’s services may take to be as complete as before: 1 to 86,400. Default 600. With the override WORKLOAD_INCOMPLETE, the maintenance continues after that, or once their tasks keep failing.',
    }),
    rebalance: t.boolean({
      description:
        'After the last node, spread uneven services as `rebalanceCluster` does. Requires `service:write`. Default false.',
    }),
    managersFirst: t.boolean({
      description:
        'Take the managers before the workers, as an upgrade of Docker Engine needs. Default false.',
    }),
    withCommands: t.boolean({
      description:
        'You run a command for each node, and report it with `command` of `proceedMaintenance`. No node is drained before you ask for it. With REBOOT, a command that no reboot follows within five minutes has failed. Default false.',
    }),
    graceful: t.boolean({
      description:
        'Move tasks before each drain, as `drainNodes` does. A service with local data is pinned to its node instead, so it stops and returns with the node. Default false.',
    }),
  }),
});
operationMutation(proceedMaintenanceMutation, {
  description:
    'Gives drained nodes of a rolling maintenance the go-ahead: the work on their hosts is done. For a named node whose services are not complete yet, it ends that wait if you override WORKLOAD_INCOMPLETE. Codes: NOT_WAITING (the node does not wait for it), NOT_CANCELLABLE (the maintenance has ended), COMMAND_FAILED. Safety check: COMMAND_RUNNING.',
  fields: (t) => ({
    ...controlFields(t),
    nodes: t.field({ type: ['NodeRef'], description: 'Default: all nodes that wait for a go-ahead.' }),
    command: t.field({
      type: CommandEventEnum,
      description:
        'In a maintenance with commands: reports on a command instead of giving the go-ahead. It fails if the maintenance has failed. A START cancels an earlier one that still waits.',
    }),
  }),
});
operationMutation(pauseMaintenanceMutation, {
  description:
    'Pauses a rolling maintenance: no further node begins, nodes already begun are finished. NOT_CANCELLABLE: it has ended.',
  fields: controlFields,
});
operationMutation(resumeMaintenanceMutation, {
  description: 'Continues a paused maintenance. NOT_CANCELLABLE: it has ended.',
  fields: controlFields,
});
