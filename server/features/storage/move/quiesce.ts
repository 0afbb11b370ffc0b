// Stops the services of a move and pauses its nodes, and detects that another client has undone either.

import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { changesHostAccess } from '../../../../shared/spec-policy/classify.ts';
import {
  addTemporaryChange,
  stripTemporaryChanges,
  type TemporaryConstraint,
  toConstraint,
} from '../../../../shared/temporary-changes.ts';
import type { Run } from '../../../operations/action.ts';
import { Failure } from '../../../platform/failure.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { setAvailability, withdrawRequests } from '../../../swarm/nodes/requests.ts';
import { classifyStoredSpec } from '../../../swarm/services/approved-access.ts';
import { pickPinParts, toPinAccessRequest } from '../../../swarm/services/data/pins/write-spec.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { retryRead } from '../../../swarm/services/temporary/remove-temporary.ts';
import { writeSpec } from '../../../swarm/services/write-housekeeping.ts';
import type { MoveDeps } from './deps.ts';
import { listMountSources, type MovedService, type MoveNode } from './plan.ts';
import type { MoveRecord } from './store.ts';

export const toSourceAffinity = ({
  source,
  operationId,
}: MoveRecord): TemporaryConstraint & { kind: 'AFFINITY' } => ({
  kind: 'AFFINITY',
  nodeId: source.nodeId,
  operationId,
});

const pickMoveParts = (spec: ServiceSpec): Json => ({
  ...pickPinParts(spec),
  ...(spec.Mode?.Replicated && { Mode: { Replicated: { Replicas: spec.Mode.Replicated.Replicas ?? 0 } } }),
});

/**
 * Writes the labels, placement and replicas of `desired` as a three-way merge, so that other changes survive.
 * @returns false if the service had them already.
 */
export const writeMoveParts = async (
  deps: MoveDeps,
  run: Run,
  clusterId: string,
  read: ServiceRead,
  desired: ServiceSpec,
): Promise<boolean> => {
  const [before, change] = [pickMoveParts(read.stored.spec), pickMoveParts(desired)];
  if (isDeepStrictEqual(before, change)) return false;
  const request = toPinAccessRequest(read);
  // The removal of a user's constraint is not exempt, so it needs a manager whose agent allows the host access.
  if (changesHostAccess(read.stored.spec, desired)) request.findings = classifyStoredSpec(read.stored, true);
  await writeSpec(deps, run, clusterId, read, before, change, false, request);
  return true;
};

/** Reads a service of the move, and records its tasks that ran on a third node. Returns null if it was removed. */
export const readMovedService = async (
  deps: MoveDeps,
  run: Run,
  moveId: string,
  { id: serviceId, name }: MovedService,
): Promise<ServiceRead | null> => {
  const { clusterId, source, target, phase, knownTaskIds } = deps.moves.get(moveId);
  const read = await retryRead(run, () => deps.services.one(clusterId, serviceId));
  const homeId = phase === 'SWITCHED' ? target.nodeId : source.nodeId;
  for (const { id, nodeId, containerId } of read?.tasks ?? []) {
    const { strays } = deps.moves.get(moveId);
    if (nodeId === null || nodeId === homeId || containerId === null || knownTaskIds.includes(id)) continue;
    // A task on the source had the data before the switch, and the inventory reports one on the stale copy.
    if (nodeId === source.nodeId) continue;
    if (strays.some((stray) => stray.serviceId === serviceId && stray.nodeId === nodeId)) continue;
    const hostname = deps.clusters.find(clusterId)?.nodes.get(nodeId)?.hostname ?? nodeId;
    await deps.moves.update(moveId, { strays: [...strays, { serviceId, name, nodeId, hostname }] });
  }
  return read;
};

/** The constraint keeps a task from starting elsewhere if someone scales the service, and when it is put back. */
export const stopServices = async (deps: MoveDeps, run: Run, move: MoveRecord): Promise<void> => {
  const { clusterId, operationId, services } = move;
  for (const service of services) {
    const read = await readMovedService(deps, run, operationId, service);
    if (!read) continue;
    const { replicas } = service;
    const withAffinity = addTemporaryChange(stripTemporaryChanges(read.stored.spec), toSourceAffinity(move));
    const stopped =
      replicas > 0 ? addTemporaryChange(withAffinity, { kind: 'STOP', replicas, operationId }) : withAffinity;
    await writeMoveParts(deps, run, clusterId, read, stopped);
  }
};

/** Changes only a node that was active before the move, and leaves a drain by someone else alone. */
export const pauseNode = async (
  deps: MoveDeps,
  run: Run,
  clusterId: string,
  { nodeId, availability }: MoveNode,
): Promise<void> => {
  if (availability !== 'ACTIVE') return;
  const { nodes } = await retryRead(run, () => deps.change.readForChange(clusterId));
  if (nodes.find(({ id }) => id === nodeId)?.availability !== 'ACTIVE') return;
  // A read decides whether a write is needed, so a resumed operation never looks for this command.
  await setAvailability(deps, run, clusterId, nodeId, 'PAUSE', { stepKey: randomUUID() });
};

/** A later operation may end the pause of a move. The node stays drained or paused if someone else wants that. */
export const unpauseNode = async (
  deps: MoveDeps,
  run: Run,
  { clusterId, operationId }: MoveRecord,
  { nodeId, availability }: MoveNode,
): Promise<void> => {
  if (availability !== 'ACTIVE') return;
  const { nodes } = await retryRead(run, () => deps.change.readForChange(clusterId));
  if ((nodes.find(({ id }) => id === nodeId)?.availability ?? 'ACTIVE') === 'ACTIVE') return;
  await withdrawRequests(deps, run, clusterId, nodeId, {
    isOwn: (request) => request.operationId === operationId,
  });
};

/** Returns what another client has undone, or null if no task can start on the source or the target. */
export const findUndoneStop = (
  move: MoveRecord,
  findService: (id: string) => Service | null | undefined,
  findNode: (id: string) => NodeObservation | undefined,
): string | null => {
  for (const { id, name, replicas, mountSources } of move.services) {
    const service = findService(id);
    if (!service) return `${name} was removed`;
    if (!service.constraints.includes(toConstraint(toSourceAffinity(move))))
      return `${name} was deployed or updated`;
    if (replicas > 0 && service.replicas !== 0) return `${name} was started`;
    if (!isDeepStrictEqual(listMountSources(service), mountSources)) return `${name} was given other mounts`;
  }
  for (const { nodeId, hostname } of [move.source, move.target]) {
    const node = findNode(nodeId);
    if (!node) return `${hostname} was removed`;
    if (node.availability === 'ACTIVE') return `${hostname} was activated`;
  }
  return findNode(move.target.nodeId)?.availability === 'DRAIN'
    ? `${move.target.hostname} was drained`
    : null;
};

/**
 * Reads the services and nodes through a manager.
 * @throws Failure CHANGED_BY_OTHERS, or that of a read.
 */
export const assertQuiesced = async (
  deps: MoveDeps,
  run: Run,
  move: MoveRecord,
): Promise<readonly ServiceRead[]> => {
  const { nodes } = await retryRead(run, () => deps.change.readForChange(move.clusterId));
  const reads: ServiceRead[] = [];
  for (const service of move.services) {
    const read = await readMovedService(deps, run, move.operationId, service);
    if (read) reads.push(read);
  }
  const change = findUndoneStop(
    move,
    (id) => reads.find(({ service }) => service.id === id)?.service,
    (id) => nodes.find((node) => node.id === id),
  );
  if (change === null) return reads;
  throw new Failure(
    'CHANGED_BY_OTHERS',
    `${change} outside Skep during the move`,
    'hold back deployments with docker, then try again',
  );
};
