// The fields that report who changed a node, when and why.

import { ActorRef } from '../../../audit/schema/record.ts';
import { builder, keysetArgs, toEnumValues, withPermission } from '../../../graphql/builder.ts';
import { paginateByKeyset } from '../../../graphql/pagination.ts';
import { OperationRef } from '../../../operations/schema/operation.ts';
import type { NodeSetting } from '../../clusters/changes/history-entry.ts';
import type { NodeChangeEntry } from '../change-history.ts';
import { toText } from '../history.ts';
import { NodeRef } from './node.ts';

const NodeSettingEnum = builder.enumType('NodeSetting', {
  description: 'A part of a node that users set.',
  values: toEnumValues<NodeSetting>({
    AVAILABILITY: 'The node was drained, paused or activated.',
    ROLE: 'The node was promoted or demoted.',
    LABELS: 'A label was set or removed.',
  }),
});

const NodeChangeRef = builder.objectRef<NodeChangeEntry>('NodeChange').implement({
  description: 'One change of a node’s availability, role or label, made with Skep or with docker.',
  fields: (t) => ({
    field: t.expose('field', { type: NodeSettingEnum }),
    path: t.exposeString('path', { description: '`availability`, `role` or `labels.KEY`.' }),
    old: t.string({
      nullable: true,
      description: 'For example `ACTIVE`. Null if a label was added.',
      resolve: (change) => toText(change.old),
    }),
    new: t.string({
      nullable: true,
      description: 'For example `DRAIN`. Null if a label was removed.',
      resolve: (change) => toText(change.new),
    }),
    at: t.expose('at', { type: 'DateTime', description: 'When Skep saw the change.' }),
    actor: t.expose('actor', {
      type: ActorRef,
      description: 'Its kind is EXTERNAL for a change with docker.',
    }),
    action: t.exposeString('action', {
      nullable: true,
      description:
        'The mutation, such as `drainNodes` or `rollMaintenance`. `cancelOperation` if a cancellation reverted a drain. Null for a change with docker.',
    }),
    reason: t.exposeString('reason', {
      nullable: true,
      description:
        'The reason as the actor gave it. It starts with `fleet ID`, `undo ID` or `rebuild ID` if `applyFleet`, `undoOperation` or `rebuildCluster` made the change; `nodeHistory` omits that.',
    }),
    operation: t.field({
      type: OperationRef,
      nullable: true,
      description:
        'The operation as it is now. It may still be running. Null for a change with docker, and for a pin that an agent has held or released.',
      extensions: { cost: 20 },
      resolve: ({ operationId }, _, { operations }) =>
        operationId === null ? null : operations.find(operationId),
    }),
  }),
});

const NodeChangeConnection = builder.connectionObject({ type: NodeChangeRef, name: 'NodeChangeConnection' });
const isSeq = (value: unknown): value is number => typeof value === 'number' && value === (value | 0);

for (const [name, field] of [
  ['lastAvailabilityChange', 'AVAILABILITY'],
  ['lastRoleChange', 'ROLE'],
] as const)
  builder.objectField(NodeRef, name, (t) =>
    t.field({
      type: NodeChangeRef,
      nullable: true,
      ...withPermission(
        'operation:read',
        `Who gave the node its ${field.toLowerCase()}, when and why. Null if Skep saw no such change, as for a node that joined with it.`,
      ),
      extensions: { cost: 20 },
      resolve: (node, _, { nodeChanges }) => nodeChanges.findLast(node, field),
    }),
  );

builder.objectField(NodeRef, 'changes', (t) =>
  t.field({
    type: NodeChangeConnection,
    nullable: true,
    ...withPermission(
      'operation:read',
      'Changes of availability, role and labels, newest first. `first` or `last`: 0 to 100, default 50. For status changes, see `events`.',
    ),
    extensions: { cost: 200 },
    args: {
      fields: t.arg({ type: [NodeSettingEnum], description: 'Default: all.' }),
      ...keysetArgs(t.arg),
    },
    resolve: (node, { fields, ...page }, { nodeChanges }) =>
      paginateByKeyset(
        page,
        100,
        ({ seq }: NodeChangeEntry) => seq,
        isSeq,
        (range) => nodeChanges.list(node, { fields: fields ?? null, ...range }),
      ),
  }),
);
