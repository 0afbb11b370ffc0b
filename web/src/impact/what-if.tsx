// The What if page. It ranks the failures of single nodes, or shows what the loss of some nodes would do.
import { Link } from 'wouter';
import { describeQuorumAfter, summarizeHarm } from '../../../shared/what-if-wording.ts';
import { SingleFailuresDocument, WhatIfDocument } from '../../generated/documents.ts';
import { useCluster } from '../frame/cluster.ts';
import { useLiveQuery } from '../live/live.tsx';
import { nodesBreadcrumbs } from '../nodes/machine.ts';
import { NoSwarm } from '../overview/no-swarm.tsx';
import { TextField } from '../ui/field.tsx';
import { formatNamesOrCount, plural } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { useDebouncedQueryParam, useQueryParam } from '../ui/use-query-param.ts';
import { ImpactTable } from './impact-table.tsx';

/** The analysis is expensive in a large cluster, so it is polled instead of following every change. */
const refresh = { topics: [], pollSeconds: 30 } as const;

const Unchecked = ({ items }: { items: readonly string[] }) =>
  items.length > 0 && (
    <div className="warning">Not checked: {formatNamesOrCount([...new Set(items)], 'item', 8)}.</div>
  );

const Ranking = ({ cluster }: { cluster: string }) => {
  const { data, errors, loading, reload } = useLiveQuery(SingleFailuresDocument, { cluster }, refresh);
  const { failures = [], totalCount = 0 } = data?.singleFailures ?? {};
  if (loading) return <Loading what="the ranking" />;
  return (
    <Section title="If one node fails">
      <ErrorList errors={errors} onRetry={reload} />
      <table className="t impact" aria-label="Failures of single nodes, the worst first">
        <thead>
          <tr>
            <th>Node</th>
            <th>Quorum</th>
            <th>Services</th>
          </tr>
        </thead>
        <tbody>
          {failures.map(({ lostNodes: [node], quorumAfter, services }) => (
            <tr key={node?.nodeId}>
              <td>
                <Link href={`/nodes/what-if?lose=${node?.nodeId}`}>{node?.hostname}</Link>
              </td>
              <td>
                {quorumAfter.tolerates < 0 ? <State is="bad">Lost</State> : <State is="ok">Holds</State>}
              </td>
              <td>{summarizeHarm(services)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {failures.length < totalCount && (
        <p className="small quiet">
          The worst {failures.length} of {totalCount} nodes.
        </p>
      )}
      <Unchecked items={failures.flatMap(({ unchecked }) => unchecked)} />
    </Section>
  );
};

const Loss = ({ cluster, refs }: { cluster: string; refs: readonly string[] }) => {
  const nodes = refs.filter((ref) => !ref.includes('='));
  const labels = refs.flatMap((ref) => {
    const [match, key = '', value = ''] = /^([^=]*)==?(.*)$/.exec(ref) ?? [];
    return match ? [{ key, value }] : [];
  });
  const { data, errors, loading, reload } = useLiveQuery(WhatIfDocument, { cluster, nodes, labels }, refresh);
  if (loading) return <Loading what="the impact" />;
  if (!data?.whatIf) return <ErrorList errors={errors} onRetry={reload} />;
  const { lostNodes, quorumAfter, unaffectedServices, unchecked, storedData } = data.whatIf;
  const hostnames = lostNodes.map(({ hostname }) => hostname);
  return (
    <>
      <Section title={`Without ${formatNamesOrCount(hostnames, 'node', 8)}`}>
        <ErrorList errors={errors} onRetry={reload} />
        <p className={quorumAfter.tolerates < 0 ? 'warning bad' : undefined}>
          {describeQuorumAfter(quorumAfter)}
        </p>
        <ImpactTable impact={data.whatIf} />
        <p className="small quiet">No task runs there for {plural(unaffectedServices, 'service')}.</p>
        <Unchecked items={unchecked} />
      </Section>
      {storedData.length > 0 && (
        <Section title="Data that stays there">
          <ul aria-label="Data that stays">
            {storedData.map(({ summary }) => (
              <li key={summary}>{summary}</li>
            ))}
          </ul>
        </Section>
      )}
    </>
  );
};

export default () => {
  const cluster = useCluster();
  const [text, setText] = useDebouncedQueryParam('lose');
  const [submitted] = useQueryParam('lose');
  const refs = submitted.split(/[\s,]+/).filter((ref) => ref !== '');
  if (!cluster)
    return (
      <Page title="What if" breadcrumbs={nodesBreadcrumbs}>
        <NoSwarm />
      </Page>
    );
  return (
    <Page
      title="What if"
      breadcrumbs={nodesBreadcrumbs}
      text="See what the failure of nodes would do. Nothing is changed."
    >
      <TextField
        label="Nodes that fail"
        hint="Names or labels, such as w1, w2 or zone=a. Leave it empty to rank all nodes."
        value={text}
        onChange={setText}
      />
      {refs.length === 0 ? <Ranking cluster={cluster.id} /> : <Loss cluster={cluster.id} refs={refs} />}
    </Page>
  );
};
