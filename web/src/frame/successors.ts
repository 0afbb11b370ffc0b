// Separates the clusters that a rebuild has replaced from the others.

type Cluster = { id: string; successorId: string | null };

/**
 * A cluster counts as replaced only if the viewer sees its successor. After several rebuilds, `successorId` is that of
 * the newest cluster.
 */
export const splitReplaced = <Item extends Cluster>(
  all: readonly Item[],
): { current: Item[]; replaced: Item[] } => {
  const findLatest = (cluster: Item): Item => {
    const successor = all.find(({ id }) => id === cluster.successorId);
    return successor ? findLatest(successor) : cluster;
  };
  return {
    current: all.filter((cluster) => findLatest(cluster) === cluster),
    replaced: all
      .filter((cluster) => findLatest(cluster) !== cluster)
      .map((cluster) => ({ ...cluster, successorId: findLatest(cluster).id })),
  };
};
