// Checks that a node can take a group of services and their data, and proposes one that can.

import { diskReserveBytes } from '../../../../protocol/volume-transfer.ts';
import { formatBytes } from '../../../../shared/format-bytes.ts';
import { formatNames } from '../../../../shared/format-names.ts';
import { pinLabelValue, toPinLabel } from '../../../../shared/service-pins.ts';
import { formatList } from '../../../../shared/wording.ts';
import { allowsVolumes, assertAllowsVolumes } from '../../../hosts/agents/volume-access.ts';
import type { Host } from '../../../hosts/host.ts';
import { catchFailure, Failure, remedyFromSteps } from '../../../platform/failure.ts';
import { formatSubject, nodeSubject } from '../../../platform/finding.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { createObstacleFinder } from '../../../swarm/nodes/impact/obstacles.ts';
import { findNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { listManualCopySteps } from '../../../swarm/services/data/manual-copy.ts';
import { formatConstraints, listConflictingConstraints } from '../../../swarm/services/data/pins/rules.ts';
import { computeCapacities, findRefusals, type PlacedTask } from '../../../swarm/tasks/placement.ts';
import type { Source } from './check-source.ts';
import type { MoveDeps } from './deps.ts';
import { type HostImages, listImages } from './downtime.ts';
import type { ClusterView, Group } from './find-group.ts';
import type { UntiedGroup } from './host-constraints.ts';
import { sumBytes } from './plan.ts';
import { formatRemovalOnHost } from './removal-command.ts';
import { inspectVolumes } from './transfer/volume-commands.ts';

/** The load of the cluster, including the moves that were planned earlier. */
export type Load = { tasks: PlacedTask[]; volumes: { nodeId: string; name: string; bytes: number }[] };

type PlacementQuery = { view: ClusterView; group: UntiedGroup; load: Load };
export type TargetQuery = PlacementQuery & { source: Source };

type Fit = { node: NodeObservation; host: Host; freeBytes: number; images: HostImages };
type Misfit = {
  node: NodeObservation;
  detail: string;
  step?: NextStep;
  lacksAccess?: true;
  lacksDisk?: true;
};

/** A proposal asks this many agents at a time, and stops at the first batch with a node that fits. */
const batchSize = 16;
const maxListedMisfits = 10;
/** These also apply to a service that has no replicas now. */
const lastingRules: ReadonlySet<string> = new Set(['AVAILABILITY', 'CONSTRAINT', 'PLATFORM', 'PLUGIN']);

export const listPlacedTasks = (group: Group, nodeId: string): PlacedTask[] =>
  group.flatMap(({ id, spec: { nanoCpus, memoryBytes, generic }, replicas }) =>
    Array.from({ length: replicas }, () => ({
      serviceId: id,
      nodeId,
      state: 'RUNNING',
      nanoCpus,
      memoryBytes,
      ...(generic && { generic }),
    })),
  );

const describeUnmetConstraints = (group: Group, node: NodeObservation): Omit<Misfit, 'node'> => {
  const unmet = group
    .map(({ name, spec }) => ({ name, constraints: listConflictingConstraints(spec, [node]) }))
    .filter(({ constraints }) => constraints.length > 0);
  return {
    detail: `does not meet ${formatList(unmet.map(({ name, constraints }) => `${formatConstraints(constraints)} of ${name}`))}`,
    step: nextStep(
      `If ${formatList(unmet.map(({ name }) => name))} may run there, remove each constraint, also from its stack file`,
      chain(
        ...unmet.map(({ name, constraints }) => skep.updateService(name, { 'constraint-rm': constraints })),
      ),
    ),
  };
};

const checkPlacement = ({ view, group, load }: PlacementQuery, node: NodeObservation): Misfit | null => {
  const pinLabels = Object.fromEntries(group.map(({ name }) => [toPinLabel(name), pinLabelValue]));
  const pinned = { ...node, labels: { ...node.labels, ...pinLabels } };
  const hostnames = new Map(view.nodes.map(({ id, hostname }) => [id, hostname]));
  const present = load.tasks.filter(({ nodeId }) => nodeId === node.id);
  const arriving = listPlacedTasks(group, node.id);
  for (const { id, name, spec, replicas } of group) {
    // If the last replica fits beside all other tasks, the earlier ones do too.
    const last = arriving.findLast(({ serviceId }) => serviceId === id);
    const tasks = [...present, ...arriving.filter((task) => task !== last)];
    const refusal = computeCapacities([pinned], [...view.specs.values()], tasks)
      .flatMap((capacity) => findRefusals(spec, id, capacity, hostnames))
      .find(({ rule }) => replicas > 0 || lastingRules.has(rule));
    if (!refusal) continue;
    if (refusal.rule === 'AVAILABILITY') return { node, detail: refusal.detail };
    if (refusal.constraint === undefined) return { node, detail: `${refusal.detail} (for ${name})` };
    return { node, ...describeUnmetConstraints(group, pinned) };
  }
  return null;
};

/** Checks the image, the sources of read-only bind mounts, and shared storage. */
const checkResources = async (
  { workload }: MoveDeps,
  { group, source }: TargetQuery,
  node: NodeObservation,
): Promise<Misfit | null> => {
  const specs = group.map(({ spec }) => spec);
  const found = (await workload.readResources({ nodes: [node], tasks: [] }, specs)).get(node.id);
  const atSource = new Map(source.resources ? [[source.node.id, source.resources]] : []);
  for (const spec of specs) {
    const obstacle = createObstacleFinder(spec, [{ node: source.node, slot: 1 }], atSource)?.(node, found);
    if (obstacle?.kind === 'MISSING') return { node, detail: `lacks ${obstacle.subject} of ${spec.name}` };
    if (obstacle?.kind === 'OTHER_DATA')
      return { node, detail: `does not have ${obstacle.subject} of ${spec.name} as shared storage` };
  }
  if (found && source.resources) return null;
  const unread = found ? source.node : node;
  return specs.some(({ mounts }) => mounts.some(({ mustExist }) => mustExist))
    ? {
        node,
        detail: `cannot be checked, because the agent of ${unread.hostname} did not report its folders`,
      }
    : null;
};

const checkHost = async (
  deps: MoveDeps,
  query: TargetQuery,
  node: NodeObservation,
): Promise<Fit | Misfit> => {
  const { group, source, load } = query;
  const host = deps.hosts.findByMember(node.id);
  if (host?.status !== 'CONNECTED') return { node, detail: 'has no connected agent' };
  if (host.isEphemeral) return { node, detail: 'is ephemeral, so its machine may vanish with the data' };
  if (!allowsVolumes(host))
    return { node, detail: 'has an agent that is too old, or does not allow volumes', lacksAccess: true };
  const names = [...source.volumes.map(({ name }) => name), ...source.missingVolumes];
  const found = await inspectVolumes(deps, host.id, { volumes: names, images: listImages(group) }).catch(
    catchFailure,
  );
  if (found instanceof Failure) return { node, detail: `cannot be checked: ${found.message}` };
  const planned = load.volumes.filter(({ nodeId }) => nodeId === node.id);
  const taken = found.volumes[0]?.name;
  if (taken !== undefined) {
    const isStale = deps.dataTracker.findStaleCopy(node.id, taken) !== undefined;
    const isKnownData = group.some(({ homes }) => homes.some(({ source }) => source === taken));
    const isLeftover =
      isKnownData &&
      deps.dataTracker
        .listOnNode(node.id)
        .some(({ source, role, isShared }) => source === taken && role === 'OTHER' && !isShared);
    const isRemovable = isStale || isLeftover;
    const home = deps.dataTracker
      .listOnNode(node.id)
      .find(
        ({ source, role, serviceId }) =>
          source === taken && role === 'HOME' && !group.some(({ id }) => id === serviceId),
      );
    if (home && !isRemovable)
      return {
        node,
        detail: `already has a volume ${taken}, with the data of ${home.serviceName}`,
        step: nextStep('See the volumes of that name', skep.listVolumes(taken)),
      };
    return {
      node,
      detail: isStale ? `has a stale copy of the volume ${taken}` : `already has a volume ${taken}`,
      step: nextStep(
        `If you do not need what is in ${taken} on ${node.hostname}, ${isRemovable ? 'remove it' : 'run there'}`,
        isRemovable ? skep.removeVolume(taken, findNodeReference(deps, node)) : formatRemovalOnHost([taken]),
      ),
    };
  }
  const clash = planned.find(({ name }) => names.includes(name));
  if (clash) return { node, detail: `gets another volume ${clash.name}` };
  const freeBytes = (found.freeBytes ?? 0) - sumBytes(planned);
  if (source.volumes.length > 0) {
    const neededBytes = sumBytes(source.volumes) + diskReserveBytes;
    if (found.hasUsernsRemap) return { node, detail: 'uses userns-remap, so a copy would have other owners' };
    if (!found.canFlush) return { node, detail: 'has an agent that cannot run sync to flush a copy' };
    if (found.freeBytes !== null && freeBytes < neededBytes)
      return {
        node,
        detail: `has ${formatBytes(Math.max(0, freeBytes), 3)} of free disk, but needs ${formatBytes(neededBytes, 3)} (sparse files count with their full size)`,
        lacksDisk: true,
        step: nextStep('See what uses its disk', skep.showDiskUsage(host.name)),
      };
  }
  return (await checkResources(deps, query, node)) ?? { node, host, freeBytes, images: found.images };
};

/** Returns the hosts that could take the group if they allowed volumes, or none if one of them does. */
export const listTargetsWithoutAccess = (
  { hosts }: MoveDeps,
  query: PlacementQuery,
  candidates: readonly NodeObservation[],
): Host[] => {
  const eligible = candidates
    .filter((node) => checkPlacement(query, node) === null)
    .flatMap(({ id }) => hosts.findByMember(id) ?? [])
    .filter(({ status, isEphemeral }) => status === 'CONNECTED' && !isEphemeral);
  return eligible.some(allowsVolumes) ? [] : eligible.slice(0, maxListedMisfits);
};

const listSparseCopySteps = (
  reference: string,
  { group, source }: TargetQuery,
  node: NodeObservation,
): NextStep[] => [
  nextStep('If the data has sparse files, the following steps keep their holes, and so need less space'),
  ...listManualCopySteps({
    services: group,
    data: source.volumes.map(({ name }) => ({ kind: 'VOLUME', source: name })),
    sourceHostname: source.node.hostname,
    target: { hostname: node.hostname, reference, address: node.status.address },
  }),
];

const createNoTarget = (
  deps: MoveDeps,
  title: string,
  misfits: readonly Misfit[],
  lastSteps: readonly NextStep[],
): Failure => {
  const lacking = misfits.flatMap(({ node, lacksAccess }) =>
    lacksAccess ? (deps.hosts.findByMember(node.id) ?? []) : [],
  );
  // With more access, one of these hosts may fit.
  assertAllowsVolumes(lacking.slice(0, maxListedMisfits));
  const listed = misfits.slice(0, maxListedMisfits);
  const subjects = listed.map(({ node, detail }) => nodeSubject(node, detail));
  const steps = [
    ...new Map(listed.flatMap(({ step }) => (step ? [[step.command, step] as const] : []))).values(),
    nextStep('Choose, activate or add another node', skep.listNodes()),
    ...lastSteps,
  ];
  const reasons = formatNames(subjects.map(formatSubject), maxListedMisfits, misfits.length);
  return new Failure(
    'NO_TARGET',
    misfits.length > 0 ? `${title}: ${reasons}` : title,
    remedyFromSteps(steps),
    { title, subjects },
  );
};

/** @throws Failure NO_TARGET or NOT_ALLOWED */
export const checkTarget = async (
  deps: MoveDeps,
  query: TargetQuery,
  node: NodeObservation,
): Promise<Fit> => {
  const result = checkPlacement(query, node) ?? (await checkHost(deps, query, node));
  if ('host' in result) return result;
  throw createNoTarget(
    deps,
    `${query.group[0].name} cannot move to ${node.hostname}`,
    [result],
    result.lacksDisk ? listSparseCopySteps(findNodeReference(deps, node), query, node) : [],
  );
};

/**
 * Prefers workers, and among them the one with the most free disk.
 * @throws Failure NO_TARGET or NOT_ALLOWED
 */
export const proposeTarget = async (
  deps: MoveDeps,
  query: TargetQuery,
  candidates: readonly NodeObservation[],
): Promise<Fit> => {
  const rankRole = ({ role }: NodeObservation): number => Number(role === 'MANAGER');
  const placements = candidates.map((node) => ({ node, misfit: checkPlacement(query, node) }));
  const eligible = placements
    .flatMap(({ node, misfit }) => (misfit ? [] : [node]))
    .sort((a, b) => rankRole(a) - rankRole(b) || a.hostname.localeCompare(b.hostname));
  const misfits: Misfit[] = [];
  for (let start = 0; start < eligible.length; start += batchSize) {
    const batch = eligible.slice(start, start + batchSize);
    const results = await Promise.all(batch.map((node) => checkHost(deps, query, node)));
    const [best] = results
      .filter((result) => 'host' in result)
      .sort((a, b) => rankRole(a.node) - rankRole(b.node) || b.freeBytes - a.freeBytes);
    if (best) return best;
    misfits.push(...results.filter((result) => 'detail' in result));
  }
  const { name } = query.group[0];
  const isTied = query.group.some(({ hostConstraints }) => hostConstraints.length > 0);
  const sparseSteps = misfits
    .filter(({ lacksDisk }) => lacksDisk)
    .slice(0, 1)
    .map(({ node }) =>
      nextStep(
        `If ${name} has sparse files, see how to copy them by hand`,
        skep.moveService(name, {
          to: findNodeReference(deps, node),
          'replace-constraints': isTied,
          'dry-run': true,
        }),
      ),
    );
  throw createNoTarget(
    deps,
    `no other node can take ${name}`,
    [...misfits, ...placements.flatMap(({ misfit }) => misfit ?? [])],
    sparseSteps,
  );
};
