// Replaces a page that is about whole clusters with an explanation, for a viewer who has only stacks.
import type { ReactNode } from 'react';
import { useLocation } from 'wouter';
import { listGrantedStacks } from '../session/grants.ts';
import { useHasWholeCluster, useViewer } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';
import { formatList } from '../ui/format.ts';
import { Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { useCluster } from './cluster.ts';
import { getPageScope } from './pages.ts';
import { useSituation } from './situation.tsx';

/** Returns a function that tells whether the viewer may open a path, with the current cluster. */
export const useCanOpenPage = (): ((path: string) => boolean) => {
  const cluster = useCluster();
  const hasAnyCluster = useHasWholeCluster();
  const hasCurrentCluster = useHasWholeCluster(cluster?.id);
  return (path) =>
    ({ stacks: true, anyCluster: hasAnyCluster, currentCluster: hasCurrentCluster })[getPageScope(path)];
};

export const PageGuard = ({ children }: { children: ReactNode }) => {
  const [path] = useLocation();
  const { grants } = useViewer();
  const { isLoading } = useSituation();
  const cluster = useCluster();
  const canOpenPage = useCanOpenPage();
  const stacks = listGrantedStacks(grants, cluster?.id);
  // What a limited grant allows depends on the cluster's id, and a URL may have only its name.
  if (isLoading && grants.some((grant) => grant.clusters !== null || grant.stacks !== null))
    return <Loading what="clusters" />;
  if (canOpenPage(path)) return children;
  return (
    <Page
      title="No access to this page"
      text={`It needs access to a whole cluster. Yours${cluster ? ` in ${cluster.name}` : ''} is limited to ${formatList(stacks)}.`}
    >
      <p>
        <LinkButton href="/stacks" variant="main">
          Open your stacks
        </LinkButton>
      </p>
    </Page>
  );
};
