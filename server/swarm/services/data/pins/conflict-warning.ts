// Warns before a change gives a pinned service a constraint that a host of its pin does not meet.
import { hasPin } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { formatList } from '../../../../../shared/wording.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { formatNames } from '../../../../platform/format-names.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { getStackName } from '../../../clusters/object-rules/stack-scope.ts';
import { hasPinLabel } from './labels.ts';
import { formatConstraints, listLastingConflicts, toPinCandidate } from './rules.ts';

const normalize = (constraint: string): string => constraint.replace(/\s/g, '');

/** A conflict that the service has already is a problem, and does not block other changes. */
export const warnAboutPinConflict = (
  { nodes }: Cluster,
  current: { id: string; spec: ServiceSpec } | null,
  spec: ServiceSpec | null,
): Warning[] => {
  if (!spec || !hasPin(spec)) return [];
  const { service } = toPinCandidate(spec);
  const { name } = service;
  const labelled = [...nodes.values()].filter((node) => hasPinLabel(node, name));
  // A host that has joined again leaves a Down node with the label.
  const live = labelled.filter(({ status }) => status.state !== 'DOWN');
  const pinned = live.length > 0 ? live : labelled;
  const existing = current && hasPin(current.spec) ? toPinCandidate(current.spec).service.constraints : [];
  const added = listLastingConflicts(service, pinned).filter(
    (text) => !existing.map(normalize).includes(normalize(text)),
  );
  if (added.length === 0) return [];
  const serviceId = current?.id ?? name;
  const hostnames = formatNames(pinned.map(({ hostname }) => hostname).sort(), 3);
  const subject = serviceSubject(
    { serviceId, name },
    `is pinned to ${hostnames}, but would get ${formatConstraints(added)}`,
  );
  const remedy =
    getStackName(service) === null
      ? `Leave out ${formatConstraints(added)}`
      : `Remove ${formatList(added)} from ${name} in its stack file, and deploy that file`;
  return [
    withMessage(
      {
        code: 'PIN_CONFLICT',
        dataRisk: 'CONTRADICTS_PIN',
        target: serviceId,
        title: 'a constraint contradicts a pin',
        subjects: [subject],
        nextSteps: [
          nextStep(remedy),
          nextStep(
            'A rollback to a version with such a constraint cannot run either, so apply its other settings as a new change',
          ),
        ],
      },
      formatSubject(subject),
    ),
  ];
};
