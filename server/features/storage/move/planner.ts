// Plans moves: which services go together, what is copied, and where to. It changes nothing.

import { catchFailure, Failure } from '../../../platform/failure.ts';
import { mutationStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { checkManagerAccess } from '../../../swarm/clusters/object-rules/access-refusal.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { type HostNames, toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { requireNodes } from '../../../swarm/nodes/plan.ts';
import { toPinAccessRequest } from '../../../swarm/services/data/pins/write-spec.ts';
import { assertNoAnonymousData } from './anonymous-data.ts';
import { warnAboutBlockedRestarts } from './blocked-restarts.ts';
import { assertIdle, assertMovable } from './check-services.ts';
import { checkSource } from './check-source.ts';
import {
  checkTarget,
  type Load,
  listPlacedTasks,
  listTargetsWithoutAccess,
  proposeTarget,
} from './choose-target.ts';
import type { MoveDeps } from './deps.ts';
import { estimateDowntimeSeconds, listImagePulls, warnAboutPulls } from './downtime.ts';
import { type ClusterView, findGroup, listVolumeNames, type Member, readMember } from './find-group.ts';
import {
  assertNoHostConstraints,
  authorizeReplacement,
  untieGroup,
  warnAboutReplacedConstraints,
} from './host-constraints.ts';
import {
  listMountSources,
  type MoveNode,
  type MovePlanning,
  type MoveRequest,
  type PlanMoves,
  type PlannedMove,
} from './plan.ts';
import { createNotMovable } from './refusal.ts';
import { warnAboutCopyLosses, warnAboutDowntime, warnAboutPause, warnAboutUnusedData } from './warnings.ts';

const toMoveNode = ({ node, host }: { node: NodeObservation; host: { id: string } }): MoveNode => ({
  nodeId: node.id,
  hostId: host.id,
  hostname: node.hostname,
  availability: node.availability,
});

const findSourceNode = (
  hosts: HostNames,
  view: ClusterView,
  member: Member,
  target: NodeObservation | null,
): NodeObservation => {
  const { name, spec, nodeIds, homes } = member;
  const pin = skep.pinService(name, [target ? toNodeReference(target, view.nodes, hosts) : 'NODE']);
  const step = (target ? mutationStep : nextStep)('To run it on a certain node, pin it', pin);
  if (!spec.mounts.some(({ holdsData }) => holdsData))
    throw createNotMovable(member, member, 'has no named volume with data to copy', step);
  if (nodeIds.length === 0)
    throw createNotMovable(member, member, 'has no task, and Skep knows of no node with its data', step);
  const node = view.nodes.find(({ id }) => id === nodeIds[0]);
  if (node) return node;
  throw createNotMovable(
    member,
    member,
    `has its data on ${homes[0]?.hostname ?? 'a host'}, which is no longer in the swarm`,
    nextStep('Let that host join again first'),
  );
};

/** @returns null if the service is on the requested node already. */
const planMove = async (
  deps: MoveDeps,
  view: ClusterView,
  load: Load,
  { actor, targetNodeId, excludedNodeIds = [], measured = { volumes: [] }, replaceConstraints }: MoveRequest,
  serviceId: string,
): Promise<PlannedMove | null> => {
  const { clusterId, nodes } = view;
  const [requestedNode = null] = requireNodes({ nodes }, targetNodeId === undefined ? [] : [targetNodeId]);
  const requested = await readMember(deps, view, serviceId);
  assertIdle(deps, requested);
  if (requested.nodeIds.length === 1 && requested.nodeIds[0] === targetNodeId) return null;
  assertMovable(deps, view, requested, requested);
  if (!requested.spec.mounts.some(({ holdsData }) => holdsData)) {
    const used = nodes.filter(({ id }) => requested.nodeIds.includes(id));
    assertNoAnonymousData([requested], await deps.dataTracker.readAnonymousData(clusterId, used));
  }
  const node = findSourceNode(deps.hosts, view, requested, requestedNode);
  const readResources = async (members: readonly Member[]) => {
    const specs = members.map(({ spec }) => spec);
    return (await deps.workload.readResources({ nodes: [node], tasks: [] }, specs)).get(node.id);
  };
  const own = await readResources([requested]);
  const sharedNames = [...(own?.volumes ?? [])].flatMap(([name, { isShared }]) => (isShared ? name : []));
  const group = untieGroup(view, await findGroup(deps, view, requested, node, new Set(sharedNames)), node);
  for (const member of group.slice(1)) {
    assertIdle(deps, member);
    assertMovable(deps, view, requested, member);
  }
  const resources = group.length > 1 ? await readResources(group) : own;
  const candidates = nodes.filter(({ id }) => id !== node.id && !excludedNodeIds.includes(id));
  const listBlockedTargets = () =>
    listTargetsWithoutAccess(deps, { view, group, load }, requestedNode ? [requestedNode] : candidates);
  const source = await checkSource(
    deps,
    view,
    group,
    { node, resources },
    { target: requestedNode, measured, listBlockedTargets },
  );
  deps.change.assertAllowed(clusterId);
  for (const { read } of group) checkManagerAccess(deps, clusterId, () => true, toPinAccessRequest(read));
  if (replaceConstraints) await authorizeReplacement(deps, actor, clusterId, group);
  else assertNoHostConstraints(group, node);
  const query = { view, group, source, load };
  const target = await (requestedNode
    ? checkTarget(deps, query, requestedNode)
    : proposeTarget(deps, query, candidates));
  load.tasks.push(...listPlacedTasks(group, target.node.id));
  load.volumes.push(...source.volumes.map((volume) => ({ ...volume, nodeId: target.node.id })));
  const pulls = listImagePulls(group, source.images, target.images);
  return {
    clusterId,
    source: toMoveNode(source),
    target: toMoveNode(target),
    services: group.map(({ id, name, read, spec, replicas, hostConstraints }) => ({
      id,
      name,
      stack: getStackName(read.service),
      replicas,
      replacedConstraints: hostConstraints,
      mountSources: listMountSources(read.service),
      volumes: listVolumeNames(spec, node).filter((own) =>
        source.volumes.some((volume) => volume.name === own),
      ),
    })),
    volumes: source.volumes,
    missingVolumes: source.missingVolumes,
    measureSeconds: source.measureSeconds,
    pulls,
    downtimeSeconds: estimateDowntimeSeconds(source, pulls),
  };
};

export const createMovePlanner =
  (deps: MoveDeps): PlanMoves =>
  async (request) => {
    const { clusterId, serviceIds } = request;
    const [{ nodes }, specs, tasks] = await Promise.all([
      deps.change.readForChange(clusterId),
      deps.workload.readSpecs(clusterId),
      deps.workload.readPlacedTasks(clusterId),
    ]);
    const view = { clusterId, nodes, specs };
    const load: Load = { tasks: [...tasks], volumes: [] };
    const { moves, refusals }: Omit<MovePlanning, 'warnings'> = { moves: [], refusals: [] };
    for (const serviceId of new Set(serviceIds)) {
      if (moves.some(({ services }) => services.some(({ id }) => id === serviceId))) continue;
      const result = await planMove(deps, view, load, request, serviceId).catch(catchFailure);
      if (result instanceof Failure)
        refusals.push({ serviceId, name: specs.get(serviceId)?.name ?? serviceId, failure: result });
      else if (result) moves.push(result);
    }
    const warnings = [
      ...moves.map(warnAboutDowntime),
      ...moves.flatMap(warnAboutPulls),
      ...warnAboutCopyLosses(moves),
      ...moves.flatMap((move) => warnAboutUnusedData(deps, view.clusterId, move)),
      ...warnAboutPause(deps, view, moves),
      ...warnAboutBlockedRestarts(view, tasks, moves),
      ...moves.flatMap(warnAboutReplacedConstraints),
    ];
    return { moves, warnings, refusals };
  };
