// GraphQL types for log lines, and the arguments that select whose logs are read.

import { builder, deprecateId, type FieldArgBuilder } from '../../../../graphql/builder.ts';
import type { Context } from '../../../../graphql/context.ts';
import { needsPermission } from '../../../../operations/needs-permission.ts';
import { Failure, invalidInput } from '../../../../platform/failure.ts';
import { findCluster, listClustersInScope } from '../../../../swarm/clusters/find.ts';
import { findSelectedStack, isSelectable, type LogSelection, type PlacedTask } from '../find-tasks.ts';
import type { LogEntry, LogQuery } from '../read-logs.ts';
import type { AuditedAccess } from '../record-access.ts';
import type { LogNotice } from '../task-log.ts';

const StreamEnum = builder.enumType('LogStream', {
  description: 'A task with a terminal writes everything to STDOUT.',
  values: { STDOUT: { value: 1 }, STDERR: { value: 2 } } as const,
});

const LogTaskRef = builder.objectRef<PlacedTask>('LogTask').implement({
  description: 'The task that wrote a line.',
  fields: (t) => ({
    id: t.exposeID('id', deprecateId('taskId')),
    taskId: t.exposeID('id'),
    serviceId: t.exposeID('serviceId'),
    service: t.exposeString('service', { description: 'Name of its service.' }),
    slot: t.exposeInt('slot', { nullable: true, description: 'Null for global services.' }),
    nodeId: t.exposeID('nodeId'),
    node: t.exposeString('node', { description: 'Hostname of its node.' }),
  }),
});

export const LogLineRef = builder.objectRef<LogEntry>('LogLine').implement({
  description: 'One line of a log.',
  fields: (t) => ({
    at: t.exposeString('at', { description: 'ISO 8601 time in UTC, to the nanosecond.' }),
    stream: t.field({ type: StreamEnum, resolve: ({ stream }) => stream }),
    text: t.exposeString('text', {
      description:
        'As written, without the end of line. It can hold control characters; bytes that are not UTF-8 are replaced. Lines over 2 MiB are split.',
    }),
    task: t.field({ type: LogTaskRef, resolve: ({ origin }) => origin }),
  }),
});

export const LogNoticeRef = builder.objectRef<LogNotice>('LogNotice').implement({
  description: 'Why lines are missing, for example because a node does not answer.',
  fields: (t) => ({
    code: t.exposeString('code', {
      description: 'A failure code, such as HOST_OFFLINE.',
    }),
    message: t.exposeString('message'),
    node: t.exposeString('node', { description: 'Hostname of the node; empty if it is not about one.' }),
  }),
});

/** Exactly one of `service`, `task`, `stack` and `node` must be set. */
export const logSelectionArgs = (arg: FieldArgBuilder) => ({
  cluster: arg.id({ required: true }),
  service: arg.string({ description: 'Id or exact name.' }),
  task: arg.string({
    description: 'Id, the beginning of an id, or `web.1` for the newest task of that slot.',
  }),
  stack: arg.string({ description: 'Name of a stack from `docker stack deploy`.' }),
  node: arg({ type: 'NodeRef', description: 'All tasks on this node.' }),
  since: arg({ type: 'DateTime', description: 'Only lines from this time on.' }),
  until: arg({ type: 'DateTime', description: 'Only lines before this time.' }),
  contains: arg.string({ description: 'Only lines with this text. Ignores case.' }),
  details: arg.boolean({
    description: 'Put the labels and variables that the log driver adds before each text. Default false.',
  }),
});

type SelectionArgs = {
  cluster: string;
  service?: string | null | undefined;
  task?: string | null | undefined;
  stack?: string | null | undefined;
  node?: string | null | undefined;
  since?: Date | null | undefined;
  until?: Date | null | undefined;
  contains?: string | null | undefined;
  details?: boolean | null | undefined;
};

const maxContainsLength = 1_000;
/** Formats a time as the engine does, with nanoseconds. */
const toEngineTimestamp = (date: Date | null | undefined): string | null =>
  date ? `${date.toISOString().slice(0, 23)}000000Z` : null;

/** Whether the cluster is in the caller's scope. */
export const isClusterVisible = ({ clusters, scopeOf, requester }: Context, cluster: string): boolean =>
  listClustersInScope(clusters, scopeOf(requester)).some(({ id }) => id === cluster);

/** @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE, BAD_USER_INPUT, FORBIDDEN */
export const toLogQuery = (
  context: Context,
  args: SelectionArgs,
): { query: Omit<LogQuery, 'after' | 'tail' | 'follow'>; access: AuditedAccess } => {
  const { clusters, scopeOf, requester, findNodes, principals } = context;
  const { id: clusterId } = findCluster(clusters, args.cluster, scopeOf, requester);
  const { service, task, stack, node, contains } = args;
  const selectors = Object.entries({ service, task, stack, node }).filter(([, ref]) => ref != null);
  const [[kind, ref] = ['', ''], second] = selectors;
  if (!ref || second) throw new Failure('BAD_USER_INPUT', 'name one service, task, stack or node');
  if ((contains?.length ?? 0) > maxContainsLength)
    throw invalidInput('contains', `contains has more than ${maxContainsLength} characters`);
  const selection: LogSelection = {
    kind: kind.toUpperCase() as LogSelection['kind'],
    ref: kind === 'node' ? findNodes.one(ref, clusterId, requester).node.id : ref,
    stacks: principals.getStackScope(requester.actor, 'log:read', clusterId),
  };
  const { actor } = requester;
  const visible = { ...selection, stacks: principals.getStackScope(actor, 'cluster:read', clusterId) };
  if (
    selection.stacks !== null &&
    !isSelectable(context.state, clusterId, selection) &&
    isSelectable(context.state, clusterId, visible)
  ) {
    const place = { cluster: clusterId, stack: findSelectedStack(context.state, clusterId, visible) };
    throw needsPermission(context, actor, place, `reading the logs of ${ref}`, 'log:read');
  }
  return {
    query: {
      clusterId,
      selection,
      since: toEngineTimestamp(args.since),
      until: toEngineTimestamp(args.until),
      contains: contains || null,
      details: args.details ?? false,
    },
    access: {
      action: 'readLogs',
      clusterId,
      stack: findSelectedStack(context.state, clusterId, selection),
      target: { kind: selection.kind, id: null, name: ref },
    },
  };
};
