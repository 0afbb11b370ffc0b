// The cards of “What runs where” on the Services page, which a viewer who has only stacks can open too.

import { useMachines } from '../nodes/use-machines.ts';
import { WhatRunsWhere } from '../nodes/what-runs-where.tsx';
import { type NodeCard, NodeCards } from '../placement/node-cards.tsx';
import { PlacementView } from '../placement/placement-view.tsx';
import { usePlacement } from '../placement/use-placement.ts';
import { useHasWholeCluster } from '../session/viewer.tsx';
import { compareNames } from '../ui/columns.ts';
import { useFilter } from '../ui/filter.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';

const getSearchText = ({ name }: { name: string }): string => name;
const placeholder = 'Name of a node';

const ClusterTasks = ({ cluster }: { cluster: string }) => {
  const { machines, errors, loading, reload } = useMachines(cluster);
  const nodes = machines.filter(({ node }) => node !== null);
  const { filteredItems, filter } = useFilter({ items: nodes, getSearchText, placeholder });
  if (loading) return <Loading what="nodes" />;
  return (
    <>
      <ErrorList errors={errors} onRetry={reload} />
      {filter}
      <WhatRunsWhere clusterId={cluster} machines={nodes} visibleMachines={filteredItems} />
    </>
  );
};

/** A team knows a node only from the tasks and the data that it has there. */
const TeamTasks = ({ cluster }: { cluster: string }) => {
  const placement = usePlacement(cluster);
  const cards = [...placement.byNode]
    .map(([id, { hostname }]): NodeCard => ({ id, name: hostname ?? id, href: null, tone: 'ok' }))
    .sort((a, b) => compareNames(a.name, b.name));
  const { filteredItems, filter } = useFilter({ items: cards, getSearchText, placeholder });
  return (
    <>
      {filter}
      <PlacementView placement={placement}>
        <NodeCards label="Nodes" cards={filteredItems} placement={placement} />
      </PlacementView>
    </>
  );
};

export const TasksByNode = ({ cluster }: { cluster: string }) =>
  useHasWholeCluster(cluster) ? <ClusterTasks cluster={cluster} /> : <TeamTasks cluster={cluster} />;
