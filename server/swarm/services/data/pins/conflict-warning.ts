// Warns before a change gives a pinned service a constraint or a number of replicas that does not fit its pin.

import { formatNames } from '../../../../../shared/format-names.ts';
import { hasOneReplicaPin, hasPin } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { formatList } from '../../../../../shared/wording.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import type { NextStep } from '../../../../platform/next-step.ts';
import { mutationStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../clusters/cluster.ts';
import { getStackName } from '../../../clusters/object-rules/stack-scope.ts';
import { suggestConcurrentWriters, suggestStopFirst } from '../../../nodes/impact/remedies.ts';
import type { SettableFields } from '../../swarm-service.ts';
import { getReplicas } from '../warnings/start-warnings.ts';
import { hasPinLabel } from './labels.ts';
import { formatConstraints, listLastingConflicts, toPinCandidate } from './rules.ts';

const normalize = (constraint: string): string => constraint.replace(/\s/g, '');

type CurrentService = { id: string; spec: ServiceSpec } | null;

const listPinnedNodes = ({ nodes }: Cluster, name: string): ObservedNode[] => {
  const labelled = [...nodes.values()].filter((node) => hasPinLabel(node, name));
  // A host that has joined again leaves a Down node with the label.
  const live = labelled.filter(({ status }) => status.state !== 'DOWN');
  return live.length > 0 ? live : labelled;
};

const suggestMove = (name: string): NextStep =>
  nextStep(`To run ${name} on another node, move it there with its data first`, skep.moveService(name));

/** A conflict that the service has already is a problem, and does not block other changes. */
const warnAboutConstraints = (
  current: CurrentService,
  service: SettableFields,
  pinned: readonly ObservedNode[],
): Warning[] => {
  const { name } = service;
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
          ...(current && pinned.length === 1 ? [suggestMove(name)] : []),
          mutationStep(`If ${name} needs none of its data, unpin it first`, skep.unpinService(name)),
          nextStep(
            'A rollback to a version with such a constraint cannot run either, so apply its other settings as a new change',
          ),
        ],
      },
      formatSubject(subject),
    ),
  ];
};

/** A pin on several hosts allows one replica on each, which rules.ts enforces. */
const warnAboutReplicas = (
  current: CurrentService,
  spec: ServiceSpec,
  [node, otherNode]: readonly ObservedNode[],
  dataWarnings: readonly Warning[],
): Warning[] => {
  const [name, replicas] = [spec.Name ?? '', getReplicas(spec)];
  if (!node || otherNode || replicas <= Math.max(1, getReplicas(current?.spec ?? null))) return [];
  const serviceId = current?.id ?? name;
  const subject = serviceSubject(
    { serviceId, name },
    `is pinned to ${node.hostname}, so its ${replicas} replicas can run only there`,
  );
  // A refusal for two writers then names the pin too.
  const dataRisk = dataWarnings.find(
    ({ code, target }) => code === 'TWO_WRITERS' && target === serviceId,
  )?.dataRisk;
  return [
    withMessage(
      {
        code: 'PIN_CONFLICT',
        ...(dataRisk && { dataRisk }),
        target: serviceId,
        title: `all replicas of ${name} would run on the host of its pin`,
        subjects: [subject],
        nextSteps: [
          ...(dataRisk ? [nextStep('Use fewer replicas')] : []),
          mutationStep(
            `If further replicas may start with empty volumes on other nodes, unpin ${name}`,
            skep.unpinService(name),
          ),
          ...(current ? [suggestMove(name)] : []),
        ],
      },
      formatSubject(subject),
    ),
  ];
};

/** The limit outlasts a write through Skep only if docker has already asked for the second task (replica-limit.ts). */
const warnAboutBlockedTask = (
  current: CurrentService,
  spec: ServiceSpec,
  replacesAll: boolean,
): Warning[] => {
  const [name, replicas] = [spec.Name ?? '', getReplicas(spec)];
  const startsFirst = replacesAll && replicas === 1 && spec.UpdateConfig?.Order === 'start-first';
  if (!current || !hasOneReplicaPin(spec) || (replicas < 2 && !startsFirst)) return [];
  const subject = serviceSubject(
    { serviceId: current.id, name },
    `has ${startsFirst ? 'the order start-first' : `${replicas} replicas`}, but its pin allows one task on its data, so a task stays pending`,
  );
  const startsTasks = replacesAll || replicas > getReplicas(current.spec);
  return [
    withMessage(
      {
        code: 'PIN_CONFLICT',
        ...(startsTasks && { dataRisk: 'CONTRADICTS_PIN' as const }),
        target: current.id,
        title: `the pin of ${name} keeps a task pending`,
        subjects: [subject],
        nextSteps: [
          startsFirst
            ? suggestStopFirst(name)
            : mutationStep('Run one replica, also in its stack file', skep.scaleService(name, 1)),
          suggestConcurrentWriters({ name }),
        ],
      },
      formatSubject(subject),
    ),
  ];
};

/** @param dataWarnings those about the same change. */
export const warnAboutPinConflict = (
  cluster: Cluster,
  { current, spec, replacesAll }: { current: CurrentService; spec: ServiceSpec | null; replacesAll: boolean },
  dataWarnings: readonly Warning[],
): Warning[] => {
  if (!spec || !hasPin(spec)) return [];
  const { service } = toPinCandidate(spec);
  const pinned = listPinnedNodes(cluster, service.name);
  const blocked = warnAboutBlockedTask(current, spec, replacesAll);
  return [
    ...warnAboutConstraints(current, service, pinned),
    ...(blocked.length > 0 ? blocked : warnAboutReplicas(current, spec, pinned, dataWarnings)),
  ];
};

/** Names the pin that a new service gets from an earlier service of that name. */
export const warnAboutInheritedPin = (
  cluster: Cluster,
  requested: ServiceSpec,
  spec: ServiceSpec,
): Warning[] => {
  if (hasPin(requested) || !hasPin(spec)) return [];
  const name = spec.Name ?? '';
  const hostnames = listPinnedNodes(cluster, name).map(({ hostname }) => hostname);
  return [
    withMessage({
      code: 'PIN_ADDED',
      target: name,
      title: `${name} gets the pin of the earlier service with that name, to ${formatNames(hostnames.sort(), 3) || 'a host that is gone'}`,
      subjects: [serviceSubject({ serviceId: null, name })],
      nextSteps: [mutationStep('To let it run on any node, unpin it', skep.unpinService(name))],
    }),
  ];
};
