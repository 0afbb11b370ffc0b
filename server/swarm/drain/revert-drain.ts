// Gives a drained node its earlier availability back after a cancellation.

import { quoteForShell } from '../../../shared/shell-quote.ts';
import type { Run } from '../../operations/action.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { mutationStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Availability } from '../clusters/observe/observation.ts';
import type { NodeChangeEntry, NodeChangeHistory } from '../nodes/change-history.ts';
import { type EmptyDeps, restoreAvailability } from '../nodes/empty.ts';
import { findNodeReference } from '../nodes/node-reference.ts';

export type RevertDeps = EmptyDeps & { nodeChanges: NodeChangeHistory };
type DrainedNode = { clusterId: string; id: string; hostname: string; earlier: Availability };

/** Returns the last change of the availability if another actor has ended this drain, even to drain the node again. */
const findLaterChange = async (
  { read, nodeChanges }: RevertDeps,
  { operation }: Run,
  { clusterId, id }: DrainedNode,
): Promise<NodeChangeEntry | null> => {
  // The read records what the watcher has not seen yet.
  const node = (await read.fresh(clusterId)).nodes.find((candidate) => candidate.id === id);
  if (!node) return null;
  const query = { fields: ['AVAILABILITY'], order: 'desc', take: 2 } as const;
  const changes = await nodeChanges.list({ ...node, clusterId }, query);
  const [last] = changes;
  const wasEnded = changes.some(({ old, at }) => old === 'DRAIN' && at >= operation.startedAt);
  const ownIds = [operation.id, operation.cancellation?.operationId];
  return last && wasEnded && !ownIds.includes(last.operationId ?? '') ? last : null;
};

/** @returns a description of the node's resulting state. */
export const revertDrain = async (deps: RevertDeps, run: Run, node: DrainedNode): Promise<string> => {
  const { clusterId, id, hostname, earlier } = node;
  if (earlier === 'DRAIN') return `${hostname} is DRAIN again`;
  const later = await findLaterChange(deps, run, node).catch(ignoreFailure);
  if (later && later.new !== earlier) {
    const state = `${hostname} stays ${later.new}, because someone else set that meanwhile`;
    const reference = findNodeReference(deps, node);
    const message = `${state}; to undo that, run: skep node update --availability ${quoteForShell(earlier.toLowerCase())} ${quoteForShell(reference)}`;
    const restore = skep.setAvailability(earlier, [reference], [id]);
    const nextSteps = [mutationStep('To undo that, restore its earlier availability', restore)];
    run.warn({ code: 'CHANGED_SINCE', message, title: state, nextSteps, target: id });
    return state;
  }
  await restoreAvailability(deps, run, clusterId, id, earlier);
  return `${hostname} is ${earlier} again`;
};
