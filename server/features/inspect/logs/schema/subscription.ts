// The subscription for live log lines or large ranges of past ones. It sends only as fast as the subscriber
// reads.

import { isDeepStrictEqual } from 'node:util';
import { createAccessEndFailure, onAccessEnd } from '../../../../graphql/access-end.ts';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import type { Context } from '../../../../graphql/context.ts';
import { Failure, invalidInput } from '../../../../platform/failure.ts';
import { decodeLogCursor } from '../cursor.ts';
import type { LogBatch, LogQuery } from '../read-logs.ts';
import { isClusterVisible, LogLineRef, LogNoticeRef, logSelectionArgs, toLogQuery } from './logs.ts';

const LogBatchRef = builder.objectRef<LogBatch>('LogBatch').implement({
  description: 'Lines that came together, at most 1,000.',
  fields: (t) => ({
    lines: t.field({ type: [LogLineRef], resolve: ({ lines }) => lines }),
    notices: t.field({ type: [LogNoticeRef], resolve: ({ notices }) => notices }),
    activeNotices: t.expose('activeNotices', {
      type: [LogNoticeRef],
      description: 'All notices of this subscription so far, except those about nodes that answer again.',
    }),
    cursor: t.exposeString('cursor', { description: 'Pass it as `after` to go on behind these lines.' }),
  }),
});

/**
 * A failure is the last item and explains why the stream ended. Null means that the cluster is not visible to
 * the caller.
 */
type Item = LogBatch | Failure | null;

async function* yieldNull(): AsyncGenerator<Item> {
  yield null;
}

async function* streamBatches(
  context: Context,
  query: LogQuery,
  controller: AbortController,
): AsyncGenerator<Item> {
  const { principals, requester } = context;
  let accessFailure: Failure | null = null;
  const unsubscribe = onAccessEnd(context, context, (reason) => {
    accessFailure = createAccessEndFailure(context, reason);
    controller.abort();
  });
  try {
    for await (const batch of context.readLogs(query, controller.signal)) {
      if (accessFailure) break;
      // The grants can change between the selection and the first read, before anything listens for that.
      const stacks = principals.getStackScope(requester.actor, 'log:read', query.clusterId);
      if (!isDeepStrictEqual(stacks, query.selection.stacks))
        throw createAccessEndFailure(context, 'GRANTS_CHANGED');
      yield batch;
    }
    if (accessFailure) yield accessFailure;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    yield error;
  } finally {
    unsubscribe();
  }
}

builder.subscriptionField('logLines', (t) =>
  t.field({
    type: LogBatchRef,
    nullable: true,
    ...withPermission(
      'log:read',
      'Lines of a service, task, stack or node, merged by time, many per message: first past ones, then new ones as they are written, also of tasks that start later. Reading continues after a lost connection to an agent; notices name nodes that do not answer. Each reading is recorded in the audit log. Null if the cluster does not exist or you may not see it.',
    ),
    args: {
      ...logSelectionArgs(t.arg),
      tail: t.arg.int({ description: 'Number of past lines of each task. Default: all.' }),
      follow: t.arg.boolean({ description: 'Continue with new lines. Default true.' }),
      after: t.arg.string({ description: 'Cursor of a batch. `tail` does not apply again.' }),
    },
    subscribe: async (_, { tail, follow, after, ...args }, context: Context) => {
      if (!isClusterVisible(context, args.cluster)) return yieldNull();
      if (tail != null && (tail < 0 || tail > 1_000_000))
        throw invalidInput('tail', 'tail must be between 0 and 1,000,000', 'leave it out for all');
      const { query, access } = toLogQuery(context, args);
      const cursor = after ? decodeLogCursor(after) : null;
      await (cursor ? context.recordAccess.unlessRecent : context.recordAccess)(context.requester, access);
      const controller = new AbortController();
      const items = streamBatches(
        context,
        { ...query, tail: tail ?? null, follow: follow ?? true, after: cursor },
        controller,
      );
      // Abort first, because a generator's return() waits for the pending next().
      const end = (): Promise<IteratorResult<Item>> => {
        controller.abort();
        return items.return(undefined);
      };
      const iterator: AsyncIterableIterator<Item> = {
        next: () => items.next(),
        return: end,
        throw: end,
        [Symbol.asyncIterator]: () => iterator,
      };
      return iterator;
    },
    resolve: (item: Item) => {
      if (item instanceof Failure) throw item;
      return item;
    },
  }),
);
