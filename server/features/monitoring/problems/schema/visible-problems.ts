// Limits problems and their events to what the caller may see.

import { wholeCluster } from '../../../../../shared/grants.ts';
import type { Context } from '../../../../graphql/context.ts';
import type { StoredEvent } from '../../../../platform/events/event.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import { affectsAllStacks, type Problem } from '../problem.ts';
import { diffProblems } from '../publish.ts';
import { toStackView } from '../stack-view.ts';

export const seesWholeCluster = ({ principals, requester }: Context, clusterId: string | null): boolean =>
  principals.authorize(requester.actor, 'cluster:read', wholeCluster(clusterId));

const seesAllHosts = ({ principals, requester }: Context): boolean =>
  principals.getClusterScope(requester.actor, 'host:read') === null;

/** Leaves out the name of the likely replacement, and the step with it. */
const hideOutsideHost = (problem: Problem): Problem => {
  const { namesOutsideHost: _, alternative, ...rest } = problem;
  if (problem.kind !== 'HOST_REPLACED') return rest;
  return {
    ...rest,
    what: `${problem.subject.name} is gone, and a new host seems to be its replacement`,
    next: nextStep('Ask someone with access to all clusters to check the new host'),
    ...(alternative && { alternative }),
  };
};

/** A team also learns that its cluster is down, because an empty list would say that all is well. */
export const toVisibleProblem = (context: Context, problem: Problem): Problem | null => {
  const { clusterId, stack = null } = problem;
  if (seesWholeCluster(context, clusterId))
    return problem.namesOutsideHost && !seesAllHosts(context) ? hideOutsideHost(problem) : problem;
  const { actor, scope } = context.requester;
  if (clusterId === null || !scope?.includesStackGrants) return null;
  const isVisible = affectsAllStacks(problem)
    ? context.principals.getStackScope(actor, 'cluster:read', clusterId)?.length !== 0
    : (problem.followers ?? [stack]).some((name) =>
        context.principals.authorize(actor, 'cluster:read', { cluster: clusterId, stack: name }),
      );
  return isVisible ? toStackView(problem) : null;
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
