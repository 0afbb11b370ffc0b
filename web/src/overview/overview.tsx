// The first page: is anything broken, why, and what to do now.
import { useSearchParams } from 'wouter';
import { RecentChanges } from '../activity/recent.tsx';
import { AdoptDialog, ClusterMenu } from '../clusters/cluster-menu.tsx';
import { useCluster } from '../frame/cluster.ts';
import { type ClusterSummary, useSituation } from '../frame/situation.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Errors, Loading, Strip } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { Span } from '../ui/time.tsx';
import { Clusters } from './clusters.tsx';
import { FirstStart } from './first-start.tsx';
import { Health } from './health.tsx';
import { Problems, ProblemsSection } from './problems.tsx';
import { countText, dateText } from './verdict.ts';

const Cluster = ({ cluster }: { cluster: ClusterSummary }) => {
  const { problems: all } = useSituation();
  const { id, name, watcher, state } = cluster;
  const open = useDialog();
  // Those of the server concern every cluster.
  const problems = all.filter(({ clusterId }) => clusterId === id || clusterId === null);
  const urgent = problems.filter(({ severity }) => severity !== 'NOTE');
  const advice = problems.filter(({ severity }) => severity === 'NOTE');
  const count = countText(urgent);
  return (
    <Page
      name={count ? `(${urgent.length}) Overview` : 'Overview'}
      title={count || 'No problems'}
      text={`${dateText()}. ${count ? `No other problems in ${name}` : `All is well in ${name}`}.`}
      actions={<ClusterMenu cluster={cluster} />}
    >
      {state === 'DISCOVERED' && (
        <Strip
          title="Skep only watches this cluster"
          actions={
            <Button
              look="main"
              onClick={() => open((close) => <AdoptDialog cluster={cluster} onClose={close} />)}
            >
              Adopt it
            </Button>
          }
        >
          Adopt it to make changes through Skep.
        </Strip>
      )}
      {watcher.stale && (
        <Strip is="warn" title={`No manager of ${name} answers`}>
          You see what was known {watcher.observedAt ? <Span at={watcher.observedAt} /> : 'some time'} ago.
        </Strip>
      )}
      <ProblemsSection problems={urgent} />
      <Health cluster={cluster} />
      <RecentChanges cluster={id} />
      {advice.length > 0 && (
        <Section title="Advice" text="Not urgent">
          <Problems problems={advice} />
        </Section>
      )}
    </Page>
  );
};

export default () => {
  const { clusters, isLoading, errors, reload } = useSituation();
  const cluster = useCluster();
  const [search] = useSearchParams();
  if (isLoading) return <Loading what="clusters" />;
  if (errors.length > 0 && clusters.length === 0) return <Errors errors={errors} onRetry={reload} />;
  if (cluster === null) return <FirstStart />;
  return clusters.length > 1 && !search.has('cluster') ? (
    <Clusters />
  ) : (
    <Cluster key={cluster.id} cluster={cluster} />
  );
};
