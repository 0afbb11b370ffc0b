// Warns if a maintenance is started twice, as by two runs of one script. Both then take their turns on the same nodes.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Operation, Warning } from '../../../operations/operation.ts';
import { withMessage } from '../../../platform/finding.ts';
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { MaintenanceDeps } from './deps.ts';

export const warnOfOtherMaintenances = ({ operations }: MaintenanceDeps, operation: Operation): Warning[] => {
  const nodeIds = new Set(operation.targets.map(({ id }) => id));
  return operations()
    .listOpen()
    .filter(({ id, action }) => action === operation.action && id < operation.id)
    .flatMap(({ id, actor, targets }) => {
      const shared = targets.filter((target) => nodeIds.has(target.id) && target.state === 'PENDING');
      if (shared.length === 0) return [];
      const names = formatNames(
        shared.map(({ name }) => name),
        3,
      );
      return withMessage({
        code: 'OTHER_MAINTENANCE',
        target: null,
        title: `an earlier maintenance by ${actor.name} will also drain ${names}`,
        subjects: [{ kind: 'OPERATION', id, name: id }],
        nextSteps: [mutationStep('If you no longer need it, cancel it', skep.cancelOperation(id))],
      });
    });
};
