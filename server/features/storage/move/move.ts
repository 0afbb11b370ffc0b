// The moveService action: moves a service and its named volumes to another node.

import { defineAction, type ResolvedAction } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { markUnchanged, predictUnchanged } from '../../../operations/unchanged.ts';
import type { Writes } from '../../../operations/writes.ts';
import { Failure } from '../../../platform/failure.ts';
import { findWritableCluster } from '../../../swarm/clusters/find.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { listPinNodes } from '../../../swarm/services/data/pins/labels.ts';
import { findServiceByRef, getServiceLock } from '../../../swarm/services/deps.ts';
import { stackLockKey } from '../../deploy/stacks/stack-lock.ts';
import type { MoveDeps } from './deps.ts';
import { executeMove } from './execute.ts';
import {
  type MovePlan,
  type MoveRequest,
  moveServiceMutation,
  type PlannedMove,
  replacesConstraints,
} from './plan.ts';
import { createMovePlanner } from './planner.ts';

export const listMoveLocks = ({ clusterId, services, source, target }: PlannedMove): string[] => [
  ...services.map(({ id }) => getServiceLock(id)),
  ...new Set(services.flatMap(({ stack }) => (stack === null ? [] : stackLockKey(clusterId, stack)))),
  ...[source, target].map(({ nodeId }) => `node:${nodeId}`),
];

export const listMoveStacks = ({ services }: PlannedMove): (string | null)[] =>
  services.map(({ stack }) => stack);

export const listMoveTargets = ({ services, source, target }: PlannedMove) => [
  ...services.map(({ id, name }) => ({ kind: 'SERVICE', id, name })),
  ...[source, target].map(({ nodeId, hostname }) => ({ kind: 'NODE', id: nodeId, name: hostname })),
];

export const listMoveWrites = (deps: MoveDeps, move: PlannedMove): Required<Writes> => {
  const targets = listMoveTargets(move);
  const pinned = move.services.flatMap(({ name }) => listPinNodes(deps, move.clusterId, name));
  return { nodes: { targets: [...targets, ...pinned] }, services: { targets } };
};

export const moveServiceAction = (deps: MoveDeps) => {
  const planMoves = createMovePlanner(deps);
  const planOne = async (
    request: MoveRequest,
  ): Promise<{ move: PlannedMove | null; warnings: Warning[] }> => {
    const { moves, warnings, refusals } = await planMoves(request);
    if (refusals[0]) throw refusals[0].failure;
    return { move: moves[0] ?? null, warnings };
  };

  return defineAction({
    ...moveServiceMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never', writesPins: true },
    writesServerData: true,
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async (input, requester): Promise<ResolvedAction<MovePlan, { warnings: Warning[] }>> => {
      const cluster = findWritableCluster(deps, input.cluster, requester);
      const clusterId = cluster.id;
      const { service } = await findServiceByRef(deps, cluster, input.service);
      const { id, name } = service;
      const targetNodeId =
        input.to === null ? undefined : deps.find.one(input.to, clusterId, requester).node.id;
      const { move, warnings } = await planOne({
        actor: requester.actor,
        clusterId,
        serviceIds: [id],
        targetNodeId,
        replaceConstraints: input.replaceConstraints,
      });
      // A decommission holds the lock of its node while its moves run.
      const parentLocks =
        deps
          .operations()
          .listOpen()
          .find((open) => open.id === requester.parentId)?.locks ?? [];
      return {
        clusterId,
        affectedStacks: move ? listMoveStacks(move) : [getStackName(service)],
        plan: { clusterId, move, deadlineSeconds: input.deadlineSeconds },
        transient: { warnings },
        targets: move ? listMoveTargets(move) : [{ kind: 'SERVICE', id, name }],
        locks: move ? listMoveLocks(move).filter((lock) => !parentLocks.includes(lock)) : [],
      };
    },
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: ({ move }) => (move ? listMoveWrites(deps, move) : {}),
    validate: async (plan, operation, { warnings = [] }) => {
      const { clusterId, move } = plan;
      if (!move) predictUnchanged(operation, [{ id: operation.targets[0]?.id ?? '' }]);
      if (!move || operation.dryRun) return { effect: { analysis: null, warnings } };
      // Anything may have changed while the operation waited for its locks. The sizes only serve as estimates.
      const serviceIds = move.services.slice(0, 1).map(({ id }) => id);
      const current = await planOne({
        clusterId,
        serviceIds,
        targetNodeId: move.target.nodeId,
        measured: move,
        actor: operation.actor,
        replaceConstraints: replacesConstraints(move),
      });
      if (!current.move || listMoveLocks(current.move).join() !== listMoveLocks(move).join())
        throw new Failure(
          'CHANGED_BY_OTHERS',
          `${move.services[0]?.name} or a service that shares its volumes changed while the move was queued`,
          'try again',
        );
      plan.move = current.move;
      return { effect: { analysis: null, warnings: current.warnings } };
    },
    execute: (run, { move, deadlineSeconds }) =>
      move
        ? executeMove(deps, run, move, deadlineSeconds)
        : run.forEachTarget(async (target) => markUnchanged(run, target)),
  });
};
