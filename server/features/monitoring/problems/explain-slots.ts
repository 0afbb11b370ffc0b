// Finds out why the failing slots of a service do not run.

import type { TaskReason } from '../../../swarm/services/task-explainer.ts';
import type { Cause } from '../../../swarm/tasks/task-cause.ts';
import { wasLostInRestart } from './detect-restart-loops.ts';
import type { SlotProblem } from './diagnose-slot.ts';
import type { DetectionContext } from './service-finding.ts';

/** How many slots of a service are explained. The others usually have the same cause. */
const maxExplainedSlots = 5;

export type SlotCause = Cause & Pick<TaskReason, 'isStranded'>;

const isUnschedulable = ({ nodes, excluded }: TaskReason): boolean => nodes > 0 && excluded.length === nodes;

/** Such a slot would fail again if its node were back, and the node has a problem of its own. */
const loopedBeforeNodeFailed = (
  { kind, representative }: SlotProblem,
  { nodes }: DetectionContext,
): boolean =>
  kind === 'CRASH_LOOP' &&
  !wasLostInRestart(representative) &&
  nodes?.get(representative.nodeId ?? '')?.status.state === 'DOWN';

const explainSlot = async (slot: SlotProblem, context: DetectionContext): Promise<SlotCause | null> => {
  const { representative, pending, loop } = slot;
  const { clusterId, explainTask } = context;
  const pendingReason =
    pending && !loopedBeforeNodeFailed(slot, context) ? await explainTask.explain(clusterId, pending) : null;
  // If some node can run the pending task, it is only waiting between two attempts, unless it is stranded.
  if (pendingReason && (isUnschedulable(pendingReason) || pendingReason.isStranded)) return pendingReason;
  return loop?.cause ?? explainTask.explain(clusterId, representative);
};

/** Returns the summary and next step of the most common cause. The text lists all causes. */
export const findMainCause = async (
  slots: readonly SlotProblem[],
  context: DetectionContext,
): Promise<SlotCause | null> => {
  const causes = new Map<string, { cause: SlotCause; count: number }>();
  for (const slot of slots.slice(0, maxExplainedSlots)) {
    const cause = await explainSlot(slot, context);
    if (cause) causes.set(cause.text, { cause, count: (causes.get(cause.text)?.count ?? 0) + 1 });
  }
  const ranked = [...causes.values()].sort((a, b) => b.count - a.count).map(({ cause }) => cause);
  const [main] = ranked;
  return main ? { ...main, text: ranked.map(({ text }) => text).join('; ') } : null;
};
