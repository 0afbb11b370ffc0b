// Texts are written for the actor of an operation. This removes the names that a reader with fewer stacks may not see.
// It covers what no subject declares (finding-view.ts): stored records, and names that an engine or a placement quotes.

import { isInStackScope } from '../../shared/grants.ts';
import { haveSameGrants } from '../access/grants.ts';
import type { Actor } from '../audit/actor.ts';
import { type FindingDetails, maskFindingDetails, namePattern } from '../platform/finding.ts';
import { getStackName, isInStacks } from '../swarm/clusters/object-rules/stack-scope.ts';
import { hiddenServiceName } from '../swarm/clusters/object-rules/visible-names.ts';
import type { Context } from './context.ts';

const messageKeys: ReadonlySet<string> = new Set([
  'message',
  'hint',
  'detail',
  'waitReason',
  'summary',
  'reason',
]);

export const hiddenObjectName = '[of another stack]';

/** Returns the stacks to which an object may belong by its name, the shortest first. */
export const listStackPrefixes = (name: string): string[] =>
  [...name.matchAll(/_/g)].map(({ index }) => name.slice(0, index));

/** Moves and removals of volumes name the containers that use a volume, which may belong to no service. */
const containerPattern =
  /(?<=the (?:running )?container )[\w.-]+(?= uses | used | started | did not stop |, which )/g;

/** @param hiddenIds are removed where they are the `target` of a warning or a step. */
const mapMessages = (
  value: unknown,
  map: (message: string) => string,
  hiddenIds: ReadonlySet<unknown> = new Set(),
): unknown => {
  if (Array.isArray(value)) return value.map((item) => mapMessages(item, map, hiddenIds));
  if (value === null || typeof value !== 'object') return value;
  const entries = Object.entries(value).map(([key, item]) => [
    key,
    typeof item === 'string' && messageKeys.has(key) ? map(item) : mapMessages(item, map, hiddenIds),
  ]);
  const details = 'message' in value && maskFindingDetails(value as FindingDetails, map);
  // The hint and the steps of this refusal list all grants of its actor.
  const isForbidden = 'hint' in value && 'code' in value && value.code === 'FORBIDDEN';
  return {
    ...Object.fromEntries(entries),
    ...details,
    ...('target' in value && hiddenIds.has(value.target) && { target: null }),
    ...(isForbidden && { hint: null, nextSteps: [] }),
  };
};

/**
 * The result depends on the reader's grants, but not on its identity, because subscribers share results.
 * @param value a part of an operation or audit record, as plain JSON.
 */
export const hideOtherStacks = <Value>(
  { principals, requester, state }: Pick<Context, 'principals' | 'requester' | 'state'>,
  { clusterId, actor: author }: { clusterId: string | null; actor: Actor },
  value: Value,
): Value => {
  if (clusterId === null || !principals.isLimitedToStacks(requester.actor)) return value;
  const stacks = principals.getStackScope(requester.actor, 'cluster:read', clusterId);
  // The messages for an actor with the same grants name only what it may see, or has written itself.
  if (stacks === null || haveSameGrants(principals.getGrants(author), principals.getGrants(requester.actor)))
    return value;

  // So do those for other members of the team, such as the name of a shared network that needs an approval.
  const authorStacks = principals.getStackScope(author, 'cluster:read', clusterId);
  const isTeamMember = !!authorStacks?.length && authorStacks.every((stack) => isInStackScope(stacks, stack));
  if (isTeamMember) return mapMessages(value, (message) => message) as Value;

  const services = state.services(clusterId);
  const isVisibleByName = new Map(services.map((service) => [service.name, isInStacks(stacks, service)]));
  const stackNames = new Set(services.map(getStackName));
  const containerNames = new Set(JSON.stringify(value)?.match(containerPattern));
  const hideName = (name: string): string => {
    const isVisible = isVisibleByName.get(name);
    if (isVisible !== undefined) return isVisible ? name : hiddenServiceName;
    // The container of a task is named SERVICE.SLOT.ID.
    if (containerNames.has(name) && !isVisibleByName.get(name.split('.')[0] ?? '')) return hiddenObjectName;
    const owner = listStackPrefixes(name).findLast((prefix) => stackNames.has(prefix));
    return owner === undefined || isInStackScope(stacks, owner) ? name : hiddenObjectName;
  };
  const hiddenIds = new Set(services.filter(({ name }) => !isVisibleByName.get(name)).map(({ id }) => id));
  return mapMessages(value, (message) => message.replace(namePattern, hideName), hiddenIds) as Value;
};
