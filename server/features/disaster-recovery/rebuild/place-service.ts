// Decides on the pin or the constraints with which a service starts on the hosts that have its data. All functions are pure.

import { formatNames } from '../../../../shared/format-names.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import { isSchedulable } from '../../../swarm/nodes/impact/cluster-model.ts';
import {
  classifyMounts,
  formatMount,
  hasLocalData,
  isPerSlot,
} from '../../../swarm/nodes/impact/local-data.ts';
import { findPinObstacle, toPinCandidate } from '../../../swarm/services/data/pins/rules.ts';
import {
  matchesAllConstraints,
  matchesConstraint,
  parseConstraint,
} from '../../../swarm/tasks/constraints.ts';
import type { LostService } from '../recovery/lost-state.ts';
import type { RebuildContext } from './context.ts';
import { type GetSourceState, getSource, type RebuildPlace } from './data-places.ts';
import type { FutureNode } from './machines.ts';

/** `abandoned` is the data without which the service starts, at the user's request. */
export type Placement = {
  constraints: string[];
  added: string[];
  removed: string[];
  abandoned: string[];
  pinned: Host[];
};

type Request = {
  context: RebuildContext;
  service: LostService;
  places: readonly RebuildPlace[];
  getState: GetSourceState;
  /** The hosts of its pin in the lost cluster. */
  pinnedHostIds: readonly string[];
};

const unique = <Item>(items: readonly Item[]): Item[] => [...new Set(items)];
const describePlaces = (places: readonly RebuildPlace[]): string[] =>
  unique(places.map(({ mount, machine }) => `${formatMount(mount)} on ${machine.name}`));

const toConstraint = (
  { nodes }: RebuildContext,
  operator: '==' | '!=',
  { id, hostname }: FutureNode,
): string =>
  nodes.some((other) => other.id !== id && other.hostname.toLowerCase() === hostname.toLowerCase())
    ? `node.id${operator}${id}`
    : `node.hostname${operator}${hostname}`;

const withNewNodeId = ({ newIds }: RebuildContext, text: string): string => {
  const { key = '', value = '' } = parseConstraint(text) ?? {};
  return key.toLowerCase() === 'node.id' ? text.replace(value, newIds.get(value) ?? value) : text;
};

/** Returns null if the service cannot be pinned to these nodes, so that it needs constraints. */
const toPinnedHosts = ({ spec }: LostService, nodes: readonly FutureNode[]): Host[] | null => {
  // The rebuild replaces the constraints that rule these nodes out.
  const service = { ...toPinCandidate(spec).service, constraints: [] };
  const pinNodes = nodes.map((node) => ({ ...node, hostId: node.host?.id ?? null }));
  if (service.mode !== 'REPLICATED' || findPinObstacle({ service, tasks: null }, pinNodes)) return null;
  return nodes.flatMap(({ host }) => host ?? []);
};

const refuse = ({ name }: LostService, message: string, canStartEmpty = true): Failure =>
  new Failure(
    canStartEmpty ? 'LOCAL_DATA' : 'INVALID_ARGUMENT',
    `${name} ${message}`,
    canStartEmpty
      ? sh`once one node has all its data, add --place ${name}=NODE; or add --start-empty ${name} or --skip ${name}`
      : sh`add --place ${name}=NODE or --skip ${name}`,
  );

/** The user's choice replaces the constraints that rule the node out. */
const placeOnChosenNode = (request: Request, constraints: string[], name: string): Placement | Failure => {
  const { context, service, places, getState } = request;
  const node = context.nodes.find(({ host, hostname }) =>
    [host?.name, hostname].some((item) => item?.toLowerCase() === name.toLowerCase()),
  );
  if (!node || !isSchedulable(node))
    return new Failure(
      'NOT_FOUND',
      `${context.into.name} will have no active node ${name}`,
      'check its name',
    );
  const missing = places.filter((place) => getState(service, place, node) === 'MISSING');
  const sources = unique(
    missing.map((place) => formatMount({ ...place.mount, source: getSource(service, place, node) })),
  );
  if (missing.length > 0 && !context.options.startEmpty.includes(service.name))
    return refuse(service, `needs the ${formatNames(sources)}, which ${name} lacks`);
  const retained = constraints.filter((text) => matchesConstraint(text, node));
  const isTied = context.nodes.every((other) => other === node || !matchesAllConstraints(retained, other));
  const pinned = isTied && request.pinnedHostIds.length === 0 ? [] : toPinnedHosts(service, [node]);
  const added = pinned || isTied ? [] : [toConstraint(context, '==', node)];
  const removed = constraints.filter((text) => !retained.includes(text));
  return {
    constraints: [...retained, ...added],
    added,
    removed,
    abandoned: describePlaces(missing),
    pinned: pinned ?? [],
  };
};

/** Swarm assigns slots to nodes as it likes, so a constraint cannot bring each slot to its own data. */
const findAmbiguity = ({ service }: Request, places: readonly RebuildPlace[]): string | null => {
  const machines = unique(places.map(({ machine }) => machine.nodeId));
  const replicas = service.spec.Mode?.Replicated?.Replicas;
  if (replicas == null || machines.length < 2) return null;
  const data = formatNames(describePlaces(places));
  if (places.some(({ mount }) => isPerSlot(mount)))
    return `has a volume for each replica, and Docker may swap their nodes: ${data}`;
  return machines.length > Math.max(replicas, 1)
    ? `has data on more nodes than it has replicas: ${data}`
    : null;
};

/** Its tasks may not have been saved before the managers were lost. */
const hasUnlocatedData = ({ service: { spec, tasks, runningTasks }, places }: Request): boolean =>
  places.length === 0 &&
  (spec.Mode?.Replicated?.Replicas ?? 0) > 0 &&
  (runningTasks > 0 || tasks.length === 0) &&
  hasLocalData({ mounts: classifyMounts(spec.TaskTemplate?.ContainerSpec?.Mounts ?? [], spec.Labels) });

const getNewConstraints = (context: RebuildContext, { spec }: LostService): string[] =>
  (spec.TaskTemplate?.Placement?.Constraints ?? []).map((text) => withNewNodeId(context, text));

/** The rebuild would wait for such a service, also if it was between two runs or crashes. A scheduled one would never run. */
export const fitsNoNode = (context: RebuildContext, service: LostService): boolean => {
  const constraints = getNewConstraints(context, service);
  const needsNode = service.isScheduled || (service.spec.Mode?.Replicated?.Replicas ?? 0) > 0;
  return (
    needsNode &&
    !context.nodes.some((node) => isSchedulable(node) && matchesAllConstraints(constraints, node))
  );
};

export const placeService = (request: Request): Placement | Failure => {
  const { context, service, getState } = request;
  const { options, nodes } = context;
  const constraints = getNewConstraints(context, service);
  const chosen = options.placements.findLast((placement) => placement.service === service.name);
  if (chosen) return placeOnChosenNode(request, constraints, chosen.node);

  const matching = nodes.filter((node) => matchesAllConstraints(constraints, node));
  const eligible = matching.filter(isSchedulable);
  const stillPinned = matching.filter(({ host }) => request.pinnedHostIds.includes(host?.id ?? ''));
  const unchanged = {
    constraints,
    added: [],
    removed: [],
    pinned: toPinnedHosts(service, stillPinned) ?? [],
  };
  const isShared = (place: RebuildPlace): boolean => {
    const witnesses = place.node ? [place.node] : eligible;
    return witnesses.length > 0 && witnesses.every((node) => getState(service, place, node) === 'NOT_LOCAL');
  };
  const places = request.places.filter((place) => !isShared(place));
  const mayStartEmpty = options.startEmpty.includes(service.name);
  const gone = places.filter((place) => !place.node || getState(service, place, place.node) === 'MISSING');
  const ambiguity = findAmbiguity(request, places);
  if (gone.length > 0 && !mayStartEmpty)
    return refuse(service, `would start without the ${formatNames(describePlaces(gone))}`);
  const misfit = fitsNoNode(context, service)
    ? refuse(
        service,
        `fits no node of ${context.into.name}: ${constraints.join(', ') || 'none is active'}`,
        false,
      )
    : null;
  if (service.isScheduled) {
    // Docker places each run anew, so the service needs no pin, but it must be able to reach its data.
    const isCutOff = !places.some(({ node }) => node && matching.includes(node));
    const abandoned = describePlaces(isCutOff ? places : gone);
    if (misfit || abandoned.length === 0 || mayStartEmpty) return misfit ?? { ...unchanged, abandoned };
    return refuse(
      service,
      `would start without the ${formatNames(abandoned)}, where its constraints do not let it run`,
    );
  }
  if (hasUnlocatedData(request) && !mayStartEmpty)
    return refuse(service, 'has local data, and Skep does not know on which node');
  if (ambiguity && !mayStartEmpty) return refuse(service, ambiguity);

  const homes = unique(places.flatMap((place) => (gone.includes(place) ? [] : (place.node ?? []))));
  const excluded = homes.filter((node) => !eligible.includes(node)).map(({ hostname }) => hostname);
  const isGlobal = !service.spec.Mode?.Replicated;
  if (excluded.length > 0 && !isGlobal)
    return refuse(
      service,
      `has its data on ${formatNames(excluded)}, where its constraints or the node’s state do not let it run`,
      false,
    );
  if (misfit) return misfit;

  const abandoned = describePlaces(ambiguity ? places : gone);
  if (homes.length === 0 || isGlobal) return { ...unchanged, abandoned };
  // Swarm spreads the replicas, so each home gets one if there are no more nodes than replicas.
  const spareCount =
    gone.length > 0 ? Math.max(0, (service.spec.Mode?.Replicated?.Replicas ?? 0) - homes.length) : 0;
  const allowed = [...homes, ...eligible.filter((node) => !homes.includes(node)).slice(0, spareCount)];
  const others = matching.filter((node) => !allowed.includes(node));
  if (unchanged.pinned.length > 0 && allowed.every((node) => stillPinned.includes(node)))
    return { ...unchanged, abandoned };
  const pinned = others.length + request.pinnedHostIds.length > 0 ? toPinnedHosts(service, allowed) : [];
  if (pinned) return { ...unchanged, pinned, abandoned };
  const added =
    allowed.length === 1 && others.length > 0
      ? allowed.map((node) => toConstraint(context, '==', node))
      : others.map((node) => toConstraint(context, '!=', node));
  return { constraints: [...constraints, ...added], added, removed: [], abandoned, pinned: [] };
};
