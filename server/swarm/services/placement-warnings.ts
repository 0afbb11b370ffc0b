// Which nodes cannot take the tasks of a service that is created or changed, and why: said before it is done.
import type { Json } from '../../../shared/json.ts';
import type { Operation, Warning } from '../../operations/operation.ts';
import { formatExclusionReasons } from '../nodes/explain-placement.ts';
import { getTaskRequirements, type TaskRequirements } from '../nodes/needs.ts';
import { changedBy, changeOf, type Given } from './options.ts';
import type { ServicesDeps } from './parts.ts';
import type { ServiceRead } from './read.ts';

/** `wanted`: null: nothing of its tasks changes. `replicas`: null: one per node. `before`: null: the service is new. */
type Change = {
  wanted: Given | null;
  replicas: number | null;
  before: Pick<ServiceRead, 'service' | 'tasks'> | null;
};

const needsAfter = ({ wanted, before }: Change): TaskRequirements => {
  const template = (wanted ? (changeOf(wanted).TaskTemplate ?? {}) : {}) as Json;
  const newest = before?.tasks.toSorted((a, b) => (a.createdAt < b.createdAt ? 1 : -1))[0];
  const needs = getTaskRequirements(
    changedBy(newest?.spec ?? {}, template),
    wanted?.ports ?? before?.service.ports ?? [],
  );
  // Another image may be for other processors.
  return wanted?.image ? { ...needs, platforms: [] } : needs;
};

/** A dry run also names the excluded nodes that are not needed. */
export const warnOfPlacement = (
  { explainTask, principals }: Pick<ServicesDeps, 'explainTask' | 'principals'>,
  clusterId: string,
  { dryRun, actor }: Pick<Operation, 'dryRun' | 'actor'>,
  change: Change,
): Warning[] => {
  const { replicas, before } = change;
  const placement = explainTask.placement(
    clusterId,
    needsAfter(change),
    before?.service.id ?? null,
    principals.getStackScope(actor),
  );
  const { nodes, excluded, room } = placement;
  if (excluded.length === 0 || replicas === 0) return [];
  const fitting = `${nodes - excluded.length} of ${nodes} nodes can run it: ${formatExclusionReasons(placement, true)}`;
  const warning = (code: string, message: string): Warning[] => [{ code, message, target: null }];
  if (excluded.length === nodes)
    return warning('NO_NODE_FITS', `${fitting}. Its tasks wait until a node fits`);
  if (replicas !== null && room < replicas)
    return warning('TOO_LITTLE_ROOM', `there is room for ${room} of ${replicas} tasks. ${fitting}`);
  return dryRun ? warning('NODES_EXCLUDED', fitting) : [];
};
