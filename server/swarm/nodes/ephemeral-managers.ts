// Warns about the promotion of machines that are expected to vanish.

import { formatNames } from '../../../shared/format-names.ts';
import { maxSubjects } from '../../../shared/max-subjects.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Warning } from '../../operations/operation.ts';
import { nodeSubject, withMessage } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

export const warnAboutEphemeralManagers = (
  hosts: Pick<Hosts, 'findByMember'>,
  targets: readonly NodeObservation[],
): Warning[] => {
  const nodes = targets.filter(({ id, role }) => role === 'WORKER' && hosts.findByMember(id)?.isEphemeral);
  if (nodes.length === 0) return [];
  const names = formatNames(nodes.map(({ hostname }) => hostname));
  return [
    withMessage({
      code: 'EPHEMERAL_MANAGER',
      target: null,
      title: `a scale-in can cost the quorum, because ${names} ${nodes.length === 1 ? 'is' : 'are'} ephemeral`,
      subjects: nodes.slice(0, maxSubjects).map((node) => nodeSubject(node, 'may vanish at any time')),
      nextSteps: [nextStep('Promote nodes that are meant to stay instead')],
    }),
  ];
};
