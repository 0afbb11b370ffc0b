// Detects pins that the swarm does not follow. Only a fully protected cluster repairs any, and only where the swarm shows
// that the record is not outdated, as it may be after a restore.

import { formatNames } from '../../../../shared/format-names.ts';
import {
  followsPin,
  hasMultiHostPin,
  hasOneReplicaPin,
  isPinLabel,
  toPinConstraint,
  toPinLabel,
} from '../../../../shared/service-pins.ts';
import type { Host } from '../../../hosts/host.ts';
import { hasLeftNode } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { toRejoinCommand } from '../../../hosts/rejoin-command.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { NextStep } from '../../../platform/next-step.ts';
import { mutationStep, nextStep } from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import { listOccupiedNodeIds } from '../../../swarm/services/data/pins/data-places.ts';
import { toPinSpec } from '../../../swarm/services/data/pins/keep-pin.ts';
import { hasPinLabel, listNodeIdsOfHosts } from '../../../swarm/services/data/pins/labels.ts';
import {
  listAbsentDataNodeIds,
  suggestPinToRestoredData,
} from '../../../swarm/services/data/pins/restored-data.ts';
import { listLastingConflicts } from '../../../swarm/services/data/pins/rules.ts';
import type { PinStore, ServicePin } from '../../../swarm/services/data/pins/store.ts';
import { findTie } from '../../../swarm/services/data/pins/tie.ts';
import type { CachedService, SwarmState } from '../../../swarm/services/state.ts';
import { hasExclusiveData, usesStartFirst } from '../../storage/automatic-pins/pin-risks.ts';
import { needsLocalData } from '../../storage/automatic-pins/plan.ts';
import type { AutomaticPinState } from '../../storage/automatic-pins/state.ts';
import { toPinKey } from '../../storage/automatic-pins/state.ts';
import { hasPinForTieEnded } from '../../storage/automatic-pins/tied-services.ts';
import { formatFileReminder } from './plan-return.ts';
import { type DetectedProblem, getProblemId } from './problem.ts';

type Sources = {
  hosts: Hosts;
  state: SwarmState;
  pins: PinStore;
  dataTracker: DataTracker;
  automaticPins: AutomaticPinState;
};
type Diagnosis = Pick<DetectedProblem, 'kind' | 'severity' | 'summary' | 'cause' | 'next' | 'alternative'>;

/** `recorded` has the hosts of the record, and `labelled` the nodes with the label. `current` are the nodes of the former. */
type PinState = {
  cluster: Cluster;
  service: CachedService;
  recorded: Host[];
  current: ObservedNode[];
  labelled: ObservedNode[];
  occupiedIds: string[];
};

const listNames = (names: readonly string[]): string => formatNames(names.toSorted(), 3);
const getHostNames = (hosts: readonly Host[]): string[] => hosts.map(({ name }) => name).sort();

const diagnoseLabels = ({ hosts }: Sources, pin: PinState): Diagnosis | null => {
  const { cluster, service, recorded, current, labelled, occupiedIds } = pin;
  const { name } = service;
  if (labelled.length === current.length && labelled.every((node) => current.includes(node))) return null;
  const labelledHosts = labelled.flatMap(({ id }) => hosts.findByMember(id) ?? []);
  const pinTo = (text: string, targets: readonly Host[]) =>
    mutationStep(
      `${text} ${listNames(getHostNames(targets))}`,
      skep.pinService(name, getHostNames(targets)),
      cluster.id,
    );
  // After a restore, the labels are on exactly the nodes where the tasks run, and the record is not.
  const areLabelsNewer =
    occupiedIds.some((id) => !current.some((node) => node.id === id)) &&
    labelled.every(({ id }) => occupiedIds.includes(id));
  const byRecord = recorded.length > 0 ? [pinTo('Pin it again to', recorded)] : [];
  const byLabel = labelledHosts.length > 0 && followsPin(service) ? [pinTo('Pin it to', labelledHosts)] : [];
  const unpin = mutationStep('Remove the pin', skep.unpinService(name), cluster.id);
  const [next = unpin, alternative] = [
    ...(areLabelsNewer ? [...byLabel, ...byRecord] : [...byRecord, ...byLabel]),
    unpin,
  ];
  const record =
    recorded.length > 0
      ? `Skep has it pinned to ${listNames(getHostNames(recorded))}`
      : 'Skep has no record of this pin';
  const swarm =
    labelled.length > 0
      ? `the label of its pin is on ${listNames(labelled.map(({ hostname }) => hostname))}`
      : 'no node has the label of its pin';
  return {
    kind: 'PIN_MISMATCH',
    severity: 'WARNING',
    summary: 'has a pin that differs from the node labels',
    cause: `${record}, but ${swarm}. A label was changed with docker, a host joined without Skep, or the server was reinstalled or restored from a backup`,
    next,
    ...(alternative && { alternative }),
  };
};

/** A host whose node was removed while it was away still runs that node, and cannot join until it has left. */
const suggestRejoin = (hosts: Hosts, cluster: Cluster, host: Host): NextStep => {
  const { id, name, membership, report, memberships } = host;
  // The settings of a node are stored with the host only once the node is removed.
  const rejoin = toRejoinCommand(
    name,
    cluster.nodes.get(memberships[0]?.nodeId ?? '') ?? memberships[0]?.settings,
  );
  const runsRemovedNode =
    membership?.clusterId === cluster.id && report?.swarm && !hasLeftNode(report.swarm, membership.nodeId);
  return runsRemovedNode
    ? nextStep(
        `Let ${name} leave its removed node, and join it again`,
        chain(skep.forceLeave(toHostReference(host, hosts.list()), id), rejoin),
      )
    : nextStep(`Join ${name} again`, rejoin);
};

const diagnoseHosts = (
  { hosts, dataTracker }: Sources,
  { cluster, service, recorded, current }: PinState,
): Diagnosis | null => {
  const { name, replicas } = service;
  const gone = recorded.filter(({ id }) => !cluster.nodes.has(listNodeIdsOfHosts(hosts, [id])[0] ?? ''));
  // Forgetting a host takes it out of the record.
  const hadSeveralHosts = recorded.length > 1 || hasMultiHostPin(toPinSpec(service));
  const lacksHosts =
    recorded.length === 0 ||
    (hadSeveralHosts && service.maxReplicasPerNode === 1 && (replicas ?? 0) > recorded.length);
  if (!followsPin(service) || (gone.length === 0 && !lacksHosts)) return null;
  const [first] = gone;
  const restore = suggestPinToRestoredData('Restore its data on another host, then pin it there', name, {
    sourceNodeIds: listAbsentDataNodeIds(dataTracker, cluster, service.id).filter(
      (id) => !current.some((node) => node.id === id),
    ),
    otherHosts: getHostNames(recorded.filter((host) => !gone.includes(host))),
  });
  const canRejoin = first !== undefined && !first.revokedAt;
  const isNeeded = current.length === 0 ? replicas !== 0 : (replicas ?? 0) > current.length;
  return {
    kind: 'PIN_HOST_GONE',
    severity: isNeeded ? 'ERROR' : 'WARNING',
    summary: `is pinned to a host that ${first?.status === 'CONNECTED' ? 'has left' : 'is gone'}`,
    cause: first
      ? `${listNames(getHostNames(gone))} ${gone.length === 1 ? 'is' : 'are'} no longer in the cluster, and a pin never passes to another machine`
      : 'its host was forgotten or replaced, and a pin never passes to another machine',
    next: canRejoin ? suggestRejoin(hosts, cluster, first) : restore,
    alternative: canRejoin
      ? restore
      : mutationStep('Let it start on any node, without its data', skep.unpinService(name), cluster.id),
  };
};

const describeLastingCure = (sources: Sources, { service, recorded }: PinState): string => {
  const { name, replicas } = service;
  const isLimited =
    recorded.length > 1 ||
    ((replicas ?? 0) <= 1 && !usesStartFirst(service) && hasExclusiveData(sources, service));
  const constraint = toPinConstraint(name);
  if (getStackName(service) === null)
    return `change ${name} with skep, or add the constraint ${constraint}${isLimited ? ' and a limit of one replica per node' : ''} wherever you define it`;
  const limit = isLimited
    ? ', and "max_replicas_per_node: 1" to deploy.placement, which needs version 3.8 of the format'
    : '';
  return `deploy the stack with skep, or add the line "- ${constraint}" to deploy.placement.constraints in its stack file${limit}`;
};

const diagnoseConstraint = (sources: Sources, pin: PinState): Diagnosis | null => {
  const { cluster, service, recorded, current, occupiedIds } = pin;
  const delay = sources.automaticPins.delays.get(toPinKey(cluster.id, service.name));
  const isLimited = recorded.length < 2 || service.maxReplicasPerNode === 1;
  if (recorded.length === 0 || (followsPin(service) && isLimited)) return null;
  const names = getHostNames(recorded);
  const hasLeft = occupiedIds.some((id) => !current.some((node) => node.id === id));
  const conflicts = listLastingConflicts(service, current);
  const isTied = conflicts.length === 0 && findTie(cluster, service) !== undefined;
  const loss = isTied
    ? 'after a network cut, its new task may start while the old one still writes'
    : `nothing keeps it on ${listNames(names)}`;
  const removal =
    conflicts.length > 0 ? [skep.updateService(service.name, { 'constraint-rm': conflicts })] : [];
  return {
    kind: 'PIN_DROPPED',
    severity: 'WARNING',
    summary: 'has lost its pin',
    cause: `a change outside Skep, such as docker stack deploy, removed its ${followsPin(service) ? 'limit of one replica per node' : 'constraint'}, so ${loss}. ${delay ? `${delay.reason}. ` : ''}To make the pin last, ${describeLastingCure(sources, pin)}`,
    next: mutationStep(
      `Pin it again${hasLeft ? `, which moves it back to ${listNames(names)}` : ''}${formatFileReminder(service, current)}`,
      chain(...removal, skep.pinService(service.name, names)),
      cluster.id,
    ),
    alternative: mutationStep('Remove the pin', skep.unpinService(service.name), cluster.id),
  };
};

/** Without this problem, a user would learn of a dropped pin only when the service has started without its data. */
const diagnoseOutsideSpec = (
  sources: Sources,
  pin: PinState,
  { outsideSpec, tie }: ServicePin,
): Diagnosis | null => {
  const { service } = pin;
  if (!outsideSpec || outsideSpec.serviceVersion === 0) return null;
  // A deployment with docker replaces the labels, so the label of the limit shows that there has been none since the pin.
  const isUndeployed = getStackName(service) !== null && hasOneReplicaPin(toPinSpec(service));
  if (outsideSpec.serviceVersion !== service.version && !outsideSpec.hasOwnWrites && !isUndeployed)
    return null;
  const risk =
    tie === undefined
      ? 'Docker drops a pin in the same write that replaces the task, which can then start without its data'
      : 'Without the pin, a network cut can start a new task while the old one still writes';
  return {
    kind: 'PIN_NOT_IN_FILE',
    severity: outsideSpec.hasDroppedPin ? 'WARNING' : 'NOTE',
    summary: 'loses its pin at the next deployment with docker',
    cause: outsideSpec.hasDroppedPin
      ? `a change outside Skep, such as docker stack deploy, removed its pin, and Skep has pinned it again. ${risk}`
      : `its stack was deployed outside Skep, from a file without the pin. ${risk}`,
    next: nextStep(`To make the pin last, ${describeLastingCure(sources, pin)}`),
  };
};

/** A restored label is a warning for an hour, and then a note, so that the work of a nightly job is still seen. */
const restoredLabelMs = { warning: 3_600_000, note: 24 * 3_600_000 };

const diagnoseRestoredLabel = (
  { service, recorded }: PinState,
  { labelRestoredAt }: ServicePin,
  now: Date,
): Diagnosis | null => {
  const ageMs = labelRestoredAt ? now.getTime() - Date.parse(labelRestoredAt) : Number.POSITIVE_INFINITY;
  if (ageMs >= restoredLabelMs.note) return null;
  const label = toPinLabel(service.name);
  return {
    kind: 'PIN_LABEL_RESTORED',
    severity: ageMs < restoredLabelMs.warning ? 'WARNING' : 'NOTE',
    summary: 'had lost the node label of its pin',
    cause: `a change outside Skep removed the label ${label} from ${listNames(getHostNames(recorded))}, which stops the service, and Skep has put it back. A tool that replaces all labels of a node does that`,
    next: nextStep(
      'Make your tools keep the node labels that start with skep.pin. This problem becomes a note after an hour, and ends after a day',
    ),
  };
};

const pickMoreSevere = (first: Diagnosis | null, second: Diagnosis | null): Diagnosis | null =>
  first?.severity === 'NOTE' && second?.severity === 'WARNING' ? second : (first ?? second);

/** Whether a fully protected cluster is about to remove the record, or has kept only the label for a stack file. */
const isEndedPin = (
  sources: Sources,
  cluster: Cluster,
  service: CachedService,
  record: ServicePin | null,
): boolean =>
  cluster.protection === 'FULL' &&
  !followsPin(service) &&
  (record === null ||
    hasPinForTieEnded(sources, cluster, record, service) ||
    (record.isAutomatic === true && !needsLocalData(sources, cluster, service)));

const isWritingPin = (
  { traits, clusterId, targets }: Operation,
  service: CachedService,
  hostIds: readonly string[],
): boolean =>
  clusterId === service.clusterId &&
  (traits?.wholeCluster === 'rebuilds' ||
    (traits?.writesPins === true &&
      targets.some(({ kind, id, name }) =>
        kind === 'SERVICE' ? name === service.name : hostIds.includes(id ?? ''),
      )));

export const detectPinProblems = (
  sources: Sources,
  cluster: Cluster,
  operations: readonly Operation[],
  now: Date,
): DetectedProblem[] => {
  const { hosts, state, pins } = sources;
  // The label of an earlier node, or of a forgotten machine, has no effect while that node is Down.
  const candidates = [...cluster.nodes.values()].filter(
    ({ id, labels, status }) =>
      Object.keys(labels).some(isPinLabel) &&
      (status.state !== 'DOWN' || listNodeIdsOfHosts(hosts, [hosts.findByMember(id)?.id ?? '']).includes(id)),
  );
  return state.services(cluster.id).flatMap((service): DetectedProblem[] => {
    const { id, name } = service;
    const record = pins.find(cluster.id, name);
    const hostIds = record?.hostIds ?? [];
    const labelled = candidates.filter((node) => hasPinLabel(node, name));
    if (hostIds.length + labelled.length === 0 && !followsPin(service)) return [];
    if (isEndedPin(sources, cluster, service, record)) return [];
    if (operations.some((operation) => isWritingPin(operation, service, hostIds))) return [];
    const pin: PinState = {
      cluster,
      service,
      recorded: hostIds.flatMap((hostId) => hosts.find(hostId) ?? []),
      current: listNodeIdsOfHosts(hosts, hostIds).flatMap((nodeId) => cluster.nodes.get(nodeId) ?? []),
      labelled,
      occupiedIds: listOccupiedNodeIds({ tasks: [...state.tasks(cluster.id, id)] }),
    };
    // A node stays Ready for a while after its host has left, and still has the label.
    const hasLeft = ({ id: nodeId }: ObservedNode): boolean =>
      pin.recorded.some(({ memberships }) => memberships.some((item) => item.nodeId === nodeId)) &&
      !pin.current.some((node) => node.id === nodeId);
    const diagnosis =
      diagnoseLabels(sources, { ...pin, labelled: labelled.filter((node) => !hasLeft(node)) }) ??
      diagnoseHosts(sources, pin) ??
      diagnoseConstraint(sources, pin) ??
      (record &&
        pickMoreSevere(diagnoseRestoredLabel(pin, record, now), diagnoseOutsideSpec(sources, pin, record)));
    if (!diagnosis) return [];
    const subject = { kind: 'SERVICE', id, name } as const;
    return [
      {
        ...diagnosis,
        topic: 'pin',
        clusterId: cluster.id,
        subject,
        what: `${name} ${diagnosis.summary}`,
        since: null,
        graceMs: 0,
      },
    ];
  });
};

/** Lists the missing tasks of a service under the problem of its pin. */
export const linkToPinProblems = (findings: readonly DetectedProblem[]): DetectedProblem[] => {
  const causes = new Map(
    findings
      .filter(({ kind }) => ['PIN_HOST_GONE', 'PIN_BLOCKS_TASK', 'PIN_HOLD_STUCK'].includes(kind))
      .map((finding) => [finding.subject.id, finding]),
  );
  return findings.map((finding) => {
    const cause = ['TASKS_MISSING', 'UPDATE_STUCK'].includes(finding.kind)
      ? causes.get(finding.subject.id)
      : undefined;
    // A service that waits for a node which is down or not active stays under that node's problem.
    const waitsForNode = cause?.kind === 'PIN_HOLD_STUCK' && finding.unavailableNodeIds !== undefined;
    return cause && !waitsForNode ? { ...finding, causedBy: getProblemId(cause) } : finding;
  });
};
