// Tells the actions that turn protection on what it means for the services, and adds the first pins.

import { flattenLines } from '../../../../shared/printable.ts';
import type { Warning } from '../../../operations/operation.ts';
import { waitFor } from '../../../operations/wait.ts';
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { catchFailure, Failure, ignoreFailure } from '../../../platform/failure.ts';
import { withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ServiceProtection } from '../../../swarm/clusters/actions/protection.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { listHostNames } from '../../../swarm/services/data/pins/labels.ts';
import { listUnpinnedServices, mayNeedPin } from '../../../swarm/services/data/pins/unpinned.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { pinServices, warnAboutUndecidedServices } from './pin-services.ts';
import { planPinChange } from './plan.ts';
import type { AutomaticPinDeps } from './validate.ts';
import { validatePinChange } from './validate.ts';
import type { AddedPin } from './warnings.ts';
import { warnAboutAddedPins, warnAboutFailedPin, warnAboutUnpinnedServices } from './warnings.ts';

/** The services of a swarm are read a moment after its first agent has connected. */
const firstReadTimeoutMs = 5_000;
const maxConcurrentReads = 4;

/** The cache lags behind a change that docker has just made, and the user's request covers that change too. */
const readCandidates = async (deps: AutomaticPinDeps, clusterId: string): Promise<CachedService[]> => {
  const listCandidates = (): CachedService[] => deps.state.services(clusterId).filter(mayNeedPin);
  const limit = createConcurrencyLimit(maxConcurrentReads);
  await Promise.all(
    listCandidates().map(({ id }) => limit(() => deps.services.one(clusterId, id).catch(ignoreFailure))),
  );
  await deps.dataTracker.followServices().catch(ignoreFailure);
  return listCandidates();
};

const previewPins = async (deps: AutomaticPinDeps, cluster: Cluster): Promise<Warning[]> => {
  const services = await readCandidates(deps, cluster.id);
  const added: AddedPin[] = [];
  const warnings: Warning[] = [];
  for (const service of services.filter((item) => planPinChange(deps, cluster, item.name, item))) {
    const result = await validatePinChange(deps, cluster.id, service.name, true).catch(catchFailure);
    if (result instanceof Failure) warnings.push(warnAboutFailedPin(service, flattenLines(result.message)));
    else if (result?.change.action === 'addAutomaticPin') {
      added.push({
        ...service,
        hostName: listHostNames(deps, [result.change.hostId]).join(),
        tie: result.change.tie,
      });
      warnings.push(...result.warnings);
    }
  }
  return [...warnAboutAddedPins(added), ...warnings, ...warnAboutUndecidedServices(deps, cluster, services)];
};

export const createServiceProtection = (deps: AutomaticPinDeps): ServiceProtection => ({
  preview: async (cluster, level) => {
    const isRead = async (): Promise<true | null> => deps.state.readAt(cluster.id).tasks !== null || null;
    const timeoutMs = level === 'FULL' && !cluster.readError ? firstReadTimeoutMs : 0;
    const pinAll =
      level === 'FULL' ? [] : [nextStep('Pin the services to their data', skep.pinAllServices())];
    if (!(await waitFor(deps, isRead, { timeoutMs }))) {
      const title = `Skep has not read the services of ${cluster.name}, so it cannot tell which need a pin`;
      return [withMessage({ code: 'WORKLOAD_UNKNOWN', target: null, title, nextSteps: pinAll })];
    }
    if (level === 'FULL') return previewPins(deps, cluster);
    const unpinned = listUnpinnedServices(deps, cluster).filter(({ isAtRisk }) => isAtRisk);
    return warnAboutUnpinnedServices(
      cluster,
      unpinned,
      unpinned.some(({ skipReason }) => skipReason === null) ? pinAll : [],
    );
  },
  pinServices: async (run, clusterId) => {
    const services = await readCandidates(deps, clusterId);
    // This also covers a service that can be pinned only later, such as when its agent has connected.
    services.forEach(deps.automaticPins.markAsRequested);
    await pinServices(deps, run, clusterId, services);
  },
});
