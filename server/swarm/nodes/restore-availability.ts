// Takes back the drain or pause of an operation, and leaves what others have requested meanwhile.
import type { Run } from '../../operations/action.ts';
import { withMessage } from '../../platform/finding.ts';
import { mutationStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import type { Availability } from '../clusters/observe/observation.ts';
import type { NodeUpdater } from './change.ts';
import { findNodeReference } from './node-reference.ts';
import { describeRequests } from './request-warnings.ts';
import { withdrawRequests } from './requests.ts';

type Deps = Pick<ClusterDeps, 'clusters' | 'hosts'> & { change: NodeUpdater };

/** `earlier` is the availability that the node had before the operation. */
type RestoredNode = { clusterId: string; id: string; hostname: string; earlier: Availability };

/**
 * After a cancellation, the change is credited to who cancelled.
 * @returns the availability of the node, and a description of that state.
 */
export const restoreAvailability = async (
  deps: Deps,
  run: Run,
  { clusterId, id, hostname, earlier }: RestoredNode,
): Promise<{ availability: Availability; description: string }> => {
  const { id: ownId, cancellation, action } = run.operation;
  const restored = { availability: earlier, description: `${hostname} is ${earlier} again` };
  // The operation has not checked the activation of such a node, so it stays drained even without another request.
  if (earlier === 'DRAIN') {
    await deps.change.requests.update(clusterId, id, (requests) => {
      const others = requests.filter(({ operationId }) => operationId !== ownId);
      return others.some(({ availability }) => availability === 'DRAIN') ? others : requests;
    });
    return restored;
  }
  const details = cancellation && { cause: cancellation, cancelledAction: action };
  const { availability, remaining } = await run.step('restore availability', id, () =>
    withdrawRequests(deps, run, clusterId, id, { details }),
  );
  if (availability === earlier) return restored;
  const description = `${hostname} stays ${availability}, because someone else set that meanwhile`;
  const restore = skep.setAvailability(earlier, [findNodeReference(deps, { id, hostname })], [id]);
  run.warn(
    withMessage({
      code: 'CHANGED_SINCE',
      target: id,
      title: remaining.length > 0 ? `${description}: ${describeRequests(remaining)}` : description,
      nextSteps:
        remaining.length > 0 ? [] : [mutationStep('To undo that, restore its earlier availability', restore)],
    }),
  );
  return { availability, description };
};
