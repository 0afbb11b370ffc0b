// The Activity page: operations in progress, and the audit log with the actor and reason of each change.
import '../style/activity.css';
import { useEffect } from 'react';
import { useSearchParams } from 'wouter';
import { type AuditFilter, type AuditPhase, RunningDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { useHasWholeCluster, usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Checkbox, Choice } from '../ui/field.tsx';
import { matchesQuery } from '../ui/filter.tsx';
import { Menu } from '../ui/menu.tsx';
import { EmptyState, ErrorList, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { useQueryParam } from '../ui/use-query-param.ts';
import { ActiveOperationRow, formatDay, HistoryRows } from './activity-row.tsx';
import { DateFilter } from './date-filter.tsx';
import { formatFilterLabel } from './filter-label.ts';
import { foldSteps, withoutStepsOf } from './fold-steps.ts';
import { useOutages } from './outages.tsx';
import { getSearchText } from './search-text.ts';
import { type AuditRecord, useAuditLog } from './use-audit-log.ts';
import { VerifyDialog } from './verify-dialog.tsx';

type RecordGroup = {
  id: string;
  title: string;
  phases?: readonly AuditPhase[];
  /** The server applies this filter, so it finds rare records in the whole log. */
  filter?: Pick<AuditFilter, 'hasOverride' | 'isRefused' | 'rotatedTokens'>;
  includes?: (record: AuditRecord) => boolean;
};

/** Signing in and out changes nothing, so those records appear in the Access group. */
const isChange = ({ action }: { action: string }): boolean => !/^sign(In|Out)$/.test(action);

/** A shell can change anything, but the other accesses only read. */
const isChangeOrShell = (record: AuditRecord): boolean =>
  record.phase === 'ACCESS' ? record.action === 'runInTask' : isChange(record);

const defaultGroup: RecordGroup = {
  id: '',
  title: 'All',
  phases: ['OUTCOME', 'OBSERVED', 'ACCESS'],
  includes: isChangeOrShell,
};
const outageGroup: RecordGroup = { id: 'outages', title: 'Outages' };
const groups: readonly RecordGroup[] = [
  defaultGroup,
  { id: 'people', title: 'People', includes: ({ actor }) => actor.kind === 'PERSON' },
  { id: 'keys', title: 'API keys', includes: ({ actor }) => actor.kind === 'API_KEY' },
  { id: 'outside', title: 'Outside Skep', includes: ({ actor }) => actor.kind === 'EXTERNAL' },
  { id: 'failed', title: 'Failed', includes: ({ outcome }) => outcome !== null && outcome !== 'SUCCEEDED' },
  { id: 'refused', title: 'Refused', phases: ['OUTCOME', 'DENIED'], filter: { isRefused: true } },
  { id: 'overrides', title: 'Overrides', filter: { hasOverride: true } },
  { id: 'rotations', title: 'Token rotations', filter: { rotatedTokens: ['WORKER', 'MANAGER'] } },
  outageGroup,
  {
    id: 'access',
    title: 'Access',
    phases: ['ACCESS', 'SECRET_READ', 'AUDIT_EXPORT', 'DENIED', 'OBSERVED'],
    includes: (record) => record.phase !== 'OBSERVED' || !isChange(record),
  },
];

/** Exact-match filters that links can set in the URL, such as `?target=…`. */
const filterParams = [
  'target',
  'machine',
  'actor',
  'operation',
  'action',
  'outcome',
  'cluster',
  'from',
  'to',
] as const;

/** Returns the conditions that the list and the export share. */
const toConditions = (search: URLSearchParams, { filter }: RecordGroup): AuditFilter => ({
  ...Object.fromEntries(filterParams.flatMap((name) => (search.get(name) ? [[name, search.get(name)]] : []))),
  ...(search.get('actor') && search.get('keys') && { includeCreatedKeys: true }),
  ...filter,
});

const toAuditFilter = (search: URLSearchParams, group: RecordGroup): AuditFilter => {
  const requestedPhases = search.get('phase')?.split(',') as AuditPhase[] | undefined;
  return {
    ...toConditions(search, group),
    phase: requestedPhases ?? [...(group.phases ?? ['OUTCOME', 'OBSERVED'])],
  };
};

/** More records load automatically until this many rows are visible or `maxAutoLoadedRecords` is reached. */
const minVisibleRows = 20;
const maxAutoLoadedRecords = 1_000;

export default () => {
  const [search, setSearch] = useSearchParams();
  const [text, setText] = useQueryParam('text');
  const [groupId, setGroupId] = useQueryParam('show');
  const [withKeys, setWithKeys] = useQueryParam('keys');
  const checkPermission = usePermission();
  const hasWholeCluster = useHasWholeCluster();
  const openDialog = useDialog();
  const group = groups.find(({ id }) => id === groupId) ?? defaultGroup;
  const { records, nextCursor, errors, isLoading, more, reload } = useAuditLog(toAuditFilter(search, group));
  const running = useLiveQuery(
    RunningDocument,
    { cluster: search.get('cluster') },
    { topics: ['operation'] },
  );
  const isSearching = text.trim() !== '' || group !== defaultGroup;
  const hasRecords = group !== outageGroup;
  const visibleRecords = (hasRecords ? records : []).filter(
    (record) =>
      // A link that asks for a phase or an action must find it.
      ((group === defaultGroup && (search.has('phase') || search.has('action'))) ||
        (group.includes?.(record) ?? true)) &&
      (text.trim() === '' || matchesQuery(getSearchText(record), text)),
  );
  const needsMore =
    hasRecords && foldSteps(visibleRecords).length < minVisibleRows && records.length < maxAutoLoadedRecords;
  useEffect(() => {
    if (!isLoading && needsMore && errors.length === 0) more();
  }, [isLoading, needsMore, errors.length, more]);
  const hasDates = search.has('from') || search.has('to');
  const objectId = search.get('target') ?? search.get('machine');
  const showsOpen = !isSearching && objectId === null && !search.has('to');
  const open = (showsOpen && running.data?.operations.edges.map(({ node }) => node)) || [];
  const activeOperations = withoutStepsOf(open, open);
  const activeFilters = filterParams.filter((name) => !/^(cluster|from|to)$/.test(name) && search.has(name));
  const oldest = records.at(-1);
  const { outages, hasMore: hasMoreOutages } = useOutages(
    {
      cluster: search.get('cluster'),
      machines: search.has('machine') ? search.getAll('machine') : null,
      since: search.get('from'),
      until: search.get('to'),
      withGaps: group === outageGroup,
      first: 100,
    },
    (hasRecords && group !== defaultGroup) ||
      search.has('phase') ||
      activeFilters.some((name) => name !== 'machine'),
  );
  // Outages from before the loaded records would suggest that nothing else happened around them.
  const loadedSinceMs = hasRecords && nextCursor !== null && oldest ? Date.parse(oldest.at) : 0;
  const loadedOutages = outages.filter(({ at }) => Date.parse(at) >= loadedSinceMs);
  const visibleOutages = loadedOutages.filter((outage) =>
    matchesQuery(`${outage.summary} ${outage.node ? 'outage' : 'gap'}`, text),
  );
  // The text only searches the loaded records, but the server finds an actor in the whole log.
  const filterByTypedActor = (): void =>
    setSearch((previous) => {
      const { text: _, ...others } = Object.fromEntries(previous);
      return { ...others, actor: text.trim(), keys: '1' };
    });
  const getExportUrl = (format: string): string => {
    const conditions = Object.entries(toConditions(search, group)).map(([name, value]) => [
      name,
      String(value),
    ]);
    return `/audit/export?${new URLSearchParams([...conditions, ['format', format]])}`;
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
          choices={groups
            .filter((item) => hasWholeCluster || item !== outageGroup)
            .map(({ id, title }) => [id, title] as const)}
          onChange={(id) => setGroupId(id || null)}
        />
        <DateFilter />
        {activeFilters[0] && (
          <Button icon="close" onClick={() => setSearch({})}>
            {formatFilterLabel(activeFilters[0], search.get(activeFilters[0]) ?? '', records)}
          </Button>
        )}
        {text.trim() !== '' && hasRecords && (
          <Button onClick={filterByTypedActor}>Filter by this user or key</Button>
        )}
        {search.get('actor') && (
          <Checkbox
            label="Include the keys they created"
            isOn={withKeys !== ''}
            onChange={(isOn) => setWithKeys(isOn ? '1' : null)}
          />
        )}
      </search>
      <ErrorList errors={errors} onRetry={reload} />
      <div className="history">
        {activeOperations.length > 0 && <h2>Now</h2>}
        {activeOperations.map((node) => (
          <ActiveOperationRow key={node.id} running={node} />
        ))}
        <HistoryRows
          records={activeFilters.length > 0 ? visibleRecords : withoutStepsOf(open, visibleRecords)}
          outages={visibleOutages}
        />
      </div>
      {isLoading && records.length === 0 && <Loading what="the activity" />}
      {!isLoading && visibleRecords.length + visibleOutages.length === 0 && errors.length === 0 && (
        <EmptyState title={isSearching || hasDates ? 'Nothing matches' : 'Nothing was done yet'} />
      )}
      {hasMoreOutages && loadedOutages.length === outages.length && (
        <p className="more quiet">Older outages are not shown. Choose an earlier day under Until.</p>
      )}
      {hasRecords && nextCursor !== null && (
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
