// Decides whether a node can have come from the join that an install command made for a host.
import type { Host } from '../../hosts/host.ts';
import type { Operation } from '../../operations/operation.ts';
import type { NodeObservation } from './observe/observation.ts';

/** An operation that sent the join token to the host. `knownNodeIds` existed before it. */
type TokenAttempt = { knownNodeIds: readonly string[]; endedAt: Date | null };
/** The part of the plan of joinHosts that this reads. */
export type AttemptPlan = { knownNodeIds?: readonly string[] };
type FoundOperation = Pick<Operation, 'plan' | 'endedAt'> | null;

/** The time at which a node was created comes from the leader's clock, which may differ from the server's. */
export const maxClockSkewMs = 30_000;

/** Returns the last two, because an attempt can start before the host has reported the node of the one before it. */
export const listTokenAttempts = async (
  { autoJoin }: Host,
  findOperation: (id: string) => FoundOperation | Promise<FoundOperation>,
): Promise<TokenAttempt[]> => {
  const ids = [autoJoin?.operationId, autoJoin?.earlierOperationId].flatMap((id) => id ?? []);
  return (await Promise.all(ids.map((id) => findOperation(id)))).flatMap((operation) => {
    const knownNodeIds = (operation?.plan as AttemptPlan | null | undefined)?.knownNodeIds;
    return operation && knownNodeIds ? [{ knownNodeIds, endedAt: operation.endedAt }] : [];
  });
};

export const isFromAttempts = (
  attempts: readonly TokenAttempt[],
  { id, joinedAt }: NodeObservation,
): boolean =>
  attempts.some(
    ({ knownNodeIds, endedAt }) =>
      !knownNodeIds.includes(id) && (!endedAt || Date.parse(joinedAt) <= endedAt.getTime() + maxClockSkewMs),
  );

/** Whether the node is still as a line's join makes it. */
export const isUntouched = ({ role, availability, labels }: NodeObservation): boolean =>
  role === 'WORKER' && availability === 'DRAIN' && Object.keys(labels).length === 0;
