// Checks the change of an automatic pin against the engines. It must never restart a task or disturb an update.

import { hasPin } from '../../../../shared/service-pins.ts';
import { listTemporaryChanges } from '../../../../shared/temporary-changes.ts';
import { protectionActor } from '../../../audit/actor.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { Operations } from '../../../operations/operations.ts';
import { Failure } from '../../../platform/failure.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import type { ClusterReader } from '../../../swarm/clusters/observe/read.ts';
import type { LeftoverDeps } from '../../../swarm/membership/leftover-tasks.ts';
import type { DrainGuards } from '../../../swarm/nodes/drain-guards.ts';
import { checkPinWrites } from '../../../swarm/services/data/pins/apply-pin.ts';
import { warnAboutHoldLimits } from '../../../swarm/services/data/pins/hold-warnings.ts';
import {
  describeOverbooking,
  listOverbookedPinNodes,
} from '../../../swarm/services/data/pins/overbooked-nodes.ts';
import type { PinDeps } from '../../../swarm/services/data/pins/resolve.ts';
import { findOpenUpdate, replacesPreviousRelease } from '../../../swarm/services/data/pins/rollback-loss.ts';
import { findRunRisk } from '../../../swarm/services/data/pins/rules.ts';
import { warnOfRestart } from '../../../swarm/services/data/pins/side-effects.ts';
import { getPinSpecChange, withPin } from '../../../swarm/services/data/pins/write-spec.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import type { PinChange, PinPlanDeps } from './plan.ts';
import { planPinChange } from './plan.ts';

export type AutomaticPinDeps = PinPlanDeps &
  PinDeps &
  LeftoverDeps &
  Pick<Platform, 'clock'> & { read: ClusterReader; guards: DrainGuards; operations: () => Operations };

/** A pin replaces the spec to which `docker service rollback` returns, and a release is mostly rolled back this soon. */
const rollbackPeriodMs = 3_600_000;

export type ValidatedPinChange = {
  change: PinChange;
  /** Null if the service was removed. */
  read: ServiceRead | null;
  warnings: Warning[];
};

const assertKeepsRollback = (
  { automaticPins, clock }: AutomaticPinDeps,
  { service, stored }: ServiceRead,
): void => {
  const isRecent = clock.now().getTime() - service.updatedAt.getTime() < rollbackPeriodMs;
  if (isRecent && replacesPreviousRelease(stored) && !automaticPins.isRequested(service))
    throw new Failure(
      'BUSY',
      `Skep waits until ${service.name} has been unchanged for an hour, so that docker service rollback can still return to its previous release`,
    );
};

const assertUndisturbed = (
  deps: AutomaticPinDeps,
  clusterId: string,
  read: ServiceRead,
  isRequested: boolean,
): void => {
  const openUpdate = findOpenUpdate(read);
  if (openUpdate) throw openUpdate;
  const [restart] = warnOfRestart(deps, clusterId, read);
  if (restart) throw new Failure('BUSY', restart.title);
  if (!isRequested) assertKeepsRollback(deps, read);
};

/** Whether a write through Skep has ended the pin, which `docker service rollback` would still bring back. */
export const mustOverwritePreviousPin = (
  { automaticPins }: AutomaticPinDeps,
  read: ServiceRead,
  { hasTieEnded }: { hasTieEnded?: boolean },
): boolean =>
  !hasTieEnded &&
  !hasPin(read.stored.spec) &&
  hasPin(read.stored.previous ?? {}) &&
  automaticPins.isRequested(read.service) &&
  !findRunRisk(read);

/** The label comes before the constraint, so a task that its write stops could start elsewhere without its data. */
const assertLabelStopsNoTask = (
  deps: AutomaticPinDeps,
  cluster: Cluster,
  name: string,
  hostId: string,
): void => {
  const [node] = listOverbookedPinNodes(deps, cluster, name, [hostId]);
  if (node) throw new Failure('BUSY', describeOverbooking(node));
};

/** A pin would keep a service on a node that a user has decided to take it away from. */
const assertNodeStays = (
  { guards }: AutomaticPinDeps,
  cluster: Cluster,
  { service }: ServiceRead,
  nodeId: string,
): void => {
  const node = cluster.nodes.get(nodeId);
  const isEmptied = node?.availability === 'DRAIN' && service.replicas !== 0;
  if (isEmptied || guards.leaving({ id: '', clusterId: cluster.id }).has(nodeId))
    throw new Failure('BUSY', `${node?.hostname} is being taken out of service`);
};

/**
 * Reads the service and the nodes, and plans again.
 * @param isRequested a user is about to ask for the pin, so it need not wait for a rollback with docker.
 * @returns null if nothing is to be changed.
 * @throws Failure if the change has to wait, or if the agents do not allow it.
 */
export const validatePinChange = async (
  deps: AutomaticPinDeps,
  clusterId: string,
  name: string,
  isRequested = false,
): Promise<ValidatedPinChange | null> => {
  const [read] = await Promise.all([deps.services.one(clusterId, name), deps.read.fresh(clusterId)]);
  const cluster = requireCluster(deps.clusters, clusterId);
  const change = planPinChange(deps, cluster, name, read && { ...read.service, clusterId });
  if (!change) return null;
  if (change.action === 'restorePinLabel') {
    deps.change.assertAllowed(clusterId);
    return { change, read, warnings: [] };
  }
  const hostIds = change.action === 'addAutomaticPin' ? [change.hostId] : [];
  if (read && getPinSpecChange(read.stored.spec, hostIds.length)) {
    if (listTemporaryChanges(read.service.labels).length > 0)
      throw new Failure('BUSY', `${name} still has a temporary change of a drain, a maintenance or a move`);
    // The pin of a tie that has ended leaves its service no node, so no task or update is there to be disturbed.
    if (change.action !== 'removeAutomaticPin' || !change.hasTieEnded)
      assertUndisturbed(deps, clusterId, read, isRequested);
    if (change.action === 'addAutomaticPin') assertNodeStays(deps, cluster, read, change.nodeId);
  }
  if (change.action === 'addAutomaticPin') assertLabelStopsNoTask(deps, cluster, name, change.hostId);
  else if (read && mustOverwritePreviousPin(deps, read, change)) {
    const openUpdate = findOpenUpdate(read);
    if (openUpdate) throw openUpdate;
  }
  const { warnings } = checkPinWrites(deps, protectionActor, { cluster, name, read }, hostIds);
  // A pin that another tool has dropped has had these warnings.
  if (read && !deps.pins.find(clusterId, name)) {
    const { spec } = read.stored;
    warnings.push(...warnAboutHoldLimits({ id: read.service.id, spec }, withPin(spec, hostIds.length)));
  }
  return { change, read, warnings };
};
