// Warns about the declared hosts that an apply leaves as they are, because their machines do not answer, were copied,
// or came from an install command that joins.

import { formatNames } from '../../../../shared/format-names.ts';
import { maxSubjects } from '../../../../shared/max-subjects.ts';
import type { Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import type { Warning } from '../../../operations/operation.ts';
import { hostSubject, withMessage } from '../../../platform/finding.ts';
import { mutationStep, nextStep, stepView } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Difference, FleetPlan, SkippedLineHost } from './fleet-plan.ts';

const warnAboutCopy = ({ kind, id, name }: Difference): Warning =>
  withMessage({
    code: 'NODE_COPIED',
    target: id,
    title: `${name} shares its node with another host`,
    subjects: [{ kind, id, name, detail: 'runs the same tasks as that host' }],
    nextSteps: [nextStep('See how to take the clone out', skep.listProblems(), stepView('NODE', id))],
  });

const warnAboutSkipped = ({ kind, id, name, path }: Difference, hosts: readonly Host[]): Warning => {
  const isHost = kind === 'HOST';
  const detail = isHost
    ? 'does not answer, so it is not joined'
    : `is Down${path === 'role' ? ', so it is not promoted' : ''}`;
  const nextSteps = [
    nextStep(`Start ${name}${path === 'status' ? '' : ', then apply the document again'}`),
    isHost
      ? mutationStep(
          'If it is gone, forget it',
          skep.forgetHost(toHostReference({ id: id ?? name, name }, hosts), id ?? name),
        )
      : nextStep(
          'If it is gone, remove it',
          skep.decommission(id ?? name),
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

const warnAboutLineHosts = (hosts: readonly SkippedLineHost[]): Warning =>
  withMessage({
    code: 'HOST_SKIPPED',
    target: null,
    title: `the document skips ${formatNames(hosts.map(({ name }) => name))}, because a machine that joins by an install command can choose its name and engine labels`,
    subjects: hosts.slice(0, maxSubjects).map((host) => hostSubject(host, `has the id ${host.id}`)),
    nextSteps: [nextStep('To manage such a host, check it, then give it a `host` entry with its id')],
  });

export const warnAboutSkippedHosts = (
  { differences, skippedLineHosts }: FleetPlan,
  hosts: readonly Host[],
): Warning[] => [
  ...differences
    .filter(({ isSkipped, path }) => isSkipped && path !== 'namedBy')
    .map((difference) =>
      difference.actual === 'COPIED' ? warnAboutCopy(difference) : warnAboutSkipped(difference, hosts),
    ),
  ...(skippedLineHosts.length > 0 ? [warnAboutLineHosts(skippedLineHosts)] : []),
];
