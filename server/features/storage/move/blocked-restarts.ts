// Names the services whose tasks Swarm could not replace while the nodes of a move are paused.

import { formatSortedNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { formatList } from '../../../../shared/wording.ts';
import type { Warning } from '../../../operations/operation.ts';
import { listSubjects } from '../../../operations/task-effect.ts';
import { serviceSubject, withMessage } from '../../../platform/finding.ts';
import { type ImpactService, isGlobal } from '../../../swarm/nodes/impact/state.ts';
import { computeCapacities, findRefusals, type PlacedTask } from '../../../swarm/tasks/placement.ts';
import type { ClusterView } from './find-group.ts';
import type { MoveNode, PlannedMove } from './plan.ts';

/** Among several moves, a service waits on its paused source for the earlier ones, and later ones pause its target. */
const listPausesByOthers = (moves: readonly PlannedMove[], move: PlannedMove): MoveNode[] => {
  const later = moves.slice(moves.indexOf(move) + 1);
  return [
    ...(move === moves[0] ? [] : [move.source]),
    ...(later.some(({ target }) => target.nodeId === move.target.nodeId) ? [move.target] : []),
  ];
};

/** @param tasks those from before the moves. */
export const warnAboutBlockedRestarts = (
  { nodes, specs }: ClusterView,
  tasks: readonly PlacedTask[],
  moves: readonly PlannedMove[],
): Warning[] => {
  const paused = moves.flatMap(({ source, target }) => [source, target]);
  const others = nodes.filter(({ id }) => !paused.some(({ nodeId }) => nodeId === id));
  const capacities = computeCapacities(others, [...specs.values()], tasks);
  const listBlockedNodes = (spec: ImpactService, own: readonly PlacedTask[]): MoveNode[] => {
    const move = moves.find(({ services }) => services.some(({ id }) => id === spec.id));
    if (move) return listPausesByOthers(moves, move);
    const used = paused.filter(({ nodeId }) => own.some((task) => task.nodeId === nodeId));
    if (used.length === 0 || isGlobal(spec)) return used;
    return capacities.some((capacity) => findRefusals(spec, spec.id, capacity).length === 0) ? [] : used;
  };
  const current = tasks.filter(({ isEnding }) => !isEnding);
  const blocked = [...groupBy(current, ({ serviceId }) => serviceId ?? '')].flatMap(([serviceId, own]) => {
    const spec = specs.get(serviceId);
    if (!spec || spec.restarts === 'NEVER' || spec.mode.endsWith('_JOB')) return [];
    const hostnames = [...new Set(listBlockedNodes(spec, own).map(({ hostname }) => hostname))].sort();
    return hostnames.length > 0 ? [{ serviceId, name: spec.name, hostnames }] : [];
  });
  if (blocked.length === 0) return [];
  const title = 'some tasks cannot restart while their node is paused';
  const subjects = listSubjects(blocked, (service) =>
    serviceSubject(
      service,
      `cannot replace a task that ends on ${formatList(service.hostnames)}, until the move is over`,
    ),
  );
  const names = formatSortedNames(blocked.map(({ name }) => name));
  return [withMessage({ code: 'RESTART_BLOCKED', target: null, title, subjects }, `${title}: ${names}`)];
};
