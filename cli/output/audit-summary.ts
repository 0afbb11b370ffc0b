// `skep audit --summary`: selects the records that are changes, and formats each as a sentence.
import { describeRecord, formatRecordActor, isChange } from '../../shared/activity/describe-record.ts';
import {
  type AuditFilter,
  AuditLogDocument,
  type AuditRecordFieldsFragment,
} from '../generated/documents.ts';
import { fetchFirstNodes } from '../pagination.ts';
import type { Session } from '../session.ts';

/** An action that the user asked for is listed even if it changes nothing. */
export const isSummarized = (record: AuditRecordFieldsFragment, { action }: AuditFilter): boolean =>
  action ? record.phase !== 'INTENT' : isChange(record);

export const toSummaryFilter = (filter: AuditFilter): AuditFilter =>
  filter.action ? filter : { ...filter, phase: ['OUTCOME', 'OBSERVED'] };

/** Returns the newest `count` records that `includes` accepts, oldest first. */
export const readLastRecords = async (
  session: Session,
  filter: AuditFilter,
  count: number,
  includes: (record: AuditRecordFieldsFragment) => boolean,
): Promise<AuditRecordFieldsFragment[]> => {
  const records = await fetchFirstNodes(
    count,
    async (page) => (await session.request(AuditLogDocument, { filter, ...page })).auditLog,
    includes,
  );
  return records.reverse();
};

export const formatSummary = (record: AuditRecordFieldsFragment): string => {
  const { reason, outcome, phase, failure } = record;
  const hasFailed = phase === 'DENIED' || (outcome !== null && outcome !== 'SUCCEEDED');
  return [
    `${formatRecordActor(record)} ${describeRecord(record, 'full')}`,
    reason ? `: "${reason}"` : '',
    hasFailed ? ` [${[outcome ?? phase, failure?.code].filter(Boolean).join(' ')}]` : '',
  ].join('');
};
