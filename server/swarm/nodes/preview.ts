// Previews the effect of a drain on running tasks, based on a new read, before anything is changed.

import type { Impact, Warning } from '../../operations/operation.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { computeCapacities, countFreeSlots, isGlobal } from './placement.ts';
import { noImpact } from './role-rules.ts';
import { hasNotEnded } from './tasks.ts';
import type { Service, StandaloneContainers, Workload, WorkloadReader } from './workload.ts';

/** A warning lists at most this many names. The impact lists all of them. */
const maxNamesInWarning = 10;

const formatNames = (names: readonly string[], count = names.length): string => {
  const named = names.slice(0, maxNamesInWarning);
  return `${named.join(', ')}${count > named.length ? ` and ${count - named.length} more` : ''}`;
};

export type TaskMoves = {
  tasksMoving: number;
  /** Sorted service names. */
  servicesWithGap: string[];
  unplaceable: string[];
  /** Global services that will run nowhere. */
  stopping: string[];
};

/**
 * @param nodes all nodes of the cluster.
 * @param leaving ids of the nodes to drain. A service is `unplaceable` if the remaining nodes fit fewer of
 * its tasks than have to move. Each service is evaluated on its own, so two services that fit individually
 * may not fit together.
 */
export const computeTaskMoves = (
  { services, tasks }: Workload,
  nodes: readonly NodeObservation[],
  leaving: ReadonlySet<string>,
): TaskMoves => {
  const running = tasks.filter((task) => task.nodeId !== null && hasNotEnded(task));
  const capacities = computeCapacities(
    nodes.filter(({ id }) => !leaving.has(id)),
    services,
    running,
  );
  const countRemainingSlots = (service: Service): number =>
    capacities.reduce((sum, capacity) => sum + countFreeSlots(service, service.id, capacity), 0);
  const moves: TaskMoves = { tasksMoving: 0, servicesWithGap: [], unplaceable: [], stopping: [] };
  for (const service of [...services].sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const serviceTasks = running.filter(({ serviceId }) => serviceId === service.id);
    const moving = serviceTasks.filter(({ nodeId }) => nodeId !== null && leaving.has(nodeId));
    if (moving.length === 0) continue;
    const areAllMoving = moving.length === serviceTasks.length;
    if (isGlobal(service)) {
      if (areAllMoving) moves.stopping.push(service.name);
      continue;
    }
    moves.tasksMoving += moving.length;
    if (areAllMoving) moves.servicesWithGap.push(service.name);
    if (countRemainingSlots(service) < moving.length) moves.unplaceable.push(service.name);
  }
  return moves;
};

const toMoveWarnings = ({ servicesWithGap, unplaceable, stopping }: TaskMoves): Warning[] => [
  ...(servicesWithGap.length > 0
    ? [
        {
          code: 'SERVICE_GAP',
          message: `all running tasks of ${formatNames(servicesWithGap)} are on these nodes; the services pause, because a new task starts only after the old one has stopped`,
          target: null,
        },
      ]
    : []),
  ...(unplaceable.length > 0
    ? [
        {
          code: 'UNPLACEABLE',
          message: `no other active node has room for all tasks of ${formatNames(unplaceable)}, so they will wait`,
          target: null,
        },
      ]
    : []),
  ...(stopping.length > 0
    ? [
        {
          code: 'GLOBAL_STOPS',
          message: `${formatNames(stopping)} runs one task per node and will not run elsewhere`,
          target: null,
        },
      ]
    : []),
];

const warnAboutStandaloneContainers = (
  { id, hostname }: NodeObservation,
  found: StandaloneContainers | null,
): Warning[] =>
  found === null
    ? [
        {
          code: 'CONTAINERS_UNKNOWN',
          message: `no agent reports which containers without a service run on ${hostname}; a drain does not move them`,
          target: id,
        },
      ]
    : found.standalone === 0
      ? []
      : [
          {
            code: 'CONTAINERS_STAY',
            message: `${found.standalone} running containers without a service stay on ${hostname}: ${formatNames(found.names, found.standalone)}`,
            target: id,
          },
        ];

/**
 * Returns the impact and warnings of draining these nodes. A failed read never blocks the drain; it yields a
 * null value and a warning.
 */
export const previewDrain = async (
  workload: WorkloadReader,
  clusterId: string,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Promise<{ impact: Impact; warnings: Warning[] }> => {
  const [read, standaloneByNode] = await Promise.all([
    workload.ofCluster(clusterId).catch(catchFailure),
    Promise.all(targets.map(async (node) => ({ node, found: await workload.standalone(node.id) }))),
  ]);
  const counts = standaloneByNode.flatMap(({ found }) => (found === null ? [] : [found.standalone]));
  const standaloneContainers =
    counts.length === standaloneByNode.length ? counts.reduce((sum, count) => sum + count, 0) : null;
  const containerWarnings = standaloneByNode.flatMap(({ node, found }) =>
    warnAboutStandaloneContainers(node, found),
  );
  if (read instanceof Failure)
    return {
      impact: { ...noImpact, standaloneContainers },
      warnings: [
        {
          code: 'PREVIEW_INCOMPLETE',
          message: `Skep could not read what runs there: ${read.message}`,
          target: null,
        },
        ...containerWarnings,
      ],
    };
  const moves = computeTaskMoves(read, nodes, new Set(targets.map(({ id }) => id)));
  const { tasksMoving, servicesWithGap, unplaceable } = moves;
  return {
    impact: { ...noImpact, tasksMoving, servicesWithGap, unplaceable, standaloneContainers },
    warnings: [...toMoveWarnings(moves), ...containerWarnings],
  };
};
