// The text in which Activity searches: all that an expanded row shows, not only its summary.
import { formatRecordActor } from '../../../shared/activity/describe-record.ts';
import { groupChangesByTarget } from '../../../shared/activity/target-changes.ts';
import { formatValueChange } from '../../../shared/activity/value-changes.ts';
import type { AuditRecord } from './use-audit-log.ts';

/** Each keystroke searches all loaded records. */
const cache = new WeakMap<AuditRecord, string>();

export const getSearchText = (record: AuditRecord): string => {
  const text =
    cache.get(record) ??
    [
      ...[
        record.actor.name,
        formatRecordActor(record),
        record.reason,
        record.action,
        record.failure?.message,
      ],
      record.summary,
      ...record.targets.map(({ name }) => name),
      ...groupChangesByTarget(record).flatMap(({ changes }) => changes.map(formatValueChange)),
    ].join(' ');
  cache.set(record, text);
  return text;
};
