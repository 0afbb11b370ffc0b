// Brings the versions of one stack up to date with what runs: saves an outside release, verifies a detached
// deployment, and marks a release that crashes from its start as failed.
import { hasFailed } from '../../../swarm/services/rollout/rollout-status.ts';
import { isGoodVersion, type Version } from '../../../swarm/versions/version.ts';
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

const findCrashedVersions = async (
  { services, state }: BaselineDeps,
  history: StackHistory,
  current: StackState,
): Promise<Version[]> => {
  const { clusterId } = history.subject;
  const networkName = createNetworkNameResolver(current);
  const crashed: Version[] = [];
  for (const service of current.services.filter(({ id }) => state.tasks(clusterId, id).some(hasFailed))) {
    const versions = await listVersionsWith(history, service, networkName);
    const first = versions.at(-1);
    const read = first && (await services.one(clusterId, service.id));
    if (first && read?.service.version === service.version && crashesFromStart(read, first.createdAt))
      crashed.push(...versions);
  }
  return crashed;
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
  const [newest] = history.versions;
  const stored =
    newest && (isGoodVersion(newest) || newest.cause === 'REMOVE') && (await history.read(newest));
  if (
    stored &&
    (await listReleasedServices(stored, await toCurrentContent(stack, current, null))).length === 0
  )
    return true;
  const drift = await findDrift(history, current);
  const baseline = await planBaseline(deps, history, current, drift, { isOverwritten: true, verify: true });
  if (baseline.observed?.outcome !== 'SUCCEEDED' || isBusy()) return false;
  return (await saveBaseline(deps, null, history, baseline)) !== null;
};
