// All clusters, the worst first.
import { Link } from 'wouter';
import { useClusterHref } from '../frame/cluster.ts';
import { type ClusterSummary, type ProblemSummary, useSituation } from '../frame/situation.tsx';
import { Page, Section } from '../ui/page.tsx';
import { State, type StateName } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { plural } from '../ui/words.ts';
import { Problems } from './problems.tsx';
import { countText, dateText } from './verdict.ts';

type Row = ClusterSummary & { problems: readonly ProblemSummary[]; href: string };

const stateOf = ({ problems, watcher }: Row): readonly [StateName, string] => {
  if (watcher.stale) return ['off', 'Not connected'];
  const worst = problems[0]?.severity;
  if (worst === undefined || worst === 'NOTE') return ['ok', 'No problems'];
  return [worst === 'ERROR' ? 'bad' : 'warn', countText(problems)];
};

const columns: readonly Column<Row>[] = [
  { title: 'Cluster', cell: ({ name, href }) => <Link href={href}>{name}</Link>, order: ({ name }) => name },
  {
    title: 'State',
    cell: (row) => {
      const [is, text] = stateOf(row);
      return <State is={is}>{text}</State>;
    },
  },
  {
    title: 'Nodes up',
    cell: ({ counts: { ready, nodes }, watcher }) => (watcher.stale ? '–' : `${ready} of ${nodes}`),
    order: ({ counts }) => counts.nodes,
    isNumber: true,
  },
  {
    title: 'Managers',
    cell: ({ counts }) => counts.managers,
    order: ({ counts }) => counts.managers,
    isNumber: true,
    from: 'm',
  },
];

/** Problems that are shown above the table; the rest is on the clusters’ own pages. */
const maxShown = 6;

export const Clusters = () => {
  const { clusters, problems } = useSituation();
  const hrefOf = useClusterHref();
  const rows = clusters.map((cluster) => ({
    ...cluster,
    href: hrefOf('/', cluster.id),
    problems: problems.filter(({ clusterId }) => clusterId === cluster.id),
  }));
  const broken = rows.filter((row) => row.problems[0]?.severity === 'ERROR').length;
  const urgent = problems.filter(({ severity }) => severity !== 'NOTE');
  return (
    <Page
      name="Overview"
      title={
        broken > 0
          ? `${broken} of ${plural(clusters.length, 'cluster')} ${broken === 1 ? 'is' : 'are'} broken`
          : countText(urgent) || 'No problems'
      }
      text={`${dateText()}. ${urgent.length > 0 ? `Start with ${rows[0]?.name}.` : ''}`}
    >
      {urgent.length > 0 && (
        <section>
          <h2 className="sr">Problems</h2>
          <Problems
            problems={urgent.slice(0, maxShown)}
            clusterOf={({ clusterId }) => clusters.find(({ id }) => id === clusterId)?.name}
          />
        </section>
      )}
      <Section title="All clusters" text="Worst first">
        <Table label="Clusters, the worst first" items={rows} columns={columns} hasKeys isDense={false} />
      </Section>
    </Page>
  );
};
