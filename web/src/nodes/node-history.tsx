// What was done to a node, and when it went down and came back.
import { Link } from 'wouter';
import { NodeHistoryDocument, type NodeHistoryQuery } from '../../generated/documents.ts';
import { ChangeRow, CompletedRow } from '../activity/rows.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { Section } from '../ui/page.tsx';
import { words } from '../ui/words.ts';

type NodeEvent = NonNullable<NodeHistoryQuery['node']>['events'][number];

/** Only what nobody did: the rest is in the history. */
const eventText = ({ changes }: NodeEvent): string | null => {
  const changed = (path: string) => changes.find((change) => change.path === path)?.new;
  const state = changed('status.state');
  if (state === 'READY') return 'Came back';
  if (state === 'DOWN') return 'Went down';
  if (typeof state === 'string') return `Its state became ${words(state)}`;
  if (changed('managerStatus.leader') === true) return 'Became the leader';
  return null;
};

const shown = 12;

export const NodeHistory = ({ id }: { id: string }) => {
  const { data } = useLiveQuery(NodeHistoryDocument, { id }, { topics: ['node', 'audit'], about: [id] });
  const { history, events = [] } = data?.node ?? {};
  const done = (history ?? []).filter(({ phase }) => phase === 'OUTCOME' || phase === 'OBSERVED');
  const rows = [
    ...done.map((record) => ({ at: record.at, row: <CompletedRow key={record.seq} record={record} /> })),
    ...events.flatMap((event) => {
      const text = eventText(event);
      const { at, cursor } = event;
      return text === null
        ? []
        : [
            {
              at,
              row: (
                <ChangeRow key={cursor} at={at}>
                  {text}
                </ChangeRow>
              ),
            },
          ];
    }),
  ].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
  if (rows.length === 0) return null;
  return (
    <Section title="History" end={<Link href={`/activity?target=${id}`}>All</Link>}>
      <ul className="lately">{rows.slice(0, shown).map(({ row }) => row)}</ul>
    </Section>
  );
};
