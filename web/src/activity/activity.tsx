// What is in progress, and everything that was done: by whom, and why.
import '../style/activity.css';
import { Fragment, useEffect } from 'react';
import { useSearchParams } from 'wouter';
import { type AuditFilter, type AuditPhase, RunningDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Choice } from '../ui/field.tsx';
import { matches } from '../ui/filter.tsx';
import { Menu } from '../ui/menu.tsx';
import { Empty, Errors, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { useAddressPart } from '../ui/use-address-part.ts';
import { HistoryRow, RunningHistoryRow } from './history-row.tsx';
import { doneText } from './rows.tsx';
import { type HistoryRecord, useHistory } from './use-history.ts';
import { VerifyDialog } from './verify-dialog.tsx';

type Group = {
  id: string;
  title: string;
  phases?: readonly AuditPhase[];
  has?: (record: HistoryRecord) => boolean;
};

/** Signing in changes nothing: it is in the group Access. */
const isChange = ({ action }: { action: string }): boolean => !/^sign(In|Out)$/.test(action);

const everything: Group = { id: '', title: 'All', has: isChange };
const groups: readonly Group[] = [
  everything,
  { id: 'people', title: 'People', has: ({ actor }) => actor.kind === 'PERSON' },
  { id: 'keys', title: 'API keys', has: ({ actor }) => actor.kind === 'API_KEY' },
  { id: 'outside', title: 'Outside Skep', has: ({ actor }) => actor.kind === 'EXTERNAL' },
  { id: 'failed', title: 'Failed', has: ({ outcome }) => outcome !== null && outcome !== 'SUCCEEDED' },
  {
    id: 'access',
    title: 'Access',
    phases: ['ACCESS', 'SECRET_READ', 'AUDIT_EXPORT', 'DENIED', 'OBSERVED'],
    has: (record) => record.phase !== 'OBSERVED' || !isChange(record),
  },
];

/** Also in the address, from links: `?target=…`. */
const exact = ['target', 'actor', 'operation', 'action', 'outcome', 'cluster', 'from', 'to'] as const;

const wantedFilter = (search: URLSearchParams, { phases }: Group): AuditFilter => {
  const own = search.get('phase')?.split(',') as AuditPhase[] | undefined;
  const given = exact.flatMap((name) => (search.get(name) ? [[name, search.get(name)]] : []));
  return { ...Object.fromEntries(given), phase: own ?? [...(phases ?? ['OUTCOME', 'OBSERVED'])] };
};

const textOf = (record: HistoryRecord): string =>
  [
    ...[record.actor.name, doneText(record), record.reason, record.action],
    ...record.targets.map(({ name }) => name),
  ].join(' ');

/** It reads on by itself until so many rows are shown, or so many records are read. */
const enoughHits = 20;
const maxRead = 1_000;

const dayText = (at: string): string => {
  const date = new Date(at);
  const today = new Date();
  const text = date.toLocaleDateString('en-GB', { weekday: 'long', day: 'numeric', month: 'long' });
  return date.toDateString() === today.toDateString() ? `Today, ${text}` : text;
};

export default () => {
  const [search, setSearch] = useSearchParams();
  const [text, setText] = useAddressPart('text');
  const [chosen, choose] = useAddressPart('show');
  const permission = usePermission();
  const openDialog = useDialog();
  const group = groups.find(({ id }) => id === chosen) ?? everything;
  const { records, end, errors, isReading, more, reload } = useHistory(wantedFilter(search, group));
  const running = useLiveQuery(
    RunningDocument,
    { cluster: search.get('cluster') },
    { topics: ['operation'] },
  );
  const isSearching = text.trim() !== '' || group !== everything;
  const shown = records.filter(
    (record) => (group.has?.(record) ?? true) && (text.trim() === '' || matches(textOf(record), text)),
  );
  useEffect(() => {
    if (!isReading && shown.length < enoughHits && records.length < maxRead) more();
  }, [isReading, shown.length, records.length, more]);
  const open = isSearching || search.has('target') ? [] : (running.data?.operations.edges ?? []);
  const links = exact.filter((name) => name !== 'cluster' && search.has(name));
  const oldest = records.at(-1);
  const exportHref = (format: string): string => {
    const wanted = new URLSearchParams(
      exact.flatMap((name) => (search.get(name) ? [[name, search.get(name) ?? '']] : [])),
    );
    wanted.set('format', format);
    return `/audit/export?${wanted}`;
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
              whyNot: permission('audit:export'),
              onChoose: () => location.assign(exportHref(format)),
            })),
            null,
            {
              title: 'Verify',
              text: 'Check that nothing was changed or removed',
              whyNot: permission('audit:read'),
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
          onChange={(id) => choose(id || null)}
        />
        {links.length > 0 && (
          <Button look="bare" icon="close" onClick={() => setSearch({})}>
            Only one {links[0]}
          </Button>
        )}
      </search>
      <Errors errors={errors} onRetry={reload} />
      <div className="history">
        {open.length > 0 && <h2>Now</h2>}
        {open.map(({ node }) => (
          <RunningHistoryRow key={node.id} running={node} />
        ))}
        {shown.map((record, index) => {
          const day = dayText(record.at);
          const before = shown[index - 1];
          return (
            <Fragment key={record.seq}>
              {(!before || dayText(before.at) !== day) && <h2>{day}</h2>}
              <HistoryRow record={record} />
            </Fragment>
          );
        })}
      </div>
      {isReading && records.length === 0 && <Loading what="the history" />}
      {!isReading && shown.length === 0 && errors.length === 0 && (
        <Empty title={isSearching ? 'Nothing matches' : 'Nothing was done yet'} />
      )}
      {end !== null && (
        <p className="more">
          <Button onClick={more} isBusy={isReading}>
            {isSearching ? 'Search further back' : 'Show more'}
          </Button>{' '}
          {isSearching && oldest && (
            <span className="quiet">
              Searched {records.length} records, back to {dayText(oldest.at)}.
            </span>
          )}
        </p>
      )}
    </Page>
  );
};
