// The placeholder that a page shows while there is no cluster or the clusters are still loading.
import { useSituation } from '../frame/situation.tsx';
import { LinkButton } from '../ui/button.tsx';
import { EmptyState, ErrorList, Loading } from '../ui/notice.tsx';

export const NoSwarm = () => {
  const { isLoading, errors, reload } = useSituation();
  if (isLoading) return <Loading what="clusters" />;
  if (errors.length > 0) return <ErrorList errors={errors} onRetry={reload} />;
  return (
    <EmptyState title="No swarm yet">
      <p>
        Add hosts first. If one of them is a manager of a swarm, Skep finds the swarm. Otherwise, create one.
      </p>
      <p>
        <LinkButton href="/hosts">Open hosts</LinkButton>
      </p>
    </EmptyState>
  );
};
