// The sentences of `skep audit`: selects the records that are changes, and formats each as a sentence.
import {
  appendValues,
  formatRecordActor,
  isChange,
  summarizeRecord,
} from '../../shared/activity/describe-record.ts';
import type { Verbosity } from '../../shared/activity/summarize-values.ts';
import { isMutation } from '../../shared/activity/verbs.ts';
import { formatTime } from '../../shared/format-time.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { sh } from '../../shared/shell-quote.ts';
import { getOwnReason } from '../../shared/step-reason.ts';
import {
  type AuditFilter,
  AuditLogDocument,
  type AuditRecordFieldsFragment,
} from '../generated/documents.ts';
import { fetchLimitedNodes } from '../pagination.ts';
import type { Session } from '../session.ts';
import { getStateStyle } from './state-style.ts';
import type { Span } from './style.ts';

type AuditRecord = AuditRecordFieldsFragment;

/** Records that the user selected like this are listed even if they change nothing, such as a read of a token. */
const listsAllPhases = ({ action, actions, isRefused, includeCreatedKeys }: AuditFilter): boolean =>
  Boolean(action || actions || isRefused || includeCreatedKeys);

/** A maintenance is also listed when it begins, because its nodes can be drained for hours before it ends. */
export const isSummarized = (record: AuditRecord, filter: AuditFilter): boolean => {
  if (record.phase === 'INTENT') return record.action === 'rollMaintenance';
  if (listsAllPhases(filter)) return true;
  return isChange(record) && (record.phase !== 'DENIED' || isMutation(record.action));
};

export const toSummaryFilter = (filter: AuditFilter): AuditFilter =>
  listsAllPhases(filter) ? filter : { ...filter, phase: ['INTENT', 'OUTCOME', 'OBSERVED', 'DENIED'] };

/** Leaves out the steps of a parent that is listed itself. Records must be passed newest first. */
export const createStepFolder = () => {
  const listedIds = new Set<string>();
  const parentIds = new Set<string | null>();
  return {
    includes: ({ operationId, parentOperationId }: AuditRecord): boolean => {
      const isFolded = !!parentOperationId && listedIds.has(parentOperationId);
      if (isFolded) parentIds.add(parentOperationId);
      else if (operationId !== null) listedIds.add(operationId);
      return !isFolded;
    },
    formatHint: ({ operationId }: AuditRecord): string =>
      operationId && parentIds.has(operationId) ? sh` [steps: skep op show ${operationId}]` : '',
  };
};

/** Returns the newest `count` records that `includes` accepts, oldest first. */
export const readLastRecords = async (
  session: Session,
  filter: AuditFilter,
  count: number,
  includes: (record: AuditRecord) => boolean,
): Promise<{ records: AuditRecord[]; hasOlder: boolean }> => {
  const { nodes, hasMore } = await fetchLimitedNodes(
    count,
    async (page) => (await session.request(AuditLogDocument, { filter, ...page })).auditLog,
    includes,
  );
  return { records: nodes.reverse(), hasOlder: hasMore };
};

/** Servers up to 0.3.0 return no sentences. */
const getSentence = (record: AuditRecord, verbosity: Verbosity): string => {
  const { summaryParts: parts } = record;
  if (parts) return appendValues(parts.text, verbosity === 'full' ? parts.values : parts.briefValues);
  const { text, values } = summarizeRecord(record, verbosity);
  return appendValues(text, values);
};

const formatChange = (record: AuditRecord, verbosity: Verbosity): string => {
  const reason = getOwnReason(record);
  return `${formatRecordActor(record)} ${getSentence(record, verbosity)}${reason ? `: "${reason}"` : ''}`;
};

/** Returns an empty text for a success. */
const formatOutcome = ({ outcome, phase, failure }: AuditRecord): string => {
  const hasFailed = phase === 'DENIED' || (outcome !== null && outcome !== 'SUCCEEDED');
  return hasFailed ? ` [${[outcome ?? phase, failure?.code].filter(Boolean).join(' ')}]` : '';
};

export const formatSummary = (record: AuditRecord): string =>
  formatChange(record, 'full') + formatOutcome(record);

/** The line that a person reads. */
export const formatStyledSummary = (record: AuditRecord, verbosity: Verbosity): Span[] => [
  { text: formatTime(record.at), style: 'dim' },
  `  ${toSingleLine(formatChange(record, verbosity))}`,
  { text: formatOutcome(record), style: getStateStyle(record.outcome ?? record.phase) },
];
