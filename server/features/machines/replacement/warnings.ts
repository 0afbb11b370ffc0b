// The warnings of a replacement: what does not pass to the new machine.

import { formatNames } from '../../../../shared/format-names.ts';
import { followsPin } from '../../../../shared/service-pins.ts';
import type { Host } from '../../../hosts/host.ts';
import { toReplaceCommand } from '../../../hosts/host-reference.ts';
import type { Warning } from '../../../operations/operation.ts';
import { listSubjects, suggestPlacement, warnIfAny } from '../../../operations/task-effect.ts';
import { hostSubject, serviceSubject, withMessage } from '../../../platform/finding.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { formatMount } from '../../../swarm/nodes/impact/local-data.ts';
import { listHostNames } from '../../../swarm/services/data/pins/labels.ts';
import {
  listAbsentDataNodeIds,
  suggestPinToRestoredData,
} from '../../../swarm/services/data/pins/restored-data.ts';
import { listConstraintsForNewHost } from '../../../swarm/services/data/pins/tie.ts';
import { toActivation, warnAboutHold } from '../../../swarm/services/data/warnings/replacement-hold.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';
import type { ReplacementDeps } from './deps.ts';
import { getInterimAvailability, mustHold, type ReplacementPlan, type ReplacementState } from './plan.ts';

export const warnAboutHeldNode = (
  deps: ReplacementDeps,
  plan: ReplacementPlan,
  current: ReplacementState,
): Warning => {
  const hold = {
    name: plan.name,
    node: current.futureNode,
    availability: getInterimAvailability(deps, plan, current),
    nodes: current.remainingNodes,
  };
  return warnAboutHold(plan.replacementId, hold, current.emptyStarts ?? []);
};

/** The old node was often drained only for its reinstallation. */
export const warnAboutInheritedAvailability = (
  { clusterId, replacementId, name, availability }: ReplacementPlan,
  current: ReplacementState,
): Warning[] => {
  if (clusterId === null || availability === null || availability === 'ACTIVE') return [];
  const [verb, state] = availability === 'DRAIN' ? ['drains', 'drained'] : ['pauses', 'paused'];
  const activation = toActivation({ node: current.futureNode, nodes: current.remainingNodes });
  return [
    withMessage({
      code: 'AVAILABILITY_INHERITED',
      target: replacementId,
      title: `Skep ${verb} the new ${name}, because the old one was ${state}`,
      nextSteps: [
        mustHold(current)
          ? nextStep('Before you activate it, restore the data of its services')
          : nextStep('To let it take tasks, activate it afterwards', activation),
      ],
    }),
  ];
};

/** The step also works after the replacement, as a repeat. */
export const warnAboutLostManager = (old: Host, replacement: Host, hosts: readonly Host[]): Warning =>
  withMessage({
    code: 'WAS_MANAGER',
    target: replacement.id,
    title: `${old.name} was a manager, but its replacement is a worker`,
    nextSteps: [nextStep('Make it a manager', toReplaceCommand(old, replacement, hosts, 'MANAGER'))],
  });

/** Leaves out the data that the warning about the held node names. */
export const warnAboutOldData = (
  { dataTracker }: ReplacementDeps,
  { oldNodeIds }: ReplacementPlan,
  old: Host,
  { emptyStarts }: ReplacementState,
): Warning[] => {
  const named = new Set(emptyStarts?.flatMap(({ localData }) => localData.map(({ source }) => source)));
  const data = oldNodeIds
    .flatMap((id) => dataTracker.listStoredData(id))
    .filter(({ source, role }) => role !== 'ANONYMOUS' && !named.has(source))
    .map((record) => `${formatMount(record)}${record.serviceName ? ` (${record.serviceName})` : ''}`);
  const title = `the data of the old ${old.name} does not pass to the new machine`;
  return warnIfAny('DATA_STAYS', data, `${title}: ${formatNames(data)}`, {
    title,
    subjects: [hostSubject(old, `had ${formatNames(data)}`)],
  });
};

const suggestNewPin = (
  deps: ReplacementDeps,
  { hostId, name, oldNodeIds }: ReplacementPlan,
  service: CachedService,
): NextStep => {
  const cluster = requireCluster(deps.clusters, service.clusterId);
  const otherHostIds = deps.pins.find(cluster.id, service.name)?.hostIds.filter((id) => id !== hostId);
  return suggestPinToRestoredData(
    `Afterwards, restore the data of ${service.name} on ${name}, and pin it there`,
    service.name,
    {
      sourceNodeIds: listAbsentDataNodeIds(deps.dataTracker, cluster, service.id).filter((id) =>
        oldNodeIds.includes(id),
      ),
      targets: [name],
      otherHosts: listHostNames(deps, otherHostIds ?? []),
    },
  );
};

/** Names the services whose constraints match the old node, but neither its replacement nor another node. */
export const warnAboutStrandedServices = (
  deps: ReplacementDeps,
  plan: ReplacementPlan,
  { remainingNodes, oldNodes, futureNode }: ReplacementState,
): Warning[] => {
  const { clusterId, name } = plan;
  const remaining = [futureNode, ...remainingNodes];
  const stranded = deps.state
    .services(clusterId ?? '')
    .map((service) => ({ ...service, constraints: listConstraintsForNewHost(deps.pins, service) }))
    .filter(
      ({ constraints, replicas }) =>
        replicas !== 0 &&
        oldNodes.some((node) => matchesAllConstraints(constraints, node)) &&
        !remaining.some((node) => matchesAllConstraints(constraints, node)),
    );
  const names = stranded.map((service) => service.name);
  const title = `the new ${name} does not match the constraints of ${formatNames(names, 3)}`;
  return warnIfAny('UNPLACEABLE', stranded, `${title}, and no other node does`, {
    title,
    subjects: listSubjects(stranded, (service) =>
      serviceSubject(
        { serviceId: service.id, name: service.name },
        followsPin(service)
          ? 'stays down, because its pin does not pass to the new machine'
          : 'stays down until a node matches its constraints',
        followsPin(service) ? suggestNewPin(deps, plan, service) : suggestPlacement(service),
      ),
    ),
  });
};

/** A member that worked beside the old machine is more likely a mistyped name than its successor. */
export const warnAboutWorkingMember = (old: Host, { replacement, member }: ReplacementState): Warning[] => {
  if (member?.availability !== 'ACTIVE' || !old.lastSeenAt || replacement.enrolledAt >= old.lastSeenAt)
    return [];
  const title = `${replacement.name} is not a new machine, but an active member of the swarm`;
  const detail = `loses its name, and gets the name, labels and availability of ${old.name}`;
  const step = nextStep('Check that you mean this host', skep.listHosts());
  return [
    {
      code: 'MEMBER_RENAMED',
      message: `${title}. It ${detail}`,
      target: replacement.id,
      title,
      subjects: [hostSubject(replacement, detail)],
      nextSteps: [step],
    },
  ];
};
