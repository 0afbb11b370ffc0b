// Detects tasks that run on the stale copy that a move left behind, or on what may be a copy made by hand.

import { formatNames } from '../../../../shared/format-names.ts';
import { mutationStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { formatLocalData, formatMount } from '../../../swarm/nodes/impact/local-data.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import {
  findCurrentCopy,
  findStaleCopy,
  isFromLaterMove,
  isStaleCopy,
} from '../../../swarm/services/data/inventory/stale-copies.ts';
import { findFilledVolumes, suggestAcceptingCopy } from '../../../swarm/services/data/manual-copy.ts';
import { hasPinLabel } from '../../../swarm/services/data/pins/labels.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import { locateCachedData } from '../../../swarm/services/data/service-data.ts';
import type { EmptyStartDeps } from '../../../swarm/services/data/warnings/empty-starts.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { isRunning } from '../../../swarm/tasks/tasks.ts';
import { formatFileReminder, planReturn } from './plan-return.ts';
import type { DetectedProblem } from './problem.ts';

type Sources = EmptyStartDeps & { pins: PinStore };

const listPlaces = (records: readonly DataRecord[]): string =>
  formatNames([...new Set(records.map(formatLocalData))], 3);

const detectForService = (
  { state, dataTracker, hosts }: Sources,
  cluster: Cluster,
  service: CachedService,
  staleCopies: readonly DataRecord[],
): DetectedProblem[] => {
  const { id, name } = service;
  const tasks = state.tasks(cluster.id, id);
  const located = locateCachedData({ state, dataTracker }, cluster, service);
  // A home remembers its move between two tasks of a crash loop.
  const moves = located.flatMap(({ record }) => record?.move ?? []);
  const places = [...located.filter((place) => place.tasks.some(isRunning)), ...moves];
  const copies = places.flatMap((place) => findStaleCopy(staleCopies, place) ?? []);
  const [first] = copies;
  if (!first) return [];
  const current = copies.flatMap(
    (copy) => findCurrentCopy(dataTracker.listInCluster(cluster.id), copy) ?? [],
  );
  // The pin is refused while a constraint keeps the service off the node, so `planReturn` removes that first.
  const targets = [...new Set(current.flatMap(({ nodeId }) => cluster.nodes.get(nodeId) ?? []))];
  // A service that also runs on other nodes has data of its own there, and only has to leave this one.
  const nodeIds = [first.nodeId, ...(service.mode === 'GLOBAL' ? [] : targets.map((node) => node.id))];
  const canReturn = service.replicas === 1 || places.every(({ nodeId }) => nodeIds.includes(nodeId));
  const way = targets.length === 1 && canReturn ? planReturn(hosts, cluster, service, tasks, targets) : null;
  const reminder = formatFileReminder(service, targets);
  const down = targets.find(({ status }) => status.state !== 'READY');
  const returnText = down
    ? `When ${down.hostname} is up again, return it to the current data (if you do it now, ${name} stops until then)${reminder}`
    : `Return it to the current data${reminder}`;
  return [
    {
      kind: 'STALE_DATA',
      severity: 'ERROR',
      clusterId: cluster.id,
      subject: { kind: 'SERVICE', id, name },
      what: `${name} runs on a stale copy of its data`,
      summary: 'runs on a stale copy',
      since: null,
      cause: `it started on the ${listPlaces(copies)}, which has been outdated since the data was moved${current[0] ? ` to ${current[0].hostname}` : ''}. If that copy was removed meanwhile, it started empty. What it writes now stays on ${first.hostname}`,
      next: way
        ? down
          ? nextStep(returnText, way)
          : mutationStep(returnText, way, cluster.id)
        : nextStep(
            `Keep ${name} off ${first.hostname}, also in its stack file`,
            skep.addConstraint(name, `node.id!=${first.nodeId}`),
          ),
      ...(moves.length > 0 && {
        alternative: mutationStep(
          `Give up the current data${current[0] ? ` on ${current[0].hostname}` : ''}, and keep only what ${first.hostname} has`,
          skep.acceptMove(name),
          cluster.id,
        ),
      }),
      graceMs: 0,
    },
  ];
};

/** Going back would return the service to the outdated source of a copy, so that is no longer the first step. */
const refineForFilledVolumes = (
  { dataTracker }: EmptyStartDeps,
  { id: clusterId, nodes }: Cluster,
  finding: DetectedProblem,
): DetectedProblem => {
  const { id, name } = finding.subject;
  const leftBehind = (dataTracker.listHomes(clusterId).get(id) ?? []).filter(({ move }) => move !== null);
  const filled = findFilledVolumes(
    dataTracker.listInCluster(clusterId),
    leftBehind,
    leftBehind[0]?.move?.nodeId ?? '',
  );
  const [first] = filled;
  if (!first || leftBehind.some(({ move }) => move?.nodeId !== first.nodeId)) return finding;
  const summary = 'runs on another copy of its data';
  return {
    ...finding,
    what: `${name} ${summary}`,
    summary,
    cause: `it moved from the ${listPlaces(leftBehind)} to ${first.hostname}, where the ${formatNames(filled.map(formatMount), 3)} already had data. Skep cannot tell which is the current one`,
    next: suggestAcceptingCopy(name, leftBehind, first, nodes, clusterId),
    alternative: { ...finding.next, text: `If that is old data: ${finding.next.text}` },
    destinationNodeIds: [],
  };
};

/**
 * After Skep was restored from a backup, a service may run where a later move has put it, and going back would return
 * it to older data. That move has left its id on the volume, and its pin on the node.
 */
const refineForLaterMove = (
  { dataTracker, pins }: Sources,
  cluster: Cluster,
  finding: DetectedProblem,
): DetectedProblem => {
  const { id, name } = finding.subject;
  const leftBehind = (dataTracker.listHomes(cluster.id).get(id) ?? []).filter(({ move }) => move !== null);
  const node = cluster.nodes.get(leftBehind[0]?.move?.nodeId ?? '');
  if (!node || leftBehind.some(({ move }) => move?.nodeId !== node.id)) return finding;
  const isPinUnknown =
    hasPinLabel(node, name) && !pins.find(cluster.id, name)?.hostIds.includes(node.hostId ?? '');
  const isCopyUnknown = dataTracker
    .listOnNode(node.id)
    // A record with a slot is an earlier home, so Skep knows the move that created it.
    .filter(({ role, slot }) => role === 'STALE' || (role !== 'HOME' && slot === null))
    .some(
      (record) =>
        isFromLaterMove(record) &&
        leftBehind.some(
          ({ source, copiedBy = '' }) => source === record.source && copiedBy < (record.copiedBy ?? ''),
        ),
    );
  if (!isPinUnknown && !isCopyUnknown) return finding;
  const summary = 'may run on newer data than Skep knows of';
  return {
    ...finding,
    what: `${name} ${summary}`,
    summary,
    cause: `Skep last saw its data in the ${listPlaces(leftBehind)}, but it was ${isCopyUnknown ? 'copied' : 'pinned'} to ${node.hostname} without a record, as after a restore of Skep from a backup. Keep both copies until you know which is the current one`,
    next: mutationStep(
      `If it was moved to ${node.hostname}, accept that. Both copies stay`,
      skep.acceptMove(name),
      cluster.id,
    ),
    alternative: { ...finding.next, text: `If ${node.hostname} has old data: ${finding.next.text}` },
    destinationNodeIds: [],
  };
};

/** @param leftBehind the findings DATA_LEFT_BEHIND of the cluster. The result replaces them. */
export const addCopyFindings = (
  deps: Sources,
  cluster: Cluster,
  leftBehind: readonly DetectedProblem[],
): DetectedProblem[] => {
  const staleCopies = deps.dataTracker.listInCluster(cluster.id).filter(isStaleCopy);
  const stale =
    staleCopies.length === 0
      ? []
      : deps.state
          .services(cluster.id)
          .filter(({ mounts }) => mounts.length > 0)
          .flatMap((service) => detectForService(deps, cluster, service, staleCopies));
  return [
    ...stale.map((finding) => refineForLaterMove(deps, cluster, finding)),
    ...leftBehind
      .filter(({ subject }) => !stale.some((finding) => finding.subject.id === subject.id))
      .map((finding) => {
        const refined = refineForLaterMove(deps, cluster, finding);
        return refined === finding ? refineForFilledVolumes(deps, cluster, finding) : refined;
      }),
  ];
};
