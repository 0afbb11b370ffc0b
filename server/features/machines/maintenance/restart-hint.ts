// Builds the hint for a node whose maintenance failed before the node got its availability back.
import { sh } from '../../../../shared/shell-quote.ts';
import type { NodeMaintenance } from './plan.ts';

export type DrainState = Pick<NodeMaintenance, 'earlier' | 'skipsDrain' | 'reference'>;

/**
 * A repeated maintenance would keep the node drained, so the hint first restores the node's earlier availability.
 * @param repair what the user must do first, without a final period.
 */
export const formatRestartHint = (
  repair: string,
  nodeName: string,
  { earlier, skipsDrain, reference = nodeName }: DrainState,
): string => {
  const restore =
    skipsDrain || earlier === 'DRAIN'
      ? ''
      : sh`, then run: skep node update --availability ${earlier.toLowerCase()} ${reference}`;
  return `${repair}${restore}. Start the maintenance again for the remaining nodes`;
};
