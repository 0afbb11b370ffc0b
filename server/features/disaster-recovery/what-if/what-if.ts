// Predicts what the loss of nodes would do to a cluster. It changes nothing.
import type { ServiceFate } from '../../../operations/service-impact.ts';
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { buildClusterModel, type ClusterModel } from '../../../swarm/nodes/impact/cluster-model.ts';
import { analyzeChange, type ImpactAnalysis } from '../../../swarm/nodes/impact/impact.ts';
import type { ImpactState } from '../../../swarm/nodes/impact/state.ts';
import type { Swarm } from '../../../swarm/open.ts';
import { getCachedImpactState } from '../../../swarm/services/impact-state.ts';

export type WhatIfResult = ImpactAnalysis & {
  lostNodes: readonly NodeObservation[];
  /** The number of all services of the cluster. */
  serviceCount: number;
};
export type FailureRanking = { totalCount: number; failures: WhatIfResult[] };

/** Each analysis takes its turn on the main thread, so many at once would delay other callers. */
const maxConcurrent = 2;
/** This many of the worst failures are analyzed again in detail. */
const maxDetailed = 20;
const fatesByHarm: readonly ServiceFate[] = ['LEAVES_DATA', 'UNPLACEABLE', 'INTERRUPTED', 'DEGRADED'];

/** Sorts the worst first: by a lost quorum, then by the number of services with each fate. */
const sortByHarm = (results: readonly WhatIfResult[]): WhatIfResult[] =>
  results
    .map((result) => ({
      result,
      hostname: result.lostNodes[0]?.hostname ?? '',
      harm: [
        Number(result.quorum.after.tolerates < 0),
        ...fatesByHarm.map((fate) => result.services.filter((service) => service.fate === fate).length),
        -result.quorum.after.tolerates,
      ],
    }))
    .sort(
      (a, b) =>
        b.harm.map((value, index) => value - (a.harm[index] ?? 0)).find((difference) => difference !== 0) ??
        (a.hostname < b.hostname ? -1 : 1),
    )
    .map(({ result }) => result);

const analyzeLoss = async (
  model: ClusterModel,
  lostNodes: readonly NodeObservation[],
  isBrief = false,
): Promise<WhatIfResult> => ({
  ...(await analyzeChange(model, { kind: 'LOSE', nodeIds: lostNodes.map(({ id }) => id) }, isBrief)),
  lostNodes,
  serviceCount: model.services.size,
});

export const createWhatIf = ({
  state,
  services,
  workload,
  dataTracker,
}: Pick<Swarm, 'dataTracker' | 'state' | 'services' | 'workload'>) => {
  const limit = createConcurrencyLimit(maxConcurrent);

  /** Reads the cluster only if the cache is not current. */
  const readState = async (cluster: Cluster, lost: readonly NodeObservation[]): Promise<ImpactState> => {
    const lostIds = new Set(lost.map(({ id }) => id));
    if (!services.isCurrent(cluster.id) || state.readAt(cluster.id).tasks === null)
      return workload.readImpactState(cluster.id, [...cluster.nodes.values()], [...lostIds]);
    const cached = await getCachedImpactState(state, cluster);
    const affectedIds = new Set(
      cached.tasks.filter(({ nodeId }) => lostIds.has(nodeId ?? '')).map(({ serviceId }) => serviceId),
    );
    const affected = cached.services.filter(({ id }) => affectedIds.has(id));
    const resources = await workload.readResources(cached, affected);
    return { ...cached, resources, anonymousData: dataTracker.listAnonymousData(cluster.id) };
  };

  return {
    /** @throws Failure if the cluster cannot be read. */
    lose: (cluster: Cluster, nodes: readonly NodeObservation[]): Promise<WhatIfResult> =>
      limit(async () => {
        const [current] = await Promise.all([
          readState(cluster, nodes),
          dataTracker.refresh(cluster.id, nodes, ({ isEmpty }) => isEmpty === null),
        ]);
        const anonymousData = dataTracker.listAnonymousData(cluster.id);
        return analyzeLoss(await buildClusterModel({ ...current, anonymousData }), nodes);
      }),
    /**
     * Returns the `first` most harmful losses of one node, out of the nodes that are up.
     * @throws Failure if the cluster cannot be read.
     */
    rank: (cluster: Cluster, first: number): Promise<FailureRanking> =>
      limit(async () => {
        const nodes = [...cluster.nodes.values()].filter(({ status }) => status.state === 'READY');
        const model = await buildClusterModel(await readState(cluster, nodes));
        const worst = sortByHarm(await mapInSlices(nodes, (node) => analyzeLoss(model, [node], true)));
        const detailed = await mapInSlices(worst.slice(0, Math.min(first, maxDetailed)), ({ lostNodes }) =>
          analyzeLoss(model, lostNodes),
        );
        return {
          totalCount: nodes.length,
          failures: sortByHarm([...detailed, ...worst.slice(maxDetailed, first)]),
        };
      }),
  };
};
