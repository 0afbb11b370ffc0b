// The overview of a cluster in which the viewer has only stacks: their problems, states and recent changes.
import { RecentChanges } from '../activity/recent.tsx';
import { type ClusterSummary, useSituation } from '../frame/situation.tsx';
import { StaleBanner } from '../frame/staleness.tsx';
import { ServicesUnavailable } from '../services/services-unavailable.tsx';
import { listGrantedStacks } from '../session/grants.ts';
import { useViewer } from '../session/viewer.tsx';
import { useStacks } from '../stacks/use-stacks.ts';
import { formatList } from '../ui/format.ts';
import { Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { FirstStackBanner } from './first-start.tsx';
import { describeWithoutProblems, formatCurrentTime, formatProblemCounts } from './heading.ts';
import { ProblemList, ProblemsSection, selectRootProblems } from './problems.tsx';
import { StacksSection } from './stacks-section.tsx';

export default ({ cluster }: { cluster: ClusterSummary }) => {
  const { id, name } = cluster;
  const problems = selectRootProblems(useSituation().problems).filter(({ clusterId }) => clusterId === id);
  const urgent = problems.filter(({ severity }) => severity !== 'NOTE');
  const advice = problems.filter(({ severity }) => severity === 'NOTE');
  const problemSummary = formatProblemCounts(urgent);
  const grantedStacks = listGrantedStacks(useViewer().grants, id);
  const stacks = useStacks(id);
  const { services, errors, loading, reload } = stacks;
  if (loading) return <Loading what="your stacks" />;
  const isUnknown = errors.length > 0 || cluster.servicesStaleSince !== null;
  return (
    <Page
      documentTitle={problemSummary ? `(${urgent.length}) Overview` : 'Overview'}
      title={problemSummary || (isUnknown ? 'State unknown' : describeWithoutProblems(stacks.rows))}
      text={`${formatCurrentTime()}. In ${name}, you have access to ${formatList(grantedStacks)}.`}
    >
      {errors.length > 0 && <ServicesUnavailable errors={errors} onRetry={reload} />}
      <StaleBanner services={services} />
      <FirstStackBanner cluster={cluster} />
      <ProblemsSection problems={urgent} />
      <StacksSection title="Your stacks" stacks={stacks} />
      <RecentChanges cluster={id} />
      {advice.length > 0 && (
        <Section title="Advice" text="Not urgent">
          <ProblemList problems={advice} />
        </Section>
      )}
    </Page>
  );
};
