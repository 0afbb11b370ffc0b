// Marks the targets that were already as requested, so that a script can tell a repeat from a change.
import type { Run } from './action.ts';
import type { Operation, Target } from './operation.ts';

/** A resumed operation marks nothing, because it may have made the change itself before the restart. */
export const markUnchanged = ({ resumed }: Pick<Run, 'resumed'>, target: Target): void => {
  if (!resumed) target.unchanged = true;
};

/**
 * Marks the targets of a dry run. A real run marks its own when it executes, because the cluster can change after
 * validation.
 */
export const predictUnchanged = (
  { dryRun, targets }: Operation,
  unchanged: readonly { id: string }[],
): void => {
  if (!dryRun) return;
  const ids = new Set<string | null>(unchanged.map(({ id }) => id));
  for (const target of targets) if (ids.has(target.id)) target.unchanged = true;
};

export const isUnchangedOperation = ({ state, targets }: Operation): boolean =>
  state === 'SUCCEEDED' && targets.length > 0 && targets.every(({ unchanged }) => unchanged);
