// Finds the failures of targets that the failure of their operation does not mention.
import type { LiveOperation } from '../live/store.ts';

export const listOtherFailedTargets = ({
  failure,
  targets,
}: Pick<LiveOperation, 'failure' | 'targets'>): LiveOperation['targets'] =>
  targets.filter(
    (target) =>
      target.failure &&
      target.failure.message !== failure?.message &&
      !failure?.subjects.some(({ kind, name }) => kind === target.kind && name === target.name),
  );
