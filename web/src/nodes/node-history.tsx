// Lists the changes made to a machine, as a node or as a host, and when it went down or came back.
import { Link } from 'wouter';
import {
  HostHistoryDocument,
  NodeHistoryDocument,
  type NodeHistoryQuery,
} from '../../generated/documents.ts';
import { foldSteps } from '../activity/fold-steps.ts';
import { ChangeRow, CompletedRow } from '../activity/rows.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { formatEnum } from '../ui/format.ts';
import { Section } from '../ui/page.tsx';

type NodeEvent = NonNullable<NodeHistoryQuery['node']>['events'][number];

/** Describes only events that no user caused. The others are in the audit log. */
const describeEvent = ({ changes }: NodeEvent): string | null => {
  const getNewValue = (path: string) => changes.find((change) => change.path === path)?.new;
  const state = getNewValue('status.state');
  if (state === 'READY') return 'Came back';
  if (state === 'DOWN') return 'Went down';
  if (typeof state === 'string') return `Its state became ${formatEnum(state)}`;
  if (getNewValue('managerStatus.leader') === true) return 'Became the leader';
  return null;
};

const maxRows = 12;

export const MachineHistory = ({
  nodeId,
  hostId,
}: {
  nodeId: string | undefined;
  hostId: string | undefined;
}) => {
  const nodeQuery = useLiveQuery(
    NodeHistoryDocument,
    { id: nodeId ?? '' },
    { topics: ['node', 'audit'], onlyIds: [nodeId ?? ''], pause: nodeId === undefined },
  );
  const hostQuery = useLiveQuery(
    HostHistoryDocument,
    { id: hostId ?? '' },
    { topics: ['audit'], pause: hostId === undefined },
  );
  const { history, events = [] } = nodeQuery.data?.node ?? {};
  const nodeRecords = (history ?? []).filter(({ phase }) => phase === 'OUTCOME' || phase === 'OBSERVED');
  const hostRecords = hostQuery.data?.auditLog.edges.map(({ node }) => node) ?? [];
  // A record can name both the node and its host.
  const records = [
    ...new Map([...nodeRecords, ...hostRecords].map((record) => [record.seq, record])).values(),
  ];
  const rows = [
    ...foldSteps(records).map((record) => ({
      at: record.at,
      row: <CompletedRow key={record.seq} record={record} />,
    })),
    ...events.flatMap((event) => {
      const text = describeEvent(event);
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
    <Section title="History" end={<Link href={`/activity?machine=${nodeId ?? hostId}`}>All</Link>}>
      <ul className="lately">{rows.slice(0, maxRows).map(({ row }) => row)}</ul>
    </Section>
  );
};
