// The list of who wants a node drained or paused. It covers the time since the node was last active.
import { redactText } from '../../../shared/redact.ts';
import { withoutParentId } from '../../../shared/step-reason.ts';
import { systemActor } from '../../audit/actor.ts';
import type { AvailabilityRequest } from '../../hosts/host.ts';
import type { PreparedRead } from '../../platform/database/prepared-sql.ts';
import { type Cause, externalCause } from './changes/history-entry.ts';
import type { Availability } from './observe/observation.ts';

const maxRequests = 100;
/** Stands for all requests beyond the limit. No caller can withdraw it, so only an activation ends it. */
const overflowCause: Cause = {
  actor: systemActor,
  action: null,
  reason: `more than ${maxRequests} requests`,
  operationId: null,
};

export const toRequest = (
  { actor: { kind, id, name }, action, reason, operationId, parentId }: Cause,
  availability: AvailabilityRequest['availability'],
  at: Date,
): AvailabilityRequest => {
  const ownReason = parentId ? withoutParentId(reason) : reason;
  return {
    availability,
    actor: { kind, id, name },
    action,
    reason: ownReason && redactText(ownReason),
    operationId,
    at: at.toISOString(),
  };
};

export const getStrictestAvailability = (requests: readonly AvailabilityRequest[]): Availability =>
  requests.some(({ availability }) => availability === 'DRAIN')
    ? 'DRAIN'
    : (requests[0]?.availability ?? 'ACTIVE');

/**
 * A request replaces that of its own operation, and a pause replaces its actor's drains. A repeated request only
 * updates the reason, so that cancelling the repetition leaves the first request standing.
 */
export const addRequest = (
  requests: readonly AvailabilityRequest[],
  added: AvailabilityRequest,
): AvailabilityRequest[] => {
  const isSameActor = ({ actor }: AvailabilityRequest): boolean => actor.id === added.actor.id;
  const isReplaced = (request: AvailabilityRequest): boolean =>
    isSameActor(request) &&
    request.availability !== added.availability &&
    (added.availability === 'PAUSE' || request.operationId === added.operationId);
  const retained = requests.filter((request) => !isReplaced(request));
  const repeated = retained.find(
    (request) =>
      isSameActor(request) && request.availability === added.availability && request.action === added.action,
  );
  if (repeated)
    return retained.map((request) =>
      request === repeated ? { ...request, reason: added.reason ?? request.reason } : request,
    );
  if (retained.length < maxRequests) return [...retained, added];
  const availability = getStrictestAvailability([added, ...retained.slice(maxRequests)]);
  return [
    ...retained.slice(0, maxRequests),
    { ...added, ...overflowCause, availability } as AvailabilityRequest,
  ];
};

/** Returns the requests of a node that was just observed with a new availability. */
export const applyObservedAvailability = (
  requests: readonly AvailabilityRequest[],
  availability: Availability,
  cause: Cause,
  at: Date,
): AvailabilityRequest[] =>
  availability === 'ACTIVE' ? [] : addRequest(requests, toRequest(cause, availability, at));

type HistoryRow = Omit<Cause, 'actor'> & { actorJson: string; at: string; newValue: string | null };

/** Versions up to 0.6.0 stored no requests, so they are derived from the changes since the node was last active. */
export const readRequestsFromHistory = async (
  sql: PreparedRead,
  {
    id,
    availability,
    updatedAt,
  }: { id: string; availability: AvailabilityRequest['availability']; updatedAt: string },
): Promise<AvailabilityRequest[]> => {
  const rows = await sql.all<HistoryRow>(
    `SELECT "actorJson", "action", "reason", "operationId", "parentId", "at", "newValue" FROM "NodeChange" WHERE "nodeId" = ? AND "field" IN (?, ?) ORDER BY "seq" DESC LIMIT ${maxRequests}`,
    [id, 'AVAILABILITY', 'JOINED'],
  );
  let requests: AvailabilityRequest[] = [];
  for (const row of rows.toReversed()) {
    // The value of a join also has its role.
    const value = /(?:pause|drain)$/.exec(row.newValue ?? '')?.[0].toUpperCase() ?? 'ACTIVE';
    const cause = { ...row, actor: JSON.parse(row.actorJson) };
    requests = applyObservedAvailability(requests, value as Availability, cause, new Date(row.at));
  }
  // A maintenance that paused its node again has left no drain.
  const remaining = requests.filter(
    (request) => availability === 'DRAIN' || request.availability === 'PAUSE',
  );
  return getStrictestAvailability(remaining) === availability
    ? remaining
    : [...remaining, toRequest(externalCause, availability, new Date(updatedAt))];
};
