// Passes each suggested command through the impact analysis, on cached state. A step that stops a service or leaves
// data behind says so, and a promotion avoids it.

import { requiresConfirmation } from '../../../../shared/confirmation.ts';
import { formatNames } from '../../../../shared/format-names.ts';
import { getLineNodeId } from '../../../hosts/auto-join.ts';
import { hasJoinedAnotherNode } from '../../../hosts/host.ts';
import type { MutationRequest } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import { getFateRank } from '../../../operations/service-impact.ts';
import { getNames, withEffectWarnings } from '../../../operations/task-effect.ts';
import type { Database } from '../../../platform/database/database.ts';
import { formatSubject } from '../../../platform/finding.ts';
import { mutationStep, type NextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { findLeftNodeIds } from '../../../swarm/clusters/observe/host-membership.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { buildClusterModel, type ClusterModel } from '../../../swarm/nodes/impact/cluster-model.ts';
import { analyzeChange } from '../../../swarm/nodes/impact/impact.ts';
import { warnAboutLocalData } from '../../../swarm/nodes/impact/warnings.ts';
import { listPromotableWorkers } from '../../../swarm/nodes/join-addresses.ts';
import { analyzeNodeEffect, applyNodeMutations, withRole } from '../../../swarm/nodes/node-effect.ts';
import { toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { listStrandedServices } from '../../../swarm/nodes/stranded-services.ts';
import { formatRecord } from '../../../swarm/services/data/inventory/record.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import { postponeActivation } from '../../../swarm/services/data/old-writers.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import { warnAboutWaitingTasks } from '../../../swarm/services/data/warnings/waiting-tasks.ts';
import { getCachedImpactState } from '../../../swarm/services/impact-state.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { Usage } from '../../inspect/usage/usage.ts';
import { listReportedContainers } from './detect-containers.ts';
import type { DetectedProblem, Explanation } from './problem.ts';
import { reviseRefusedRemoval } from './refused-removal.ts';

type Deps = Pick<ClusterDeps, 'clusters' | 'hosts'> & {
  db: Database;
  state: SwarmState;
  dataTracker: DataTracker;
  pins: PinStore;
  usage: Usage;
};
/** Most steps need no model, so it is built on first use. */
type Context = Deps & { cluster: Cluster; getModel(): Promise<ClusterModel> };

const maxPromotionCandidates = 20;

const listHarmedServices = async (
  model: ClusterModel,
  nodes: readonly NodeObservation[],
): Promise<string[]> => {
  const { services } = await analyzeChange(model, { kind: 'UPDATE_NODES', nodes }, true);
  return getNames([
    ...listStrandedServices(model, nodes),
    ...services.filter(
      ({ fate, droppedData }) => getFateRank(fate) > getFateRank('DEGRADED') || droppedData?.length,
    ),
  ]);
};

const listPromotionCandidates = async ({ db, hosts, cluster }: Context): Promise<NodeObservation[]> => {
  // The managers list a node as Ready for a while after its host has left.
  const leftIds = findLeftNodeIds(hosts);
  const hasLeft = (id: string): boolean =>
    leftIds.has(id) ||
    (!hosts.findByNode(id) && hosts.listByPastNode(id).some((host) => hasJoinedAnotherNode(host, id)));
  // Anyone who has read an install command can add such a node, and an ephemeral one may vanish at any time.
  const isFromLine = (id: string): boolean =>
    [...hosts.listByNode(id), ...hosts.listByPastNode(id)].some(
      (host) => host.isEphemeral || getLineNodeId(host) === id,
    );
  return (await listPromotableWorkers(db, [...cluster.nodes.values()])).filter(
    ({ id }) => !hasLeft(id) && !isFromLine(id),
  );
};

const suggestNewManagers = (count: number, reason: string): NextStep => {
  const [machines, them] =
    count === 1 ? ['a machine as a manager', 'it'] : ['two machines as managers', 'them'];
  return viewStep(
    `Add ${machines}, because ${reason}. Enrol ${them} with an install command, then join ${them} with the role manager`,
    skep.addHosts({ hosts: count, allow: 'full' }),
  );
};

const choosePromotion = async (context: Context, step: NextStep, count: number): Promise<NextStep> => {
  const { state, cluster, getModel } = context;
  const workers = await listPromotionCandidates(context);
  if (workers.length < count)
    return suggestNewManagers(count, 'too few workers are suitable for a promotion');
  if (state.readAt(cluster.id).services === null)
    return {
      ...step,
      text: `${step.text} (Skep has not read the services; a promotion stops or moves those that must run on a worker)`,
    };
  if (
    !state
      .services(cluster.id)
      .some(({ constraints }) => constraints.some((text) => /node\.role/i.test(text)))
  )
    return step;
  const model = await getModel();
  const chosen: NodeObservation[] = [];
  const harmed = new Set<string>();
  for (const worker of workers.slice(0, maxPromotionCandidates)) {
    const promoted = withRole(worker, 'MANAGER');
    const names = await listHarmedServices(model, [...chosen, promoted]);
    for (const name of names) harmed.add(name);
    if (names.length === 0) chosen.push(promoted);
    if (chosen.length === count)
      return mutationStep(
        step.text,
        skep.promoteNodes(
          chosen.map((node) => toNodeReference(node, model.state.nodes)).sort(),
          chosen.map(({ id }) => id).sort(),
        ),
        cluster.id,
      );
  }
  // A service may survive each promotion alone, but not all of them.
  const together = workers.slice(0, count).map((worker) => withRole(worker, 'MANAGER'));
  for (const name of await listHarmedServices(model, together)) harmed.add(name);
  return suggestNewManagers(
    count,
    `promoting workers would stop or move ${formatNames([...harmed].sort(), 3)}`,
  );
};

/** A warning about several services names them in its message, and gives no advice there. */
const toRisks = (warnings: readonly Warning[]): string[] =>
  warnings
    .filter(requiresConfirmation)
    .flatMap(({ target, message, subjects = [] }) =>
      target === null ? message : subjects.map(formatSubject),
    );

const findRemovalRisks = (
  { dataTracker, cluster }: Context,
  { id, name }: DetectedProblem['subject'],
): string[] => {
  const data = dataTracker.listStoredData(id).map(formatRecord);
  return data.length === 0
    ? []
    : [`data stays on ${cluster.nodes.get(id)?.hostname ?? name}: ${formatNames(data, 3)}`];
};

const findUpdateRisks = async (
  { cluster, dataTracker, getModel }: Context,
  serviceId: string,
): Promise<string[]> => {
  // Only the inventory knows which mounts are local.
  if (!dataTracker.listInCluster(cluster.id).some((record) => record.serviceId === serviceId)) return [];
  const model = await getModel();
  const service = model.services.get(serviceId)?.spec;
  if (!service) return [];
  const analysis = await analyzeChange(model, { kind: 'REPLACE', service, replacesAll: true }, true);
  return toRisks(warnAboutLocalData(analysis));
};

const findNodeRisks = async (
  { cluster, dataTracker, getModel }: Context,
  { name, input }: NonNullable<NextStep['mutation']>,
): Promise<string[]> => {
  const changed = applyNodeMutations(cluster.nodes, [{ mutation: name, input } as MutationRequest]);
  if (changed.length === 0) return [];
  const model = await getModel();
  const startWarnings = warnAboutWaitingTasks(model, changed, dataTracker.listInCluster(cluster.id));
  return toRisks(withEffectWarnings(startWarnings, await analyzeNodeEffect(model, changed)));
};

/** Updates of only these fields replace no task that is in its place. */
const inPlaceFields: readonly string[] = [
  'constraints',
  'maxReplicasPerNode',
  'labels',
  'updateConfig',
  'rollbackConfig',
];

const findRemovedNodeId = ({ subject }: DetectedProblem, { calls, view }: NextStep): string | null =>
  ['decommissionNodes', 'removeNodes'].includes(calls?.[0]?.mutation ?? '')
    ? (view?.ref ?? subject.id)
    : null;

const findRisks = async (context: Context, finding: DetectedProblem, step: NextStep): Promise<string[]> => {
  const { kind, subject } = finding;
  const { mutation, fields = [] } = step.calls?.[0] ?? {};
  // The steps of these problems are about the data, and explain themselves.
  if (['DATA_LEFT_BEHIND', 'STALE_DATA', 'ANONYMOUS_DATA', 'REPLACEMENT_WITHOUT_DATA'].includes(kind))
    return [];
  // The rollback of a pending update keeps the running task.
  if (kind === 'PIN_BLOCKS_TASK') return [];
  const removedId = findRemovedNodeId(finding, step);
  if (removedId) return findRemovalRisks(context, { ...subject, id: removedId });
  const isRollback = mutation === 'rollbackService' || mutation === 'rollbackStack';
  if (isRollback || fields.some((field) => !inPlaceFields.includes(field)))
    return findUpdateRisks(context, subject.id);
  return step.mutation ? findNodeRisks(context, step.mutation) : [];
};

const checkStep = async (context: Context, finding: DetectedProblem, step: NextStep): Promise<NextStep> => {
  if (finding.kind === 'SINGLE_MANAGER') return choosePromotion(context, step, 2);
  if (finding.kind === 'EVEN_MANAGERS') return choosePromotion(context, step, 1);
  const { state, cluster, hosts, usage } = context;
  const postponed = postponeActivation(state, cluster, step, (id) =>
    listReportedContainers(usage.getHostTasks(hosts.findByMember(id)?.id ?? '')),
  );
  if (postponed !== step) return postponed;
  const removedId = findRemovedNodeId(finding, step);
  const revised = removedId && reviseRefusedRemoval(context, finding, step, removedId);
  if (revised) return revised;
  const risks = await findRisks(context, finding, step);
  return risks.length === 0 ? step : { ...step, text: `${step.text} (${risks.join('; ')})` };
};

const createContext = (deps: Deps, cluster: Cluster): Context => {
  let model: Promise<ClusterModel> | undefined;
  const getModel = (): Promise<ClusterModel> => {
    model ??= getCachedImpactState(deps.state, cluster).then((cached) =>
      buildClusterModel({ ...cached, anonymousData: deps.dataTracker.listAnonymousData(cluster.id) }),
    );
    return model;
  };
  return { ...deps, cluster, getModel };
};

export const checkNextSteps = (
  deps: Deps,
  findings: readonly DetectedProblem[],
): Promise<DetectedProblem[]> => {
  const contexts = new Map(deps.clusters.list().map((cluster) => [cluster.id, createContext(deps, cluster)]));
  return mapInSlices(findings, async (finding) => {
    const context = contexts.get(finding.clusterId ?? '');
    if (!context) return finding;
    const checkSteps = async <Steps extends Explanation>(steps: Steps): Promise<Steps> => ({
      ...steps,
      next: await checkStep(context, finding, steps.next),
      ...(steps.alternative && { alternative: await checkStep(context, finding, steps.alternative) }),
    });
    const { stackExplanation } = finding;
    return {
      ...(await checkSteps(finding)),
      ...(stackExplanation && { stackExplanation: await checkSteps(stackExplanation) }),
    };
  });
};
