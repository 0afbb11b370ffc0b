// The query for past log lines, paginated from newest to oldest.
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { validatePageSize } from '../../../../graphql/pagination.ts';
import { invalidInput } from '../../../../platform/failure.ts';
import type { LogEntry } from '../read-logs.ts';
import type { LogNotice } from '../task-log.ts';
import { isClusterVisible, LogLineRef, LogNoticeRef, logSelectionArgs, toLogQuery } from './logs.ts';

type Page = { lines: readonly LogEntry[]; notices: readonly LogNotice[]; before: string | null };

const LogPage = builder.objectRef<Page>('LogPage').implement({
  description: 'Past lines in the order of their times.',
  fields: (t) => ({
    lines: t.field({ type: [LogLineRef], resolve: ({ lines }) => [...lines] }),
    notices: t.field({ type: [LogNoticeRef], resolve: ({ notices }) => [...notices] }),
    before: t.exposeString('before', {
      nullable: true,
      description: 'Pass it as `before` to get older lines. Null: there are none.',
    }),
  }),
});

const isEngineTimestamp = (text: string): boolean => /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z$/.test(text);

builder.queryField('logs', (t) =>
  t.field({
    type: LogPage,
    nullable: true,
    ...withPermission(
      'log:read',
      'The last lines of a service, task, stack or node, read on the hosts where the tasks ran. Includes ended tasks while their containers exist. `last`: 1 to 1,000. Logs are not stored. Each reading is recorded in the audit log; further pages are part of it. Null if the cluster does not exist or you may not see it.',
    ),
    extensions: { cost: 500 },
    args: {
      ...logSelectionArgs(t.arg),
      last: t.arg.int({ defaultValue: 200 }),
      before: t.arg.string({ description: 'Only lines before those of this page.' }),
    },
    resolve: async (_, { last, before, ...args }, context): Promise<Page | null> => {
      if (!isClusterVisible(context, args.cluster)) return null;
      // An empty page would have no line to continue from.
      const size = validatePageSize('last', last ?? 200, 1_000, 1);
      if (before != null && !isEngineTimestamp(before))
        throw invalidInput('before', 'this cursor does not belong to logs', 'use before from a page');
      const { query, access } = toLogQuery(context, args);
      await (before == null ? context.recordAccess : context.recordAccess.unlessRecent)(
        context.requester,
        access,
      );
      const until = [query.until, before].filter((at) => at != null).sort()[0] ?? null;
      const pageQuery = { ...query, until, tail: size, follow: false, after: null };
      let lines: LogEntry[] = [];
      const notices: LogNotice[] = [];
      let isFull = false;
      for await (const batch of context.readLogs(pageQuery, new AbortController().signal)) {
        notices.push(...batch.notices);
        lines.push(...batch.lines);
        isFull ||= lines.length >= size;
        if (lines.length > 10 * size) lines = takeNewest(lines, size);
      }
      lines = takeNewest(lines, size);
      return { lines, notices, before: isFull ? (lines[0]?.at ?? null) : null };
    },
  }),
);

/** Lines with the same timestamp stay on one page, because the next page ends before that timestamp. */
const takeNewest = (lines: LogEntry[], size: number): LogEntry[] => {
  let from = Math.max(0, lines.length - size);
  while (from > 0 && lines[from - 1]?.at === lines[from]?.at) from -= 1;
  return lines.slice(from);
};
