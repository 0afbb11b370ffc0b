// Limits a problem to what a channel may say, which is what a key with the same clusters and stacks sees.
import { hideOutsideHost } from '../problems/cluster-view.ts';
import type { Problem } from '../problems/problem.ts';
import { isVisibleToStacks, toStackView } from '../problems/stack-view.ts';
import type { Channel } from '../webhooks/webhook.ts';

/** @returns null if the channel may not mention the problem. */
export const toChannelView = (
  { clusters, channel: { stacks } }: Channel,
  problem: Problem,
): Problem | null => {
  const { clusterId } = problem;
  if (clusters !== null && (clusterId === null || !clusters.includes(clusterId))) return null;
  if (stacks !== null) return isVisibleToStacks(problem, stacks) ? toStackView(problem) : null;
  return clusters !== null && problem.namesOutsideHost ? hideOutsideHost(problem) : problem;
};

/**
 * A team gets no message about a cause that it cannot see, such as a node that is down, so it gets its own problem
 * instead. A silence or a maintenance of the cause holds that message back too.
 */
export const omitHiddenCause = (problem: Problem, cause: Problem | undefined): Problem => {
  if (!cause || cause.isPlanned || cause.silencedUntil !== undefined) return problem;
  const { causedBy: _, ...rest } = problem;
  return isVisibleToStacks(cause, problem.stack === undefined ? [] : [problem.stack]) ? problem : rest;
};
