// Plans the moves that take the data off the nodes of a decommission.

import type { Actor } from '../../../audit/actor.ts';
import type { Operations } from '../../../operations/operations.ts';
import { Failure, type FailureInfo } from '../../../platform/failure.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { DataMovePlan, DataMover } from '../../../swarm/drain/data-mover.ts';
import { hasPinLabel } from '../../../swarm/services/data/pins/labels.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import type { PlanMoves, PlannedMove } from '../../storage/move/plan.ts';
import { type NeededData, type NeededDataDeps, readNeededData } from './needed-data.ts';
import { createStayingDataFailure } from './refusal.ts';

export type RetirementPlan = DataMovePlan & {
  dataMoves?: PlannedMove[];
  /** It is stored first, so that a restart continues to restore the nodes. */
  dataFailure?: FailureInfo;
};

export type PlanDeps = NeededDataDeps & {
  pins: PinStore;
  planMoves: PlanMoves;
  operations: () => Operations;
};

/**
 * A service without data on the nodes is accepted, so that the command can be repeated.
 * @throws Failure NOT_FOUND
 */
const resolveServiceName = (deps: PlanDeps, clusterId: string, ref: string): string => {
  const isNamed = (name: string | null): boolean => name?.toLowerCase() === ref.toLowerCase();
  const name =
    deps.state.services(clusterId).find((service) => service.id === ref || isNamed(service.name))?.name ??
    deps.dataTracker.listInCluster(clusterId).find(({ serviceName }) => isNamed(serviceName))?.serviceName;
  if (!name)
    throw new Failure(
      'NOT_FOUND',
      `there is no service ${ref} whose data could stay`,
      'see: skep service ls',
    );
  return name;
};

const isCopied = ({ nodeId, source }: NeededData, moves: readonly PlannedMove[]): boolean =>
  moves.some((move) => move.source.nodeId === nodeId && move.volumes.some(({ name }) => name === source));

/** The nodes of other open decommissions are no targets either. */
const listLeavingNodeIds = ({ operations }: PlanDeps, { nodeIds }: RetirementPlan): string[] => [
  ...nodeIds,
  ...operations()
    .listOpen()
    .filter(({ traits }) => traits?.outOfService?.isDecommission)
    .flatMap(({ targets }) => targets.flatMap(({ id }) => id ?? [])),
];

export const planDataMoves = async (
  deps: PlanDeps,
  plan: RetirementPlan,
  nodes: readonly NodeObservation[],
  actor: Actor,
): ReturnType<DataMover['validate']> => {
  const { clusterId, nodeIds } = plan;
  const all = await readNeededData(deps, clusterId, nodes);
  plan.leaveData = [...new Set(plan.leaveData.map((ref) => resolveServiceName(deps, clusterId, ref)))];
  const isLeft = ({ serviceName }: NeededData): boolean => plan.leaveData.includes(serviceName);
  const listServiceIds = (data: readonly NeededData[]): string[] => [
    ...new Set(data.flatMap(({ serviceId }) => serviceId ?? [])),
  ];
  plan.acceptedData = listServiceIds(all.filter(isLeft));
  const needed = all.filter((data) => !isLeft(data));
  const serviceIds = listServiceIds(needed.filter(({ isLeftover }) => !isLeftover));
  const planning =
    serviceIds.length === 0
      ? { moves: [], warnings: [], refusals: [] }
      : await deps.planMoves({
          actor,
          replaceConstraints: plan.replaceConstraints,
          clusterId,
          serviceIds,
          excludedNodeIds: listLeavingNodeIds(deps, plan),
        });
  const moves = planning.moves.filter(({ source }) => nodeIds.includes(source.nodeId));
  // A refusal also shows which data can move.
  plan.dataMoves = moves;
  const staying = needed.filter((data) => !isCopied(data, moves));
  if (staying.length > 0)
    throw createStayingDataFailure(staying, { moves, refusals: planning.refusals }, (name) =>
      nodes.some((node) => hasPinLabel(node, name)),
    );
  return {
    relocations: moves.map(({ services, volumes, source, target }) => ({
      serviceIds: services.map(({ id }) => id),
      volumes: volumes.map(({ name }) => name),
      fromNodeId: source.nodeId,
      toNodeId: target.nodeId,
    })),
    warnings: planning.warnings.filter(
      ({ code, target }) => code !== 'LOCAL_DATA' || !plan.acceptedData?.includes(target ?? ''),
    ),
  };
};

/** @throws Failure NOT_MOVABLE if a service has put data on the nodes since the moves were planned. */
export const assertNoDataStays = async (
  deps: PlanDeps,
  { clusterId, leaveData }: RetirementPlan,
  nodes: readonly NodeObservation[],
): Promise<void> => {
  const staying = (await readNeededData(deps, clusterId, nodes)).filter(
    ({ serviceName }) => !leaveData.includes(serviceName),
  );
  if (staying.length > 0)
    throw createStayingDataFailure(
      staying,
      { moves: [], refusals: [] },
      (name) => nodes.some((node) => hasPinLabel(node, name)),
      'it was not there when the moves were planned, so run the command again',
    );
};
