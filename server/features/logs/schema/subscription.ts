// The subscription for lines as they are written, or for many past ones: as fast as the subscriber takes them.

import { onAccessEnd } from '../../../graphql/access-end.ts';
import { builder, guarded } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { Failure } from '../../../platform/failure.ts';
import { readCursor } from '../cursor.ts';
import type { Asked, LogBatch } from '../read-logs.ts';
import { askedOf, isVisible, LogLineRef, LogNoticeRef, selectionArgs } from './logs.ts';

const LogBatchRef = builder.objectRef<LogBatch>('LogBatch').implement({
  description: 'Lines that came together, at most 1,000.',
  fields: (t) => ({
    lines: t.field({ type: [LogLineRef], resolve: ({ lines }) => lines }),
    notices: t.field({ type: [LogNoticeRef], resolve: ({ notices }) => notices }),
    cursor: t.exposeString('cursor', { description: 'Pass it as `after` to go on behind these lines.' }),
  }),
});

/** A failure is the last item: why there is no more. Null: the caller sees no such cluster. */
type Item = LogBatch | Failure | null;

async function* nothing(): AsyncGenerator<Item> {
  yield null;
}

async function* read(context: Context, asked: Asked, ended: AbortController): AsyncGenerator<Item> {
  const { holders, requester } = context;
  let isOver = false;
  const forget = onAccessEnd(context, context, () => {
    isOver = true;
    ended.abort();
  });
  try {
    for await (const batch of context.readLogs(asked, ended.signal)) {
      if (!holders.authorize(requester.actor, 'log:read', asked.clusterId))
        throw new Failure('FORBIDDEN', 'you no longer have the permission log:read', 'ask an admin');
      yield batch;
    }
    if (isOver) yield new Failure('UNAUTHENTICATED', 'the key or session has ended', 'sign in again');
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    yield error;
  } finally {
    forget();
  }
}

builder.subscriptionField('logLines', (t) =>
  t.field({
    type: LogBatchRef,
    nullable: true,
    ...guarded(
      'log:read',
      'Lines of a service, task, stack or node, merged by time, many per message: first past ones, then new ones as they are written, also of tasks that start later. Reading continues after a lost connection to an agent; notices name nodes that do not answer. Each reading is recorded in the audit log. Null if the cluster does not exist or you may not see it.',
    ),
    args: {
      ...selectionArgs(t.arg),
      tail: t.arg.int({ description: 'Number of past lines of each task. Default: all.' }),
      follow: t.arg.boolean({ description: 'Continue with new lines. Default true.' }),
      after: t.arg.string({ description: 'Cursor of a batch. `tail` does not apply again.' }),
    },
    subscribe: async (_, { tail, follow, after, ...given }, context: Context) => {
      if (!isVisible(context, given.cluster)) return nothing();
      if (tail != null && (tail < 0 || tail > 1_000_000))
        throw new Failure('BAD_USER_INPUT', 'tail must be between 0 and 1,000,000', 'leave it out for all');
      const { asked, access } = askedOf(context, given);
      const cursor = after ? readCursor(after) : null;
      await (cursor ? context.recordAccess.again : context.recordAccess)(context.requester, access);
      const ended = new AbortController();
      const items = read(
        context,
        { ...asked, tail: tail ?? null, follow: follow ?? true, after: cursor },
        ended,
      );
      // A generator's own return() waits for the item that it is waiting for.
      const end = (): Promise<IteratorResult<Item>> => {
        ended.abort();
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
