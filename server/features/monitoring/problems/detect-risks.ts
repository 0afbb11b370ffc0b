// Detects what would make the next failure of a node an outage: replicas that share a node, and reservations
// that fit nowhere else.
import type { Clock } from '../../../../shared/clock.ts';
import { formatNames } from '../../../../shared/format-names.ts';
import { mutationStep, viewStep } from '../../../platform/next-step.ts';
import type { Platform } from '../../../platform/platform.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import {
  buildClusterModel,
  type ClusterModel,
  type ServiceModel,
} from '../../../swarm/nodes/impact/cluster-model.ts';
import { analyzeChange } from '../../../swarm/nodes/impact/impact.ts';
import { hasLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import type { ImpactService, ImpactState } from '../../../swarm/nodes/impact/state.ts';
import { toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { getCachedImpactState } from '../../../swarm/services/impact-state.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import { countFreeSlots } from '../../../swarm/tasks/placement.ts';
import type { DetectedProblem } from './problem.ts';

/** Deployments and drains pass through such states. */
const graceMs = 60_000;
const minIntervalMs = 5_000;
/** The analysis takes at most one part in this many of the server's time. */
const pauseFactor = 100;

const detectSharedNode = (
  cluster: Cluster,
  model: ClusterModel,
  service: ServiceModel,
): DetectedProblem[] => {
  const { spec, replicas, running } = service;
  const [position] = replicas.keys();
  if (spec.mode !== 'REPLICATED' || running < 2 || replicas.size > 1 || position === undefined) return [];
  if (hasLocalData(spec)) return [];
  const hasRoom = (other: number): boolean => {
    const capacity = model.capacities[other];
    return other !== position && capacity !== undefined && countFreeSlots(spec, spec.id, capacity) > 0;
  };
  if (!model.getEligible(spec).some(hasRoom)) return [];
  const { hostname } = model.getNode(position);
  return [
    {
      kind: 'REPLICAS_ON_ONE_NODE',
      severity: 'NOTE',
      clusterId: cluster.id,
      subject: { kind: 'SERVICE', id: spec.id, name: spec.name },
      what: `${spec.name} has all ${running} replicas on ${hostname}`,
      summary: 'all on one node',
      since: null,
      cause: `if ${hostname} fails, the service is down. Another node has room, but Docker never moves running tasks`,
      next: mutationStep('Spread the replicas', skep.rebalanceCluster(), cluster.id),
      graceMs,
    },
  ];
};

const hasReservation = ({ mode, nanoCpus, memoryBytes, generic = {} }: ImpactService): boolean =>
  mode === 'REPLICATED' && (nanoCpus > 0 || memoryBytes > 0 || Object.keys(generic).length > 0);

/** Removes everything but reservations and constraints that can keep a task from starting. */
const toReservationsOnly = (service: ImpactService): ImpactService => ({
  ...service,
  image: null,
  mounts: [],
  hostPorts: [],
  maxReplicas: 0,
  restarts: 'ALWAYS',
});

const detectLowCapacity = async (cluster: Cluster, state: ImpactState): Promise<DetectedProblem[]> => {
  const services = state.services.filter(hasReservation).map(toReservationsOnly);
  if (services.length === 0) return [];
  const model = await buildClusterModel({ ...state, services });
  const losses = await mapInSlices(state.nodes, async ({ id, hostname }) => {
    const analysis = await analyzeChange(model, { kind: 'DRAIN', nodeIds: [id] }, true);
    const waiting = analysis.services.filter(({ tasksUnplaced, isTied }) => tasksUnplaced > 0 && !isTied);
    return { id, hostname, waiting: waiting.map(({ name }) => name).sort() };
  });
  const harmful = losses
    .filter(({ waiting }) => waiting.length > 0)
    .sort((a, b) => b.waiting.length - a.waiting.length || (a.hostname < b.hostname ? -1 : 1));
  const [worst] = harmful;
  if (!worst) return [];
  const others = harmful.slice(1).map(({ hostname }) => hostname);
  return [
    {
      kind: 'LOW_SPARE_CAPACITY',
      severity: 'NOTE',
      clusterId: cluster.id,
      subject: { kind: 'CLUSTER', id: cluster.id, name: cluster.name },
      what: `${cluster.name} has too little spare capacity to lose a node`,
      since: null,
      cause: `without ${worst.hostname}, the reservations of ${formatNames(worst.waiting, 3)} do not fit on the other nodes${others.length > 0 ? `. Losing ${formatNames(others, 3)} would also leave tasks waiting` : ''}`,
      next: viewStep(
        'Add a node, or reserve less. See what would wait',
        skep.whatIf(toNodeReference(worst, cluster.nodes), worst.id),
      ),
      graceMs,
    },
  ];
};

/** The analysis can take seconds, so it runs in the background, and `wake` announces each new result. */
export const createRiskDetector = ({
  state,
  clock,
  log,
  wake,
}: Pick<Platform, 'log'> & { state: SwarmState; clock: Clock; wake: () => void }) => {
  const results = new Map<string, { findings: readonly DetectedProblem[] | null; dueMs: number }>();
  const analyze = async (cluster: Cluster): Promise<DetectedProblem[]> => {
    const cached = await getCachedImpactState(state, cluster);
    const model = await buildClusterModel(cached);
    const shared = await mapInSlices(model.services.values(), (service) =>
      detectSharedNode(cluster, model, service),
    );
    return [...shared.flat(), ...(await detectLowCapacity(cluster, cached))];
  };
  return {
    /** Returns the latest findings, and starts the next analysis if it is due. */
    detect: (cluster: Cluster): readonly DetectedProblem[] => {
      const result = results.get(cluster.id) ?? { findings: null, dueMs: Number.NEGATIVE_INFINITY };
      results.set(cluster.id, result);
      const startMs = clock.monotonicMs();
      if (startMs >= result.dueMs && state.readAt(cluster.id).tasks !== null) {
        result.dueMs = Number.POSITIVE_INFINITY;
        void analyze(cluster)
          .then((findings) => {
            if (findings.length > 0 || result.findings?.length !== 0) wake();
            result.findings = findings;
          })
          .catch((err: unknown) => log.error({ err, clusterId: cluster.id }, 'risks were not analyzed'))
          .finally(() => {
            const endMs = clock.monotonicMs();
            result.dueMs = endMs + Math.max(minIntervalMs, pauseFactor * (endMs - startMs));
          });
      }
      return result.findings ?? [];
    },
    hasResult: (clusterId: string): boolean => results.get(clusterId)?.findings != null,
    forget: (clusterId: string): void => void results.delete(clusterId),
  };
};
