// The Activity page: operations in progress, and the audit log with the actor and reason of each change.
import '../style/activity.css';
import { Fragment, useEffect } from 'react';
import { useSearchParams } from 'wouter';
import { type AuditFilter, type AuditPhase, RunningDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Choice } from '../ui/field.tsx';
import { matchesQuery } from '../ui/filter.tsx';
import { Menu } from '../ui/menu.tsx';
import { EmptyState, ErrorList, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { useQueryParam } from '../ui/use-query-param.ts';
import { ActiveOperationRow, AuditRecordRow } from './activity-row.tsx';
import { describeRecord } from './rows.tsx';
import { type AuditRecord, useAuditLog } from './use-audit-log.ts';
import { VerifyDialog } from './verify-dialog.tsx';

type RecordGroup = {
  id: string;
  title: string;
  phases?: readonly AuditPhase[];
  includes?: (record: AuditRecord) => boolean;
};

/** Signing in and out changes nothing, so those records appear in the Access group. */
const isChange = ({ action }: { action: string }): boolean => !/^sign(In|Out)$/.test(action);

const defaultGroup: RecordGroup = { id: '', title: 'All', includes: isChange };
const groups: readonly RecordGroup[] = [
  defaultGroup,
  { id: 'people', title: 'People', includes: ({ actor }) => actor.kind === 'PERSON' },
  { id: 'keys', title: 'API keys', includes: ({ actor }) => actor.kind === 'API_KEY' },
  { id: 'outside', title: 'Outside Skep', includes: ({ actor }) => actor.kind === 'EXTERNAL' },
  { id: 'failed', title: 'Failed', includes: ({ outcome }) => outcome !== null && outcome !== 'SUCCEEDED' },
  {
    id: 'access',
    title: 'Access',
    phases: ['ACCESS', 'SECRET_READ', 'AUDIT_EXPORT', 'DENIED', 'OBSERVED'],
    includes: (record) => record.phase !== 'OBSERVED' || !isChange(record),
  },
];

/** Exact-match filters that links can set in the URL, such as `?target=…`. */
const filterParams = ['target', 'actor', 'operation', 'action', 'outcome', 'cluster', 'from', 'to'] as const;

const toAuditFilter = (search: URLSearchParams, { phases }: RecordGroup): AuditFilter => {
  const requestedPhases = search.get('phase')?.split(',') as AuditPhase[] | undefined;
  const entries = filterParams.flatMap((name) => (search.get(name) ? [[name, search.get(name)]] : []));
  return {
    ...Object.fromEntries(entries),
    phase: requestedPhases ?? [...(phases ?? ['OUTCOME', 'OBSERVED'])],
  };
};

const getSearchText = (record: AuditRecord): string =>
  [
    ...[record.actor.name, describeRecord(record), record.reason, record.action],
    ...record.targets.map(({ name }) => name),
  ].join(' ');

/** More records load automatically until this many rows are visible or `maxAutoLoadedRecords` is reached. */
const minVisibleRows = 20;
const maxAutoLoadedRecords = 1_000;

const formatDay = (at: string): string => {
  const date = new Date(at);
  const today = new Date();
  const text = date.toLocaleDateString('en-GB', { weekday: 'long', day: 'numeric', month: 'long' });
  return date.toDateString() === today.toDateString() ? `Today, ${text}` : text;
};

export default () => {
  const [search, setSearch] = useSearchParams();
  const [text, setText] = useQueryParam('text');
  const [groupId, setGroupId] = useQueryParam('show');
  const checkPermission = usePermission();
  const openDialog = useDialog();
  const group = groups.find(({ id }) => id === groupId) ?? defaultGroup;
  const { records, nextCursor, errors, isLoading, more, reload } = useAuditLog(toAuditFilter(search, group));
  const running = useLiveQuery(
    RunningDocument,
    { cluster: search.get('cluster') },
    { topics: ['operation'] },
  );
  const isSearching = text.trim() !== '' || group !== defaultGroup;
  const visibleRecords = records.filter(
    (record) =>
      (group.includes?.(record) ?? true) && (text.trim() === '' || matchesQuery(getSearchText(record), text)),
  );
  useEffect(() => {
    if (!isLoading && visibleRecords.length < minVisibleRows && records.length < maxAutoLoadedRecords) more();
  }, [isLoading, visibleRecords.length, records.length, more]);
  const activeOperations = isSearching || search.has('target') ? [] : (running.data?.operations.edges ?? []);
  const activeFilters = filterParams.filter((name) => name !== 'cluster' && search.has(name));
  const oldest = records.at(-1);
  const getExportUrl = (format: string): string => {
    const params = new URLSearchParams(
      filterParams.flatMap((name) => (search.get(name) ? [[name, search.get(name) ?? '']] : [])),
    );
    params.set('format', format);
    return `/audit/export?${params}`;
  };
  return (
    <Page
      title="Activity"
      text="What is in progress, and everything that was done: by whom, and why."
      actions={
        <Menu
          label="Export"
          icon="download"
          items={[
            ...(['csv', 'ndjson'] as const).map((format) => ({
              title: format.toUpperCase(),
              text:
                format === 'csv' ? 'For a spreadsheet' : 'One record per line, to verify without this server',
              disabledReason: checkPermission('audit:export'),
              onChoose: () => location.assign(getExportUrl(format)),
            })),
            null,
            {
              title: 'Verify',
              text: 'Check that nothing was changed or removed',
              disabledReason: checkPermission('audit:read'),
              onChoose: () => openDialog((close) => <VerifyDialog onClose={close} />),
            },
          ]}
        >
          Export
        </Menu>
      }
    >
      <search className="tools">
        <input
          type="search"
          data-page-filter
          aria-label="Who, what or why"
          placeholder="Who, what or why"
          value={text}
          onChange={({ currentTarget }) => setText(currentTarget.value)}
        />
        <Choice
          label="Show"
          value={group.id}
          choices={groups.map(({ id, title }) => [id, title] as const)}
          onChange={(id) => setGroupId(id || null)}
        />
        {activeFilters.length > 0 && (
          <Button variant="bare" icon="close" onClick={() => setSearch({})}>
            Only one {activeFilters[0]}
          </Button>
        )}
      </search>
      <ErrorList errors={errors} onRetry={reload} />
      <div className="history">
        {activeOperations.length > 0 && <h2>Now</h2>}
        {activeOperations.map(({ node }) => (
          <ActiveOperationRow key={node.id} running={node} />
        ))}
        {visibleRecords.map((record, index) => {
          const day = formatDay(record.at);
          const previous = visibleRecords[index - 1];
          return (
            <Fragment key={record.seq}>
              {(!previous || formatDay(previous.at) !== day) && <h2>{day}</h2>}
              <AuditRecordRow record={record} />
            </Fragment>
          );
        })}
      </div>
      {isLoading && records.length === 0 && <Loading what="the history" />}
      {!isLoading && visibleRecords.length === 0 && errors.length === 0 && (
        <EmptyState title={isSearching ? 'Nothing matches' : 'Nothing was done yet'} />
      )}
      {nextCursor !== null && (
        <p className="more">
          <Button onClick={more} isBusy={isLoading}>
            {isSearching ? 'Search further back' : 'Show more'}
          </Button>{' '}
          {isSearching && oldest && (
            <span className="quiet">
              Searched {records.length} records, back to {formatDay(oldest.at)}.
            </span>
          )}
        </p>
      )}
    </Page>
  );
};
