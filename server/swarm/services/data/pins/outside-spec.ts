// Carries the knowledge that a stack file lacks a pin across Skep's own writes to the service, as in a move or a drain.
// Such a write gives the service a new version, but is no deployment.

import { listTemporaryChanges } from '../../../../../shared/temporary-changes.ts';
import type { Operation } from '../../../../operations/operation.ts';
import { ignoreFailure } from '../../../../platform/failure.ts';
import { getServiceLock, type ServicesDeps } from '../../deps.ts';
import { isUpdating } from '../../rollout/rollout-status.ts';
import type { CachedService } from '../../state.ts';
import type { Service } from '../../swarm-service.ts';

type Deps = Pick<ServicesDeps, 'clusters' | 'pins' | 'services'>;

/** Only a fully protected cluster confirms the writes afterwards. */
export const markOwnWrite = async (
  { clusters, pins }: Deps,
  clusterId: string,
  { name, version }: Service,
): Promise<void> => {
  const pin = pins.find(clusterId, name);
  if (pin?.outsideSpec?.serviceVersion === version && clusters.find(clusterId)?.protection === 'FULL')
    await pins.save({ ...pin, outsideSpec: { ...pin.outsideSpec, hasOwnWrites: true } });
};

/** Records the version that the writes have left, once nothing works on the service. The next one is someone else's. */
export const confirmOwnWrites = async (
  { pins, services }: Deps,
  cached: CachedService,
  listOpen: () => readonly Operation[],
): Promise<void> => {
  const { id, clusterId, name } = cached;
  // An operation on a node may write to any service, without naming it.
  const isSettled = (service: Service): boolean =>
    !isUpdating(service) &&
    listTemporaryChanges(service.labels).length === 0 &&
    !listOpen().some(
      ({ locks, targets }) =>
        locks.includes(getServiceLock(id)) ||
        targets.some((target) => target.id === id || target.kind === 'NODE'),
    );
  const read = isSettled(cached) ? await services.one(clusterId, id).catch(ignoreFailure) : null;
  const pin = pins.find(clusterId, name);
  if (!read || !isSettled(read.service) || !pin?.outsideSpec?.hasOwnWrites) return;
  const { hasDroppedPin } = pin.outsideSpec;
  await pins.save({ ...pin, outsideSpec: { serviceVersion: read.service.version, hasDroppedPin } });
};
