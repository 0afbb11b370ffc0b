// The Overview page: problems, nodes, stacks and recent changes.

import { Link, useSearchParams } from 'wouter';
import { OverviewQuorumDocument } from '../../generated/documents.ts';
import { RecentChanges } from '../activity/recent.tsx';
import { AdoptButton } from '../clusters/adopt-dialog.tsx';
import { ClusterMenu } from '../clusters/cluster-menu.tsx';
import { DataLevelNote } from '../clusters/data-level-note.tsx';
import { useCluster } from '../frame/cluster.ts';
import { lazyComponent } from '../frame/lazy-component.tsx';
import { isWholeCluster, useSituation, type WholeClusterSummary } from '../frame/situation.tsx';
import { StaleBanner } from '../frame/staleness.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { MaintenanceBanner } from '../maintenance/banner.tsx';
import { useHasWholeCluster } from '../session/viewer.tsx';
import { LastBackup } from '../settings/last-backup.tsx';
import { useStacks } from '../stacks/use-stacks.ts';
import { Banner, ErrorList, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { ClustersOverview } from './clusters.tsx';
import { FirstStackBanner, FirstStart } from './first-start.tsx';
import {
  describeOutage,
  describeRest,
  describeWithoutProblems,
  formatCurrentTime,
  formatProblemCounts,
} from './heading.ts';
import { ClusterHealth, useOverviewNodes } from './health.tsx';
import { NoSwarm } from './no-swarm.tsx';
import { findHighestLoad } from './node-load.ts';
import { ProblemList, ProblemsSection, selectRootProblems } from './problems.tsx';
import { ReplacedClusters } from './replaced-clusters.tsx';
import { SimulationNote } from './simulation-note.tsx';
import { StacksSection } from './stacks-section.tsx';

const StacksOverview = lazyComponent(() => import('./stacks-overview.tsx'));

const ClusterOverview = ({ cluster }: { cluster: WholeClusterSummary }) => {
  const { problems: allProblems, clusters } = useSituation();
  const { id, name, state } = cluster;
  // Problems without a cluster belong to the server and apply to every cluster. So do those whose cluster has no page.
  const problems = selectRootProblems(allProblems).filter(
    ({ clusterId }) => clusterId === id || !clusters.some((other) => other.id === clusterId),
  );
  const urgent = problems.filter(({ severity }) => severity !== 'NOTE');
  const advice = problems.filter(({ severity }) => severity === 'NOTE');
  const problemSummary = formatProblemCounts(urgent);
  const { data } = useLiveQuery(OverviewQuorumDocument, { cluster: id }, { topics: ['cluster', 'node'] });
  const quorum = data?.cluster?.quorum;
  const outage = describeOutage(cluster, quorum && quorum.managers - quorum.reachable);
  const stacks = useStacks(id);
  const nodeList = useOverviewNodes(id);
  const load = findHighestLoad(nodeList.items ?? []);
  return (
    <Page
      documentTitle={problemSummary ? `(${urgent.length}) Overview` : 'Overview'}
      title={problemSummary || outage || describeWithoutProblems(stacks.rows, load)}
      text={
        <>
          {formatCurrentTime()}. {describeRest(name, problemSummary !== '', outage, load, stacks.rows)}.
          <SimulationNote cluster={id} />
        </>
      }
      actions={<ClusterMenu cluster={cluster} />}
    >
      {state === 'DISCOVERED' && (
        <Banner title="Skep only watches this cluster" actions={<AdoptButton cluster={cluster} />}>
          Adopt it to make changes through Skep.
        </Banner>
      )}
      <StaleBanner services={stacks.services} />
      {urgent.length === 0 && !outage && <FirstStackBanner cluster={cluster} />}
      <MaintenanceBanner cluster={id} />
      <ProblemsSection problems={urgent} />
      <ClusterHealth cluster={cluster} nodeList={nodeList} />
      {stacks.loading && <Loading what="stacks" />}
      <StacksSection title="Stacks" stacks={stacks} />
      {!stacks.services && stacks.errors.length > 0 && (
        <Section title="Stacks">
          <p className="quiet">
            They cannot be read. <Link href="/stacks">See why</Link>
          </p>
        </Section>
      )}
      <RecentChanges cluster={id} />
      {advice.length > 0 && (
        <Section title="Advice" text="Not urgent">
          <ProblemList problems={advice} />
        </Section>
      )}
      {cluster.protection === 'DATA' && <DataLevelNote cluster={cluster} />}
      <ReplacedClusters successor={id} />
      {!problems.some(({ kind }) => kind === 'NO_BACKUP') && (
        <section className="small quiet">
          <LastBackup />
        </section>
      )}
    </Page>
  );
};

export default () => {
  const { clusters, isLoading, errors, reload } = useSituation();
  const cluster = useCluster();
  const hasWholeCluster = useHasWholeCluster();
  const [search] = useSearchParams();
  if (isLoading) return <Loading what="clusters" />;
  if (errors.length > 0 && clusters.length === 0) return <ErrorList errors={errors} onRetry={reload} />;
  if (cluster === null)
    return hasWholeCluster ? (
      <FirstStart />
    ) : (
      <Page title="Overview">
        <NoSwarm />
      </Page>
    );
  if (clusters.length > 1 && !search.has('cluster')) return <ClustersOverview />;
  return isWholeCluster(cluster) ? (
    <ClusterOverview key={cluster.id} cluster={cluster} />
  ) : (
    <StacksOverview key={cluster.id} cluster={cluster} />
  );
};
