// Guards the activation of a node on which a task could start on the unfinished copy of a move.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Guard } from '../../../operations/operation.ts';
import type { Rule } from '../../../operations/rules.ts';
import { nodeSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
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
      nextStep('Skep activates the node when the copy is removed. See what that needs', skep.listProblems()),
    ],
  });

/** Skep cannot tell whether the copy of a restored record is unfinished. */
export const createUnfinishedCopyRule = ({ moves }: Pick<MoveDeps, 'moves'>): Rule => ({
  validate: async (_, { nodes }) => ({
    guards: (nodes?.activates ? moves.list() : [])
      .filter((move) => hasPartialCopy(move) && !move.isRestored)
      .filter(({ target }) => nodes?.targets.some(({ id }) => id === target.nodeId))
      .map(toGuard),
  }),
});
