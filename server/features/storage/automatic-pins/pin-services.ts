// Changes the automatic pins of services before an operation ends, and names the changes in its warnings.

import { followsPin } from '../../../../shared/service-pins.ts';
import type { Run } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { listHostNames } from '../../../swarm/services/data/pins/labels.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { findUnprotectedService, hasFinished, planPinChange } from './plan.ts';
import { reconcilePin } from './reconcile.ts';
import type { AutomaticPinDeps } from './validate.ts';
import { warnAboutAddedPins, warnAboutFailedPin, warnAboutUnpinnedServices } from './warnings.ts';

const maxConcurrent = 4;

const listAddedPins = (deps: AutomaticPinDeps, clusterId: string, services: readonly Service[]) =>
  services.map((service) => {
    const { hostIds = [], tie } = deps.pins.find(clusterId, service.name) ?? {};
    return { ...service, hostName: listHostNames(deps, hostIds).join(), tie };
  });

/** The caller must not hold the locks of these services. No failure of a pin fails the operation. */
export const pinServices = async (
  deps: AutomaticPinDeps,
  run: Run,
  clusterId: string,
  services: readonly CachedService[],
): Promise<void> => {
  await deps.dataTracker.followServices().catch(ignoreFailure);
  const cluster = requireCluster(deps.clusters, clusterId);
  const due = services.filter((service) => planPinChange(deps, cluster, service.name, service));
  if (due.length === 0) return;
  const limit = createConcurrencyLimit(maxConcurrent);
  const added: Service[] = [];
  const reconcile = async (service: CachedService): Promise<void> => {
    const result = await reconcilePin(deps, clusterId, service.name);
    if (typeof result === 'string') return run.warn(warnAboutFailedPin(service, result));
    result?.warnings.filter(({ code }) => code !== 'PIN_ADDED').forEach(run.warn);
    // The background loop may have been faster.
    if (!followsPin(service) && deps.pins.find(clusterId, service.name)) added.push(service);
  };
  await run.step('pin', null, () => Promise.all(due.map((service) => limit(() => reconcile(service)))));
  warnAboutAddedPins(listAddedPins(deps, clusterId, added)).forEach(run.warn);
};

/** Names the services that need the decision of a user, unless a user has unpinned them. */
export const warnAboutUndecidedServices = (
  deps: AutomaticPinDeps,
  cluster: Cluster,
  services: readonly CachedService[],
): Warning[] =>
  warnAboutUnpinnedServices(
    cluster,
    services
      .flatMap((service) => findUnprotectedService(deps, cluster, service) ?? [])
      .filter(
        ({ hostId, hasOptOut, service }) => hostId === null && !hasOptOut && !hasFinished(deps, service),
      ),
    [nextStep('Choose a pin, shared storage or disposable data', skep.listProblems())],
  );
