// Warns about the declared hosts that an apply leaves as they are, because their machines do not answer or were copied.

import { sh } from '../../../shared/shell-quote.ts';
import type { Host } from '../../hosts/host.ts';
import { toHostReference } from '../../hosts/host-reference.ts';
import type { Warning } from '../../operations/operation.ts';
import { withMessage } from '../../platform/finding.ts';
import { nextStep, stepView } from '../../platform/next-step.ts';
import type { Difference, FleetPlan } from './fleet-plan.ts';

const warnAboutCopy = ({ kind, id, name }: Difference): Warning =>
  withMessage({
    code: 'NODE_COPIED',
    target: id,
    title: `${name} shares its node with another host`,
    subjects: [{ kind, id, name, detail: 'runs the same tasks as that host' }],
    nextSteps: [nextStep('See how to take the copy out', 'skep problems', stepView('NODE', id))],
  });

const warnAboutSkipped = ({ kind, id, name, path }: Difference, hosts: readonly Host[]): Warning => {
  const isHost = kind === 'HOST';
  const detail = isHost
    ? 'does not answer, so it is not joined'
    : `is Down${path === 'role' ? ', so it is not promoted' : ''}`;
  const nextSteps = [
    nextStep(`Start ${name}${path === 'status' ? '' : ', then apply the document again'}`),
    isHost
      ? nextStep(
          'If it is gone, forget it',
          sh`skep host forget ${toHostReference({ id: id ?? name, name }, hosts)}`,
          {
            name: 'forgetHost',
            input: { id },
          },
        )
      : nextStep(
          'If it is gone, remove it',
          sh`skep decommission ${id ?? name}`,
          stepView('NODE_DECOMMISSION', id),
        ),
  ];
  return withMessage({
    code: isHost ? 'HOST_SKIPPED' : 'NODE_DOWN',
    target: id,
    title: `${name} ${detail}`,
    subjects: [{ kind, id, name, detail }],
    nextSteps,
  });
};

export const warnAboutSkippedHosts = ({ differences }: FleetPlan, hosts: readonly Host[]): Warning[] =>
  differences
    .filter(({ isSkipped }) => isSkipped)
    .map((difference) =>
      difference.actual === 'COPIED' ? warnAboutCopy(difference) : warnAboutSkipped(difference, hosts),
    );
