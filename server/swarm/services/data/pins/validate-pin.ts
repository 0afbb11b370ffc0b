// Chooses the hosts of a pin, and checks them against the service's data, constraints and tasks.

import { formatNames } from '../../../../../shared/format-names.ts';
import { hasPin, pinLabelValue, removePin, toPinLabel } from '../../../../../shared/service-pins.ts';
import type { ValidationWithEffect } from '../../../../operations/action.ts';
import type { Guard, Warning } from '../../../../operations/operation.ts';
import type { LocalData } from '../../../../operations/service-impact.ts';
import { noEffect, type TaskEffect } from '../../../../operations/task-effect.ts';
import { mergeGuards } from '../../../../operations/validation.ts';
import { formatSubject, serviceSubject } from '../../../../platform/finding.ts';
import { mutationStep, type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../clusters/cluster.ts';
import { formatAnonymousData, formatLocalData } from '../../../nodes/impact/local-data.ts';
import { withLabels } from '../../../nodes/label-moves.ts';
import { toNodeReference } from '../../../nodes/node-reference.ts';
import { predictSpecChanges } from '../../plan/service-effect.ts';
import type { ServiceRead } from '../../read.ts';
import { type DataRecord, isRecordOf } from '../inventory/record.ts';
import { isFromLaterMove } from '../inventory/stale-copies.ts';
import type { DataPlace } from '../locate-data.ts';
import { locateServiceData } from '../service-data.ts';
import { warnOfScaledAwayData } from '../warnings/scaled-away.ts';
import { warnAboutStartFirst } from '../warnings/start-first-warning.ts';
import { listDataPlaces, listOccupiedNodeIds } from './data-places.ts';
import { warnAboutHoldLimits } from './hold-warnings.ts';
import { listNodeIdsOfHosts } from './labels.ts';
import { checkOverbookedNodes } from './overbooked-nodes.ts';
import type { PinDeps } from './resolve.ts';
import { suggestPinToRestoredData } from './restored-data.ts';
import { findPinObstacle, noHostFailure, refusePin } from './rules.ts';
import { warnOfIgnoredPorts, warnOfRestart } from './side-effects.ts';
import { getPinSpecChange, withPin } from './write-spec.ts';

/** `read` is null if the service was removed. */
export type PinSubject = { cluster: Cluster; name: string; read: ServiceRead | null };

const unique = <Item>(items: readonly Item[]): Item[] => [...new Set(items)];
export const formatData = (data: readonly LocalData[]): string =>
  formatNames(unique(data.map(formatLocalData)), 3);
const toReferences = (
  { hosts }: PinDeps,
  { nodes }: Cluster,
  data: readonly Pick<LocalData, 'nodeId' | 'hostname'>[],
): string[] =>
  unique(data.map(({ nodeId, hostname }) => toNodeReference({ id: nodeId, hostname }, nodes, hosts)));

const listNodeIds = (data: readonly LocalData[]): string[] => unique(data.map(({ nodeId }) => nodeId));

const nameVolumeStep = nextStep('Copy the data to a named volume first, and mount that at the same path');
const formatAnonymous = (data: readonly DataRecord[]): string =>
  formatNames(unique(data.map(formatAnonymousData)), 3);
const listAnonymousData = ({ dataTracker }: PinDeps, { cluster, read }: PinSubject): DataRecord[] =>
  (dataTracker.listAnonymousData(cluster.id).get(read?.service.id ?? '') ?? []).filter(
    ({ isExempt }) => !isExempt,
  );

/** A task outside the pin is replaced, and Docker deletes its anonymous volumes with it. */
const checkAnonymousData = (deps: PinDeps, subject: PinSubject, nodeIds: readonly string[]): Guard[] => {
  const dropped = listAnonymousData(deps, subject).filter(({ nodeId }) => !nodeIds.includes(nodeId));
  if (dropped.length === 0) return [];
  const title = `${subject.name} would lose the data in an anonymous volume`;
  const detail = `would start on another node, and lose the data in its ${formatAnonymous(dropped)}`;
  return [{ guard: 'LOCAL_DATA', ...toDataFinding(subject, title, detail), nextSteps: [nameVolumeStep] }];
};

/**
 * Returns the hosts with the service's data, or those of its pin if they include all of them.
 * @throws Failure INVALID_ARGUMENT if the caller has to choose.
 */
export const chooseHostIds = (deps: PinDeps, { cluster, name, read }: PinSubject): string[] => {
  const places = listDataPlaces(deps.dataTracker, cluster, name, read);
  const leftBehind = places.filter(({ move }) => move !== null);
  const current = places.map((place) => ({ ...place, ...place.move }));
  if (leftBehind.length > 0)
    throw refusePin(
      `${name} has moved away from the ${formatData(leftBehind)}, so Skep cannot tell which data it needs`,
      mutationStep('Move it back to that data', skep.pinService(name, toReferences(deps, cluster, places))),
      mutationStep('Keep it where it is now', skep.pinService(name, toReferences(deps, cluster, current))),
    );
  const stored = deps.pins.find(cluster.id, name)?.hostIds ?? [];
  const storedNodeIds = listNodeIdsOfHosts(deps.hosts, stored);
  if (stored.length > 0 && places.every(({ nodeId }) => storedNodeIds.includes(nodeId))) return [...stored];
  const anonymous = listAnonymousData(deps, { cluster, name, read });
  if (places.length === 0 && anonymous.length > 0)
    throw refusePin(
      `${name} has its data in the ${formatAnonymous(anonymous)}, which every new task loses, also with a pin`,
      nameVolumeStep,
    );
  if (places.length === 0)
    throw refusePin(
      `Skep knows of no local data of ${name}`,
      nextStep('Name the host', skep.pinService(name, ['HOST'])),
    );
  return unique(
    places.map((place) => {
      if (!cluster.nodes.has(place.nodeId))
        throw refusePin(
          `${name} has the ${formatLocalData(place)}, which is no longer in the cluster`,
          nextStep(`Join ${place.hostname} to the swarm again`),
          suggestPinToRestoredData('Restore the data on another host, then name that host', name, {
            sourceNodeIds: listNodeIds(places.filter(({ nodeId }) => !cluster.nodes.has(nodeId))),
            otherHosts: toReferences(
              deps,
              cluster,
              places.filter(({ nodeId }) => cluster.nodes.has(nodeId)),
            ),
          }),
        );
      const host = deps.hosts.findByMember(place.nodeId);
      if (!host) throw noHostFailure(place.hostname);
      return host.id;
    }),
  );
};

/** @throws Failure INVALID_ARGUMENT */
const requireNodes = ({ hosts }: PinDeps, { cluster }: PinSubject, hostIds: readonly string[]) =>
  hostIds.map((hostId): ObservedNode => {
    const node = cluster.nodes.get(listNodeIdsOfHosts(hosts, [hostId])[0] ?? '');
    const hostName = hosts.find(hostId)?.name ?? hostId;
    if (!node)
      throw refusePin(
        `host ${hostName} is not a node of ${cluster.name}`,
        nextStep('Join it first', skep.joinSwarm(hostName)),
      );
    return { ...node, hostId };
  });

export const toDataFinding = ({ name, read }: PinSubject, title: string, detail: string) => {
  const subject = serviceSubject({ serviceId: read?.service.id ?? null, name }, detail);
  return { message: formatSubject(subject), title, subjects: [subject] };
};

/** Returns the nodes with data that the service needs, on machines that Skep no longer knows. Each trips LOCAL_DATA. */
export const listLostNodeIds = ({ dataTracker }: PinDeps, { cluster, name, read }: PinSubject): string[] => {
  const lost = read ? dataTracker.listLostData(cluster, read.service.id) : [];
  return listNodeIds(
    listDataPlaces(dataTracker, cluster, name, read).filter(
      ({ nodeId, move, content }) =>
        content === 'DATA' && !move && lost.some((data) => data.nodeId === nodeId),
    ),
  );
};

/** Returns null unless each node that the pin leaves out is matched by a new one. */
const suggestAcceptingCopies = (
  deps: PinDeps,
  { cluster, name, read }: PinSubject,
  nodeIds: readonly string[],
  { places, missed }: { places: readonly DataPlace[]; missed: readonly DataPlace[] },
): NextStep | null => {
  const hasData = (id: string): boolean =>
    places.some(({ nodeId, move }) => [nodeId, move?.nodeId].includes(id));
  const toReference = (id: string): string =>
    toNodeReference({ id, hostname: cluster.nodes.get(id)?.hostname ?? id }, cluster.nodes, deps.hosts);
  const sourceNodeIds = listNodeIds(missed);
  const targets = nodeIds.filter((id) => !hasData(id)).map(toReference);
  if (!read || targets.length === 0 || targets.length !== sourceNodeIds.length) return null;
  return suggestPinToRestoredData(
    `If you have copied or restored its data to ${formatNames(targets, 3)}, accept that copy and pin it`,
    name,
    { sourceNodeIds, targets, otherHosts: nodeIds.filter(hasData).map(toReference) },
  );
};

const checkData = (
  deps: PinDeps,
  subject: PinSubject,
  nodeIds: readonly string[],
): Required<Pick<ValidationWithEffect, 'guards' | 'warnings'>> => {
  const { cluster, name, read } = subject;
  const places = listDataPlaces(deps.dataTracker, cluster, name, read);
  const isPinned = (data: { nodeId: string } | null): boolean =>
    data !== null && nodeIds.includes(data.nodeId);
  const missed = places.filter(
    (place) => place.content === 'DATA' && !isPinned(place) && !isPinned(place.move),
  );
  const stale = deps.dataTracker
    .listInCluster(cluster.id)
    .filter((record) => record.role === 'STALE' && isRecordOf(name, record) && isPinned(record))
    .filter((record) => !isFromLaterMove(record));
  const earlier = places.filter((place) => place.move && isPinned(place) && !isPinned(place.move));
  const newer = earlier.map((place): DataPlace => ({ ...place, ...place.move }));
  const isReachable = places.length > 0 && places.every(({ nodeId }) => cluster.nodes.has(nodeId));
  const inUse = stale.find(({ nodeId }) => places.some(({ move }) => move?.nodeId === nodeId));
  const acceptance =
    stale.length > 0 ? null : suggestAcceptingCopies(deps, subject, nodeIds, { places, missed });
  const nextSteps = [
    ...(inUse
      ? [
          nextStep(
            `If the copy on ${inUse.hostname} is the current one, accept it first`,
            skep.acceptMove(name),
          ),
        ]
      : []),
    isReachable
      ? mutationStep(
          'Pin it to the hosts with its data',
          skep.pinService(name, toReferences(deps, cluster, places)),
        )
      : nextStep('Restore its data on that host first'),
    ...(acceptance ? [acceptance] : []),
  ];
  const [title, detail] =
    stale.length > 0
      ? [`${name} would start on a stale copy`, `would use the outdated ${formatData(stale)}`]
      : [
          `${name} would start without its data`,
          `would run on another node without its data: ${formatData(missed)}`,
        ];
  const guards: Guard[] =
    missed.length + stale.length > 0
      ? [{ guard: 'LOCAL_DATA', ...toDataFinding(subject, title, detail), nextSteps }]
      : [];
  const returnDetail = `returns to the ${formatData(earlier)}; what it wrote since it moved stays in the ${formatData(newer)}`;
  const returnFinding = toDataFinding(subject, `${name} would leave its newer data behind`, returnDetail);
  return {
    guards,
    warnings:
      newer.length > 0 ? [{ code: 'LOCAL_DATA', target: read?.service.id ?? null, ...returnFinding }] : [],
  };
};

const predictEffect = async (
  deps: PinDeps,
  { cluster, name }: PinSubject,
  read: ServiceRead,
  nodeIds: readonly string[],
): Promise<TaskEffect> => {
  const key = toPinLabel(name);
  const nodes = new Map(
    [...cluster.nodes].map(([id, node]): [string, ObservedNode] => {
      const change = nodeIds.includes(id)
        ? { set: [{ key, value: pinLabelValue }], remove: [] }
        : { set: [], remove: [key] };
      return [id, { ...node, labels: withLabels(node, change).labels }];
    }),
  );
  const current = { id: read.service.id, spec: removePin(read.stored.spec), tasks: read.tasks };
  const change = { current, spec: withPin(read.stored.spec, nodeIds.length), replacesAll: false };
  const effect = await predictSpecChanges(deps, { ...cluster, nodes }, [change], []);
  if (!hasPin(read.stored.spec))
    return { ...effect, warnings: [...effect.warnings, ...warnAboutStartFirst(cluster, change, [])] };
  // These came with the pin that the service has already.
  const known = warnAboutHoldLimits(current, change.spec).map(({ code }) => code);
  return { ...effect, warnings: effect.warnings.filter(({ code }) => !known.includes(code)) };
};

/** @throws Failure INVALID_ARGUMENT */
export const validatePin = async (
  deps: PinDeps,
  subject: PinSubject,
  hostIds: readonly string[],
): Promise<ValidationWithEffect> => {
  const { cluster, name, read } = subject;
  const nodes = requireNodes(deps, subject, hostIds);
  const obstacle = read && findPinObstacle(read, nodes);
  if (obstacle) throw obstacle;
  const nodeIds = nodes.map(({ id }) => id);
  const checks = [checkData(deps, subject, nodeIds), checkOverbookedNodes(deps, cluster, name, hostIds)];
  const guards = checks.flatMap((check) => check.guards);
  const warnings = checks.flatMap((check) => check.warnings);
  if (!read) return { guards: mergeGuards(guards), warnings, effect: noEffect };
  const swap: Warning = {
    code: 'REPLICAS_MAY_SWAP',
    message: `a replica of ${name} may start on any free one of its ${hostIds.length} hosts, and then uses the data there`,
    target: read.service.id,
  };
  const keepsTasks = listOccupiedNodeIds(read).some((id) => nodeIds.includes(id));
  const changesSpec = getPinSpecChange(read.stored.spec, hostIds.length) !== null;
  return {
    guards: mergeGuards([...checkAnonymousData(deps, subject, nodeIds), ...guards]),
    warnings: [
      ...warnings,
      ...warnOfScaledAwayData(read.service, locateServiceData(deps.dataTracker, cluster, read), nodeIds),
      ...(hostIds.length > 1 ? [swap] : []),
      ...(keepsTasks && changesSpec ? warnOfRestart(deps, cluster.id, read) : []),
      ...(keepsTasks && !hasPin(read.stored.spec) ? warnOfIgnoredPorts(read.service) : []),
    ],
    effect: await predictEffect(deps, subject, read, nodeIds),
  };
};
