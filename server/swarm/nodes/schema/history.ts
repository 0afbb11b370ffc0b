// The nodeHistory query.

import { toLabelList } from '../../../../shared/labels.ts';
import { ActorRef } from '../../../audit/schema/record.ts';
import { builder, keysetArgs, toEnumValues, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { nodeFilterField } from '../../../graphql/node-filter.ts';
import { paginateByKeyset } from '../../../graphql/pagination.ts';
import { OperationRef } from '../../../operations/schema/operation.ts';
import { findVisibleOperation } from '../../../operations/schema/visible-operations.ts';
import { invalidInput } from '../../../platform/failure.ts';
import { unknownToken } from '../../clusters/changes/history-entry.ts';
import { toFingerprint } from '../../clusters/cluster.ts';
import type { HistoryEntry, HistoryKind } from '../history.ts';
import type { HistoryFilter, HistoryPosition } from '../history-query.ts';
import { AvailabilityEnum } from './enums.ts';
import { assertMaxLength, listMachineIds, machinesDescription } from './find-machines.ts';
import { LabelRef } from './node.ts';

const maxValues = 20;

const NodeHistoryKindEnum = builder.enumType('NodeHistoryKind', {
  description: 'What happened to a node.',
  values: toEnumValues<HistoryKind>({
    JOINED: 'The node joined a swarm, created it, or is the manager from which it was recovered.',
    LEFT: 'The engine left the swarm, which lists the node until it is removed. Only known for a host with an agent.',
    REMOVED: 'The swarm no longer lists the node, or was dissolved.',
    ROLE: 'The node was promoted or demoted.',
    AVAILABILITY: 'The node was drained, paused or activated.',
    LABEL: 'A label was added, changed or removed.',
  }),
});

const NodeHistoryFilter = builder.inputType('NodeHistoryFilter', {
  description:
    'All conditions must match. Names ignore case. NOT_FOUND: an unknown name or machine. AMBIGUOUS_REFERENCE: a name fits several objects.',
  fields: (t) => ({
    cluster: t.id(),
    node: t.field(nodeFilterField),
    machines: t.stringList({ description: machinesDescription }),
    kinds: t.field({ type: [NodeHistoryKindEnum], description: 'Any of these kinds.' }),
    labelKeys: t.stringList({ description: `Changes of any of these labels; at most ${maxValues}.` }),
    newValues: t.stringList({
      description: `Any of these roles, availabilities or values of labels, in any letter case; at most ${maxValues}. \`["drain", "manager"]\` finds all drains and promotions, and the nodes that joined drained or as managers.`,
    }),
    tokenFingerprints: t.stringList({
      description: `Joins with any of these join tokens; at most ${maxValues}. Add \`${unknownToken}\` for the joins with \`isTokenUnknown\`, which may have used the token too.`,
    }),
    actors: t.stringList({
      description: `Any of these keys or users, by id or name, or \`external\` for changes with docker; at most ${maxValues}.`,
    }),
    since: t.field({ type: 'DateTime', description: 'At or after this time.' }),
    until: t.field({ type: 'DateTime', description: 'Before this time.' }),
  }),
});

const NodeHistoryEntryRef = builder.objectRef<HistoryEntry>('NodeHistoryEntry').implement({
  description: 'One change of a node, made with Skep or with docker.',
  fields: (t) => ({
    id: t.id({ resolve: ({ id }) => String(id) }),
    at: t.expose('at', {
      type: 'DateTime',
      description:
        'When Skep saw the change. For a node that joined before Skep knew its cluster, when it joined. For a change during a gap, Docker’s time if it still had the event. A leave that Skep learned of late has the time just before the host’s next join.',
    }),
    kind: t.expose('kind', { type: NodeHistoryKindEnum }),
    clusterId: t.exposeID('clusterId'),
    nodeId: t.exposeID('nodeId'),
    hostId: t.exposeID('hostId', { nullable: true, description: 'Null for a node without an agent.' }),
    machineName: t.exposeString('machineName', {
      description: 'The name of the host at that time, or else the hostname of the node.',
    }),
    labelKey: t.exposeString('labelKey', { nullable: true, description: 'Set for LABEL.' }),
    old: t.exposeString('old', {
      nullable: true,
      description: 'For example `ACTIVE`. Null if a label was added, and for JOINED, LEFT and REMOVED.',
    }),
    new: t.exposeString('new', {
      nullable: true,
      description:
        'For example `DRAIN`. For JOINED, the role. Null if a label was removed, and for LEFT and REMOVED.',
    }),
    availability: t.field({
      type: AvailabilityEnum,
      nullable: true,
      description: 'For JOINED, the availability with which the node joined.',
      resolve: ({ details }) => details.availability,
    }),
    labels: t.field({
      type: [LabelRef],
      nullable: true,
      description:
        'For JOINED, the labels with which the node joined. Each one that Skep sets is also an entry.',
      resolve: ({ details: { labels } }) => labels && toLabelList(labels),
    }),
    tokenFingerprint: t.string({
      nullable: true,
      description:
        'For JOINED, the `fingerprint` of the join token: the first 12 hex digits of its SHA-256. Null if it is unknown, or if Skep created or recovered the swarm with this node.',
      resolve: ({ joinToken }) => (joinToken === unknownToken ? null : joinToken),
    }),
    isTokenUnknown: t.boolean({
      description:
        'Whether this is a join whose token Skep cannot know: one with docker during a gap or within seconds of a rotation, one from before Skep knew the cluster, or one that Skep 0.6.0 or earlier recorded. A rotation right after a join with docker can still make it true.',
      resolve: ({ joinToken }) => joinToken === unknownToken,
    }),
    forced: t.boolean({
      nullable: true,
      description: 'For LEFT and REMOVED, whether Skep used force. Null if that is unknown, as with docker.',
      resolve: ({ details }) => details.isForced,
    }),
    isSuperseded: t.boolean({
      description:
        'Whether this was an old node: its machine had already joined the cluster again as another one.',
      resolve: ({ details }) => details.isSuperseded === true,
    }),
    actor: t.expose('actor', {
      type: ActorRef,
      description: 'Its kind is EXTERNAL for a change with docker.',
    }),
    reason: t.exposeString('reason', { nullable: true, description: 'The reason as the actor gave it.' }),
    action: t.exposeString('action', {
      nullable: true,
      description: 'The mutation, such as `drainNodes` or `cancelOperation`. Null for a change with docker.',
    }),
    operationId: t.exposeID('operationId', { nullable: true, description: 'Null for a change with docker.' }),
    operation: t.field({
      type: OperationRef,
      nullable: true,
      description:
        'The operation as it is now. Null for a change with docker, and once the operation is deleted.',
      extensions: { cost: 20 },
      resolve: ({ operationId }, _, context) => findVisibleOperation(context, operationId),
    }),
    parentOperationId: t.exposeID('parentOperationId', {
      nullable: true,
      description:
        'The fleet document, undo, rebuild, replacement or decommission of which the operation is a step.',
    }),
    parentOperation: t.field({
      type: OperationRef,
      nullable: true,
      description: 'The operation of `parentOperationId` as it is now. Null once it is deleted.',
      extensions: { cost: 20 },
      resolve: ({ parentOperationId }, _, context) => findVisibleOperation(context, parentOperationId),
    }),
    summary: t.exposeString('summary', {
      description: 'What happened, without the actor, such as `drained web-1`. The wording may change.',
    }),
  }),
});

const NodeHistoryEntryConnection = builder.connectionObject({
  type: NodeHistoryEntryRef,
  name: 'NodeHistoryEntryConnection',
});

const toKey = ({ at, id }: HistoryEntry): string => `${at.getTime()}:${id}`;
const isKey = (value: unknown): value is string =>
  typeof value === 'string' && /^\d{1,14}:-?\d{1,15}$/.test(value);
const parseKey = (key: string | null): HistoryPosition | null => {
  if (key === null) return null;
  const [time = 0, id = 0] = key.split(':').map(Number);
  return { at: new Date(time), id };
};

type Scope = readonly string[] | null;

const resolveActorIds = async (
  context: Context,
  actors: readonly string[],
  scope: Scope,
): Promise<string[]> => {
  const ids: string[] = [];
  for (const actor of new Set(actors)) ids.push((await context.resolveAuditFilter({ actor }, scope)).actor);
  return ids;
};

/** The error does not quote the value, which may be the token itself. */
const parseTokenFingerprint = (text: string): string => {
  const value = text.trim().toLowerCase();
  if (value === unknownToken) return value;
  if (/^[\da-f]{12,64}$/.test(value)) return toFingerprint(value);
  throw invalidInput(
    'filter.tokenFingerprints',
    'this is not the fingerprint of a join token',
    `use the first 12 hex digits of the token’s SHA-256, or ${unknownToken}`,
  );
};

const resolveFilter = async (
  context: Context,
  {
    cluster,
    node,
    machines,
    actors,
    kinds,
    tokenFingerprints,
    ...rest
  }: typeof NodeHistoryFilter.$inferInput,
): Promise<HistoryFilter> => {
  for (const [field, values] of Object.entries({
    actors,
    tokenFingerprints,
    labelKeys: rest.labelKeys,
    newValues: rest.newValues,
  }))
    assertMaxLength(field, values, maxValues);
  const scope = context.principals.getClusterScope(context.requester.actor, 'operation:read', false);
  const { cluster: clusterId } = await context.resolveAuditFilter({ cluster }, scope);
  const clusterIds = clusterId == null ? scope : [clusterId].filter((id) => scope?.includes(id) ?? true);
  return {
    ...rest,
    clusterIds,
    joinTokens: tokenFingerprints?.map(parseTokenFingerprint),
    machineIds: await listMachineIds(context, { node, machines, cluster: clusterId }, clusterIds),
    actorIds: actors && (await resolveActorIds(context, actors, scope)),
    fields: kinds?.map((kind) => (kind === 'LABEL' ? 'LABELS' : kind)),
  };
};

builder.queryField('nodeHistory', (t) =>
  t.field({
    type: NodeHistoryEntryConnection,
    ...withPermission(
      'operation:read',
      'The joins, leaves and removals of nodes and the changes of their roles, availability and labels, newest first, also of nodes and clusters that are gone. `first` or `last`: 0 to 100, default 50. There is no total count.',
    ),
    args: { filter: t.arg({ type: NodeHistoryFilter }), ...keysetArgs(t.arg) },
    resolve: async (_, { filter: named, ...page }, context) => {
      const filter = await resolveFilter(context, named ?? {});
      return paginateByKeyset(page, 100, toKey, isKey, ({ above, below, ...range }) =>
        context.nodeHistory.list(filter, { ...range, above: parseKey(above), below: parseKey(below) }),
      );
    },
  }),
);
