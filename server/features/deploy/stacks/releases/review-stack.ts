// Brings the versions of one stack up to date with what runs: saves an outside release, verifies a detached
// deployment, and marks a release that crashes from its start as failed.
import { hasFailed } from '../../../../swarm/services/rollout/rollout-status.ts';
import { isGoodVersion, type Version } from '../../../../swarm/versions/version.ts';
import { findDrift, readStackHistory, type StackHistory } from '../history.ts';
import { type BaselineDeps, planBaseline, saveBaseline } from '../rollback/baseline.ts';
import {
  createNetworkNameResolver,
  type DeployedService,
  readStackState,
  type StackState,
} from '../stack-state.ts';
import { toCurrentContent } from '../version-content.ts';
import { crashesFromStart } from './early-crash.ts';
import { isSameRelease, listReleasedServices } from './release.ts';

/** Returns the newest versions in which the service already had its current release, newest first. */
const listVersionsWith = async (
  { versions, read }: StackHistory,
  { name, spec }: DeployedService,
  networkName: (target: string) => string,
): Promise<Version[]> => {
  for (const [index, version] of versions.entries()) {
    const stored = (await read(version))?.services.find((service) => service.name === name);
    if (!isSameRelease(stored?.spec, spec, networkName)) return versions.slice(0, index);
  }
  return [...versions];
};

/** Returns the versions that contain a service's current release, for each service that has crashed since it got it. */
const findCrashedVersions = async (
  { services, state }: BaselineDeps,
  history: StackHistory,
  current: StackState,
): Promise<Version[]> => {
  const { clusterId } = history.subject;
  const networkName = createNetworkNameResolver(current);
  const crashed: Version[] = [];
  const servicesWithFailedTasks = current.services.filter(({ id }) =>
    state.tasks(clusterId, id).some(hasFailed),
  );
  for (const service of servicesWithFailedTasks) {
    const versions = await listVersionsWith(history, service, networkName);
    const oldest = versions.at(-1);
    if (!oldest) continue;
    const read = await services.one(clusterId, service.id);
    // The tasks may belong to another release if the service has changed since the stack was read.
    if (read?.service.version !== service.version) continue;
    if (crashesFromStart(read, oldest.createdAt)) crashed.push(...versions);
  }
  return crashed;
};

/** Whether the newest version has the release that runs, and is good or records the removal of the stack. */
const isReleaseStored = async (
  history: StackHistory,
  stack: string,
  current: StackState,
): Promise<boolean> => {
  const [newest] = history.versions;
  if (!newest) return false;
  if (!isGoodVersion(newest) && newest.cause !== 'REMOVE') return false;
  const stored = await history.read(newest);
  if (!stored) return false;
  const changedServices = await listReleasedServices(stored, await toCurrentContent(stack, current, null));
  return changedServices.length === 0;
};

/**
 * @param isBusy whether an operation on the stack is open, which records its own versions.
 * @returns whether the release that runs is stored as a good version, or needs none.
 * @throws Failure if a read fails.
 */
export const reviewStack = async (
  deps: BaselineDeps,
  clusterId: string,
  stack: string,
  isBusy: () => boolean,
): Promise<boolean> => {
  const history = await readStackHistory(deps.versions, clusterId, stack);
  const current = await readStackState(deps, clusterId, stack);
  const crashed = await findCrashedVersions(deps, history, current);
  if (crashed.length > 0) {
    await deps.versions.markFailed(history.subject, crashed.filter(isGoodVersion));
    return false;
  }
  if (await isReleaseStored(history, stack, current)) return true;
  const drift = await findDrift(history, current);
  const baseline = await planBaseline(deps, history, current, drift, { isOverwritten: true, verify: true });
  const hasConverged = baseline.observed?.outcome === 'SUCCEEDED';
  if (!hasConverged || isBusy()) return false;
  const saved = await saveBaseline(deps, null, history, baseline);
  return saved !== null;
};
