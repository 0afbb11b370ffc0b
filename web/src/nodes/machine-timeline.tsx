// The history of a machine, across all nodes that it has been: changes, outages, and gaps in what Skep saw.
import { useRef, useState } from 'react';
import { Link } from 'wouter';
import { formatActor } from '../../../shared/activity/describe-record.ts';
import {
  TimelineChangesDocument,
  TimelineGapsDocument,
  TimelineOutagesDocument,
} from '../../generated/documents.ts';
import { ChangeRow } from '../activity/rows.tsx';
import { useLiveList } from '../live/live.tsx';
import type { ApiError } from '../live/transport.ts';
import { Button } from '../ui/button.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { formatTimeWithDay } from '../ui/time.tsx';
import type { NodeDetails } from './machine-facts.tsx';
import { foldOperations, mergeTimeline } from './timeline-items.ts';

const firstRowCount = 6;
const moreRowCount = 50;

/** No event reports an outage or a gap itself, and the summary of an ongoing one ages. */
const pollSeconds = 10;

const isNotFound = ({ code }: ApiError): boolean => code === 'NOT_FOUND';

/** Keeps the rows on the page while a longer list loads. */
const useLastItems = <Item,>(items: readonly Item[] | undefined): readonly Item[] => {
  const last = useRef<readonly Item[]>([]);
  if (items) last.current = items;
  return last.current;
};

const Steps = ({ steps }: { steps: readonly { id: string; at: string; summary: string }[] }) =>
  steps.length > 0 && (
    <details className="small quiet">
      <summary>{steps.length} changes</summary>
      {steps.map(({ id, at, summary }) => (
        <p key={id}>
          {formatTimeWithDay(at)} {summary}
        </p>
      ))}
    </details>
  );

type JoinTokenFields = { tokenFingerprint: string | null; isTokenUnknown: boolean };

const JoinToken = ({ entries }: { entries: readonly JoinTokenFields[] }) => {
  const join = entries.find(({ tokenFingerprint, isTokenUnknown }) => tokenFingerprint || isTokenUnknown);
  return (
    join && <p className="small quiet">Fingerprint of the join token: {join.tokenFingerprint ?? 'unknown'}</p>
  );
};

/** @param id the id of a node or host, also of one that is gone. */
export const MachineTimeline = ({ id, node }: { id: string; node: NodeDetails | null }) => {
  const [rowCount, setRowCount] = useState(firstRowCount);
  const variables = { machine: id };
  const options = {
    topics: ['node', 'host', 'audit', 'cluster'] as const,
    onlyIds: node?.host ? [id, node.host.id] : [id],
    minItems: rowCount + 1,
  };
  const changes = useLiveList(TimelineChangesDocument, variables, (data) => data.nodeHistory, {
    ...options,
    countItems: (entries) => foldOperations(entries).length,
  });
  const outages = useLiveList(TimelineOutagesDocument, variables, (data) => data.outages, {
    ...options,
    pollSeconds,
  });
  const gaps = useLiveList(TimelineGapsDocument, {}, (data) => data.observationGaps, {
    topics: ['cluster'],
    pollSeconds,
  });
  const items = mergeTimeline(
    foldOperations(useLastItems(changes.items)),
    useLastItems(outages.items),
    useLastItems(gaps.items),
    node && { clusterId: node.cluster.id, at: node.joinedAt },
  );
  const queries = [changes, outages, gaps];
  const isLoading = queries.some(({ loading }) => loading);
  // The page of an unknown machine already says so.
  if (changes.errors.some(isNotFound)) return null;
  const failed = queries.find(({ errors }) => !errors.every(isNotFound));
  const reload = (): void => {
    for (const query of queries) query.reload();
  };
  return (
    <Section title="History" end={<Link href={`/activity?machine=${id}`}>Audit log</Link>}>
      <ErrorList errors={failed?.errors ?? []} onRetry={reload} />
      {items.length === 0 ? (
        isLoading ? (
          <Loading what="the history" />
        ) : (
          !failed && <p className="quiet">No changes or outages are recorded.</p>
        )
      ) : (
        <ul className="lately timeline">
          {items.slice(0, rowCount).map((item) =>
            item.type === 'change' ? (
              <ChangeRow
                key={`${item.type} ${item.id}`}
                at={item.at}
                reason={item.reason}
                below={
                  <>
                    <JoinToken entries={[item, ...item.steps]} />
                    <Steps steps={item.steps} />
                  </>
                }
                end={item.operationId && <Link href={`/activity/${item.operationId}`}>Details</Link>}
              >
                {formatActor(item.actor)} {item.summary}
              </ChangeRow>
            ) : (
              <ChangeRow
                key={`${item.type} ${item.id}`}
                at={item.at}
                end={
                  <State is={item.endedAt !== null ? 'off' : item.type === 'gap' ? 'warn' : 'bad'}>
                    {item.type === 'gap' ? 'Gap' : 'Outage'}
                  </State>
                }
              >
                {item.summary}
                <span className="period small quiet">
                  {item.endedAt === null
                    ? `Since ${formatTimeWithDay(item.at)}`
                    : `${formatTimeWithDay(item.at)} to ${formatTimeWithDay(item.endedAt)}`}
                </span>
              </ChangeRow>
            ),
          )}
        </ul>
      )}
      {items.length > rowCount && (
        <Button onClick={() => setRowCount(rowCount + moreRowCount)}>Show more</Button>
      )}
    </Section>
  );
};
