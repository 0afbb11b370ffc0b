// Computes what a change does to each service and to the quorum. It reads and changes nothing; it is
// asynchronous only to let other callers run in between.
import { compareServiceImpacts, type ServiceImpact } from '../../../operations/service-impact.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import { getCurrentQuorum, type Quorum } from '../../clusters/health/quorum.ts';
import { buildClusterModel, type ClusterModel } from './cluster-model.ts';
import { type ClusterChange, findDisplacements } from './displace.ts';
import { assessService } from './fate.ts';
import { defaultEffort, simulatePlacement } from './simulate.ts';
import type { ImpactState } from './state.ts';
import { findStrandedServices } from './stranded.ts';

export type ImpactAnalysis = {
  /** The services of which a task stops or waits for a lost node, the worst first. All others are unaffected. */
  services: ServiceImpact[];
  quorum: { before: Quorum; after: Quorum };
  /** What could not be checked for the whole cluster. Each service has its own list too. */
  unchecked: string[];
};

/** A detailed reason evaluates every rule on every node. This limits those nodes, over all services. */
const maxExplainedNodes = 2_000;

const getQuorumAfter = ({ raftMembers }: ClusterModel, change: ClusterChange): Quorum => {
  const lostIds = new Set(change.kind === 'LOSE' ? change.nodeIds : []);
  return getCurrentQuorum(
    raftMembers.map((node) =>
      node.managerStatus && lostIds.has(node.id)
        ? { ...node, managerStatus: { ...node.managerStatus, reachability: 'UNREACHABLE' } }
        : node,
    ),
  );
};

/**
 * Like `computeImpact`, for several changes to one state.
 * @param isBrief trades repeated runs and detailed reasons for speed, for callers that try every node.
 */
export const analyzeChange = async (
  model: ClusterModel,
  change: ClusterChange,
  isBrief = false,
): Promise<ImpactAnalysis> => {
  const quorum = { before: getCurrentQuorum(model.raftMembers), after: getQuorumAfter(model, change) };
  const hasQuorum = change.kind !== 'LOSE' || quorum.after.tolerates >= 0;
  const { displacements, nodesAfter } = await findDisplacements(model, change, hasQuorum);
  const outcomes = await simulatePlacement(
    model,
    displacements.filter(({ count }) => count > 0),
    isBrief ? defaultEffort / model.state.nodes.length : defaultEffort,
  );
  let explanationsLeft = isBrief ? 0 : maxExplainedNodes / model.state.nodes.length;
  const context = { model, nodesAfter, mayExplain: () => explanationsLeft-- > 0 };
  const services = await mapInSlices(displacements, (displacement) =>
    assessService(context, displacement, outcomes.get(displacement.service)),
  );
  if (change.kind === 'LOSE') services.push(...findStrandedServices(model, change.nodeIds));
  return { services: services.sort(compareServiceImpacts), quorum, unchecked: [...model.state.unchecked] };
};

export const computeImpact = async (state: ImpactState, change: ClusterChange): Promise<ImpactAnalysis> =>
  analyzeChange(await buildClusterModel(state), change);
