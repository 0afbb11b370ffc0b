// Lets an action that deploys services add and remove their automatic pins before it ends.

import { isDeepStrictEqual } from 'node:util';
import { hasPin } from '../../../../shared/service-pins.ts';
import type { AnyAction, Run } from '../../../operations/action.ts';
import type { Operation } from '../../../operations/operation.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { protectsData } from '../../../swarm/clusters/cluster.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { mayNeedPin } from '../../../swarm/services/data/pins/unpinned.ts';
import { getServiceLock } from '../../../swarm/services/deps.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { DeployTransient } from '../../deploy/stacks/deploy.ts';
import { warnAboutDeployedRelease } from './announce-release.ts';
import { pinServices, warnAboutUndecidedServices } from './pin-services.ts';
import type { AutomaticPinDeps } from './validate.ts';

/** Returns the names of the services whose stack file has the constraint of their pin. */
export type ListPinsInFile = (transient: object) => string[] | null;

/** A deployment through Skep shows what the stack file says, and keeps a pin that the file lacks. */
const recordStackFile = async (
  { pins }: AutomaticPinDeps,
  services: readonly CachedService[],
  namesInFile: readonly string[],
): Promise<void> => {
  for (const { clusterId, name } of services) {
    const pin = pins.find(clusterId, name);
    const outsideSpec = namesInFile.includes(name) ? { serviceVersion: 0, hasDroppedPin: false } : undefined;
    if (pin && !isDeepStrictEqual(pin.outsideSpec, outsideSpec)) await pins.save({ ...pin, outsideSpec });
  }
};

export const withAutomaticPins = (
  deps: AutomaticPinDeps,
  action: AnyAction,
  listPinsInFile: ListPinsInFile = () => null,
): AnyAction => {
  const listServices = ({ clusterId, targets }: Operation): CachedService[] =>
    targets
      .flatMap(
        ({ kind, id, name }) => (kind === 'SERVICE' && deps.state.service(clusterId ?? '', id ?? name)) || [],
      )
      .filter((service) => mayNeedPin(service) || deps.pins.find(service.clusterId, service.name));

  const updatePins = async (run: Run, clusterId: string, isDetached: boolean): Promise<void> => {
    const ids = listServices(run.operation).map(({ id }) => id);
    // Only the wait for the tasks has brought the cache up to date.
    for (const id of isDetached ? ids : []) await deps.services.one(clusterId, id);
    const services = listServices(run.operation);
    services.forEach(deps.automaticPins.markAsRequested);
    if (services.length === 0 || isDetached || run.cancel.aborted) return;
    // The pins are operations of their own. The lock of a stack stays, so its next deployment finds them.
    const serviceLocks = ids.map(getServiceLock).filter((lock) => run.operation.locks.includes(lock));
    (await run.acquireLocks(serviceLocks, 0))();
    await pinServices(deps, run, clusterId, services);
  };

  /** @param stack null unless the action deploys a stack file. */
  const warnAboutRemainingRisks = async (
    run: Run,
    clusterId: string,
    stack: string | null,
  ): Promise<void> => {
    const cluster = requireCluster(deps.clusters, clusterId);
    const announced = stack === null ? [] : await warnAboutDeployedRelease(deps, cluster, stack);
    const subjects = announced.flatMap((warning) => warning.subjects ?? []);
    const isAnnounced = ({ id }: CachedService): boolean => subjects.some((subject) => subject.id === id);
    const services = cluster.protection === 'FULL' ? listServices(run.operation) : [];
    const warnings = [
      // With the same subjects and no steps, clients show this released warning together with the announcement.
      ...warnAboutUndecidedServices(deps, cluster, services.filter(isAnnounced)).map((warning) => ({
        ...warning,
        subjects: subjects.filter(({ id }) => warning.subjects?.some((other) => other.id === id)),
        nextSteps: [],
      })),
      ...announced,
      ...warnAboutUndecidedServices(
        deps,
        cluster,
        services.filter((service) => !isAnnounced(service)),
      ),
    ];
    warnings.forEach(run.warn);
  };

  return {
    ...action,
    execute: async (run, plan, transient) => {
      const secret = await action.execute(run, plan, transient);
      const cluster = deps.clusters.find(run.operation.clusterId ?? '');
      if (!cluster || !protectsData(cluster)) return secret;
      const { detach = false, stack = null } = plan as { detach?: boolean; stack?: string };
      const [isFull, namesInFile] = [cluster.protection === 'FULL', listPinsInFile(transient)];
      if (isFull) await updatePins(run, cluster.id, detach).catch(ignoreFailure);
      if (!detach && !run.cancel.aborted)
        await warnAboutRemainingRisks(run, cluster.id, namesInFile && stack).catch(ignoreFailure);
      if (isFull && namesInFile)
        await recordStackFile(deps, listServices(run.operation), namesInFile).catch(ignoreFailure);
      return secret;
    },
  };
};

export const listPinsInStackFile: ListPinsInFile = ({ input }: Partial<DeployTransient>) =>
  input?.source.stack.services.filter(({ spec }) => hasPin(spec)).map(({ name }) => name) ?? null;
