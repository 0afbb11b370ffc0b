// GraphQL types for the progress of a rolling maintenance, which its operation stores per node.
import { builder, deprecateId, withPermission } from '../../../../graphql/builder.ts';
import { OperationRef } from '../../../../operations/schema/operation.ts';
import type { ObservedNode } from '../../../../swarm/clusters/cluster.ts';
import { NodeRoleEnum } from '../../../../swarm/clusters/schema/enums.ts';
import { AvailabilityEnum } from '../../../../swarm/nodes/schema/enums.ts';
import type { ProceedPlan } from '../commands.ts';
import { findNodeAddress } from '../node-address.ts';
import type { MaintenancePlan, NodeMaintenance } from '../plan.ts';
import { getMaintenancePlan } from '../plan.ts';
import { CommandStateEnum, MaintenancePhaseEnum, ProceedOnEnum } from './enums.ts';

const MaintenanceNode = builder.objectRef<NodeMaintenance & { id: string }>('MaintenanceNode').implement({
  description: 'A node whose maintenance has begun. The operation’s `targets` show its result.',
  fields: (t) => ({
    id: t.exposeID('id', { ...deprecateId('nodeId') }),
    nodeId: t.exposeID('id', { description: 'Id of the node.' }),
    phase: t.expose('phase', { type: MaintenancePhaseEnum, description: 'The current or last phase.' }),
    earlier: t.expose('earlier', {
      type: AvailabilityEnum,
      description: 'The availability that the node gets back at the end.',
    }),
    causesOutage: t.boolean({
      description: 'Whether the cluster has no quorum while this manager restarts.',
      resolve: ({ causesOutage }) => causesOutage ?? false,
    }),
    skipsDrain: t.boolean({
      description:
        'Whether the node keeps its tasks, because it is the only node or a drain would stop the Skep server.',
      resolve: ({ skipsDrain }) => skipsDrain ?? false,
    }),
    engineVersionBefore: t.string({
      nullable: true,
      description: 'The version of the node’s engine when its maintenance began. Null if unknown.',
      resolve: ({ engineVersionBefore }) => engineVersionBefore || null,
    }),
    engineVersionAfter: t.string({
      nullable: true,
      description: 'The version of the node’s engine when the node was back. Null before that.',
      resolve: ({ engineVersionAfter }) => engineVersionAfter ?? null,
    }),
    commandState: t.field({
      type: CommandStateEnum,
      nullable: true,
      description: 'Null in a maintenance without commands.',
      resolve: ({ command }) => command?.state ?? null,
    }),
    wentOn: t.string({
      nullable: true,
      description: 'Why the node went on, or who gave the go-ahead. Null before that.',
      resolve: ({ wentOn }) => wentOn?.why ?? null,
    }),
  }),
});

const MaintenanceRef = builder.objectRef<MaintenancePlan>('Maintenance').implement({
  description: 'Progress of a rolling maintenance. Survives a restart of the server.',
  fields: (t) => ({
    maxUnavailable: t.exposeInt('maxUnavailable'),
    proceed: t.expose('proceed', { type: ProceedOnEnum }),
    hasCommands: t.boolean({
      description: 'Whether it was started with `withCommands`.',
      resolve: ({ withCommands }) => withCommands ?? false,
    }),
    pausedBy: t.string({
      nullable: true,
      description: 'Who paused it. Null if not paused.',
      resolve: ({ paused }) => paused?.by ?? null,
    }),
    nodes: t.field({
      type: [MaintenanceNode],
      resolve: ({ works }) => Object.entries(works).map(([id, work]) => ({ id, ...work })),
    }),
  }),
});

builder.objectField(OperationRef, 'maintenance', (t) =>
  t.field({
    type: MaintenanceRef,
    nullable: true,
    ...withPermission(
      'operation:read',
      'Progress of `rollMaintenance`. Null for other operations and in `OperationEvent.operation`; select `currentOperation` there.',
    ),
    resolve: (operation) => getMaintenancePlan(operation),
  }),
);

const StartedNodeRef = builder.objectRef<ObservedNode & { clusterId: string }>('StartedNode').implement({
  description: 'A drained node for which you run your command now.',
  fields: (t) => ({
    nodeId: t.exposeID('id'),
    hostname: t.exposeString('hostname', {
      description: 'The machine chooses it, so never put it into the text of a command.',
    }),
    role: t.expose('role', { type: NodeRoleEnum }),
    address: t.string({
      nullable: true,
      description: 'Its address in the swarm. Null if unknown.',
      resolve: ({ clusterId, id }, _, context) => findNodeAddress(context, clusterId, id),
    }),
  }),
});

builder.objectField(OperationRef, 'startedNode', (t) =>
  t.field({
    type: StartedNodeRef,
    nullable: true,
    ...withPermission(
      'maintenance:run',
      'After `proceedMaintenance` with START has succeeded: the node, or null because the maintenance has succeeded. Null for other operations and in `OperationEvent.operation`.',
    ),
    resolve: ({ action, state, plan, clusterId }, _, { clusters }) => {
      if (action !== 'proceedMaintenance' || state !== 'SUCCEEDED' || !plan || !clusterId) return null;
      const { command, nodeIds } = plan as ProceedPlan;
      const node = command === 'START' && clusters.find(clusterId)?.nodes.get(nodeIds[0] ?? '');
      return node ? { ...node, clusterId } : null;
    },
  }),
);
