// Detects an operation that has sent its changes and waits for tasks that do not start. The service's next
// change does not wait for such an operation.
import type { Clock } from '../../../../shared/clock.ts';
import type { Operation } from '../../../operations/operation.ts';

const taskWaitingActions: ReadonlySet<string> = new Set([
  'updateService',
  'scaleService',
  'rollbackService',
  'deployStack',
  'rollbackStack',
]);
/** Tasks may fail at first and then run. */
const stallTimeoutMs = 10_000;

export const isStuck =
  ({ clock }: { clock: Clock }) =>
  ({ action, targets, steps }: Operation): boolean => {
    const running = steps.filter(({ state }) => state === 'RUNNING');
    return (
      taskWaitingActions.has(action) &&
      targets.every(({ state }) => state !== 'PENDING') &&
      running.length > 0 &&
      running.every(
        ({ stalledSince }) =>
          stalledSince !== undefined && clock.now().getTime() - Date.parse(stalledSince) > stallTimeoutMs,
      )
    );
  };
