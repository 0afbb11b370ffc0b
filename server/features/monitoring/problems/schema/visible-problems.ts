// Limits problems and their events to what the caller may see.

import { wholeCluster } from '../../../../../shared/grants.ts';
import type { Context } from '../../../../graphql/context.ts';
import type { StoredEvent } from '../../../../platform/events/event.ts';
import { hideOutsideHost } from '../cluster-view.ts';
import type { Problem } from '../problem.ts';
import { diffProblems } from '../publish.ts';
import { isVisibleToStacks, toStackView } from '../stack-view.ts';

export const seesWholeCluster = ({ principals, requester }: Context, clusterId: string | null): boolean =>
  principals.authorize(requester.actor, 'cluster:read', wholeCluster(clusterId));

const seesAllHosts = ({ principals, requester }: Context): boolean =>
  principals.getClusterScope(requester.actor, 'host:read') === null;

export const toVisibleProblem = (context: Context, problem: Problem): Problem | null => {
  const { clusterId } = problem;
  if (seesWholeCluster(context, clusterId))
    return problem.namesOutsideHost && !seesAllHosts(context) ? hideOutsideHost(problem) : problem;
  const { actor, scope } = context.requester;
  if (clusterId === null || !scope?.includesStackGrants) return null;
  const stacks = context.principals.getStackScope(actor, 'cluster:read', clusterId);
  return stacks?.length !== 0 && isVisibleToStacks(problem, stacks) ? toStackView(problem) : null;
};

/**
 * For a caller that sees only some stacks, a problem also begins and ends when its service enters or leaves them.
 * @returns null if nothing that the caller sees has changed.
 */
export const toStackEvent = (context: Context, event: StoredEvent): StoredEvent | null => {
  const toView = (problem: unknown) => (problem ? toVisibleProblem(context, problem as Problem) : null);
  const before = toView(event.before);
  const after = event.kind === 'REMOVED' ? null : toView(event.after);
  if (!after) return before && { ...event, kind: 'REMOVED', before, after: before, changes: [] };
  if (!before) return { ...event, kind: 'ADDED', before, after, changes: [] };
  const changes = diffProblems(before, after);
  return changes.length > 0 ? { ...event, before, after, changes } : null;
};

/** @returns null if nothing that the caller sees has changed. */
export const toVisibleEvent = (context: Context, event: StoredEvent): StoredEvent | null => {
  if (!seesWholeCluster(context, event.clusterId)) return toStackEvent(context, event);
  const states = [event.before, event.after] as (Problem | null)[];
  if (!states.some((problem) => problem?.namesOutsideHost) || seesAllHosts(context)) return event;
  const [before = null, after = null] = states.map(
    (problem) => problem && toVisibleProblem(context, problem),
  );
  const changes = event.kind === 'UPDATED' && before && after ? diffProblems(before, after) : [];
  return { ...event, before, after, changes };
};
