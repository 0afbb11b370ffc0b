// Detects the install commands that wait for a confirmation after a restore.

import { formatNames } from '../../../../shared/format-names.ts';
import { plural } from '../../../../shared/wording.ts';
import type { SuspendedEnrolment } from '../../../hosts/suspended-enrolments.ts';
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { DetectedProblem } from './problem.ts';

export const detectSuspendedEnrolments = (suspended: readonly SuspendedEnrolment[]): DetectedProblem[] => {
  if (suspended.length === 0) return [];
  const names = formatNames(suspended.map(({ id, hostName }) => hostName ?? id));
  return [
    {
      kind: 'INSTALL_LINE_SUSPENDED',
      severity: 'WARNING',
      clusterId: null,
      subject: { kind: 'SERVER', id: 'install-commands', name: 'install commands' },
      what: `${plural(suspended.length, 'install command')} ${suspended.length === 1 ? 'adds' : 'add'} no hosts until you confirm`,
      since: null,
      cause: `the server was restored, and cannot know whether ${names} ${suspended.length === 1 ? 'was' : 'were'} revoked after the backup`,
      next: mutationStep(
        'Check the list of install commands, revoke any that must stay revoked, then confirm the others',
        skep.confirmEnrolments(),
      ),
      graceMs: 0,
    },
  ];
};
