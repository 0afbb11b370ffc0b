// Warns about the declared hosts that an apply leaves as they are, because their machines do not answer.
import { sh } from '../../../shared/shell-quote.ts';
import type { Warning } from '../../operations/operation.ts';
import { formatNextStep, nextStep, stepView } from '../../platform/next-step.ts';
import type { Difference, FleetPlan } from './fleet-plan.ts';

const warnAboutSkipped = ({ kind, id, name, path }: Difference): Warning => {
  const isHost = kind === 'HOST';
  const detail = isHost
    ? 'does not answer, so it is not joined'
    : `is Down${path === 'role' ? ', so it is not promoted' : ''}`;
  const nextSteps = [
    nextStep(`Start ${name}${path === 'status' ? '' : ', then apply the document again'}`),
    isHost
      ? nextStep('If it is gone, forget it', sh`skep host forget ${name}`, {
          name: 'forgetHost',
          input: { id },
        })
      : nextStep(
          'If it is gone, remove it',
          sh`skep decommission ${id ?? name}`,
          stepView('NODE_DECOMMISSION', id),
        ),
  ];
  const title = `${name} ${detail}`;
  return {
    code: isHost ? 'HOST_SKIPPED' : 'NODE_DOWN',
    message: [title, ...nextSteps.map(formatNextStep)].join('. '),
    target: id,
    title,
    subjects: [{ kind, id, name, detail }],
    nextSteps,
  };
};

export const warnAboutSkippedHosts = ({ differences }: FleetPlan): Warning[] =>
  differences.filter(({ isSkipped }) => isSkipped).map(warnAboutSkipped);
