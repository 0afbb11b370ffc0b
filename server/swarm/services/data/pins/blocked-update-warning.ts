// Warns of a change that ends a pending start-first update unsafely (blocked-update.ts).

import type { Warning } from '../../../../operations/operation.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { mutationStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { getReplicas, type ServiceChange } from '../warnings/start-warnings.ts';
import { hasBlockedUpdate, revertsBlockedUpdate, suggestEndingBlockedUpdate } from './blocked-update.ts';
import { listExclusiveMounts } from './replica-limit.ts';

export const warnAboutBlockedUpdate = ({ read, spec }: ServiceChange): Warning[] => {
  if (!read || !spec || !hasBlockedUpdate(read) || getReplicas(spec) === 0) return [];
  if (revertsBlockedUpdate(read, spec) || listExclusiveMounts(spec).length === 0) return [];
  const { id, name } = read.service;
  const subject = serviceSubject(
    { serviceId: id, name },
    'has a start-first update that stays pending. After this change, Swarm may start the new task while the old one still writes',
  );
  return [
    withMessage(
      {
        code: 'TWO_WRITERS',
        dataRisk: 'TWO_WRITERS',
        target: id,
        title: `two tasks of ${name} may write to the same data`,
        subjects: [subject],
        nextSteps: [
          suggestEndingBlockedUpdate(name),
          mutationStep(`Or stop ${name} before the change`, skep.scaleService(name, 0)),
        ],
      },
      formatSubject(subject),
    ),
  ];
};
