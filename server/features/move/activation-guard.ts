// Guards the activation of a node on which a task could start on the unfinished copy of a move.
import type { AnyAction, ValidationResult } from '../../operations/action.ts';
import type { Guard } from '../../operations/operation.ts';
import { nodeSubject, withMessage } from '../../platform/finding.ts';
import { formatNames } from '../../platform/format-names.ts';
import { nextStep } from '../../platform/next-step.ts';
import type { MoveDeps } from './deps.ts';
import { hasPartialCopy, type MoveRecord } from './store.ts';

const toGuard = ({ target, volumes }: MoveRecord): Guard =>
  withMessage({
    guard: 'LOCAL_DATA',
    title: `a task could start on the unfinished copy of a move on ${target.hostname}`,
    subjects: [
      nodeSubject(
        { id: target.nodeId, hostname: target.hostname },
        `may have an unfinished copy of ${formatNames(volumes.map(({ name }) => name))}`,
      ),
    ],
    nextSteps: [
      nextStep('Skep activates the node when the copy is removed. See what that needs', 'skep problems'),
    ],
  });

/** Wraps setNodeAvailability. Skep cannot tell whether the copy of a restored record is unfinished. */
export const withMoveGuard = ({ moves }: Pick<MoveDeps, 'moves'>, action: AnyAction): AnyAction => {
  const validate: NonNullable<AnyAction['validate']> = async (plan, operation, transient) => {
    const result: ValidationResult | undefined = await action.validate?.(plan, operation, transient);
    if (Object(plan).availability !== 'ACTIVE') return result;
    const held = moves
      .list()
      .filter((move) => hasPartialCopy(move) && !move.isRestored)
      .filter(({ target }) => operation.targets.some(({ id }) => id === target.nodeId));
    return { ...result, guards: [...(result?.guards ?? []), ...held.map(toGuard)] };
  };
  return { ...action, validate } as AnyAction;
};
