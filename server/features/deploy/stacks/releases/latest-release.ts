// Finds the version with which a stack's current release began.
import { isGoodVersion, type Version, type VersionContent } from '../../../../swarm/versions/version.ts';
import { indexByName } from '../by-name.ts';
import {
  findLastGood,
  findLastWritten,
  hasSameServices,
  type StackHistory,
  truncateHistory,
} from '../history.ts';
import { isScheduledSpec, listReleasedServices } from './release.ts';

/**
 * Whether `state`, which came about outside the stack file, is a release after the newest version.
 * @param latest the result of `findLatestRelease` for this history.
 */
export const isOutsideRelease = async (
  history: StackHistory,
  latest: Version | null,
  state: VersionContent,
): Promise<boolean> => {
  const [newest] = history.versions;
  const content = await history.read(newest);
  if (!newest || !content) return false;
  // A change on top of a failed deployment or an unfinished rollback does not alter where the stack must return.
  if (!isGoodVersion(newest) && !(newest.cause === 'DEPLOY' && newest.outcome === 'UNVERIFIED')) return false;
  const stored = indexByName(content.services);
  // A scheduler may resolve the image again whenever it starts a service.
  const released = (await listReleasedServices(content, state)).filter(
    (name) => (state.kinds ?? content.kinds)?.[name] !== 'once' && !isScheduledSpec(stored.get(name)?.spec),
  );
  if (released.length === 0) return false;
  // Services that were rolled back one by one are on their way to the previous release.
  const previous =
    latest && latest.cause !== 'ROLLBACK' && (await history.read(findLastGood(history, latest.number)));
  const differing = new Set(previous ? await listReleasedServices(previous, state) : released);
  return released.some((name) => differing.has(name));
};

/**
 * Returns the newest release, rollback or removal. A deployment of other replica counts is returned too if it failed or is stuck.
 * @param hasRecovered whether a later version is good.
 */
export const findLatestRelease = async (
  history: StackHistory,
  hasRecovered = false,
): Promise<Version | null> => {
  const [version, previous] = history.versions;
  if (!version || version.cause === 'ROLLBACK' || version.cause === 'REMOVE') return version ?? null;
  const [content, previousContent] = await Promise.all([history.read(version), history.read(previous)]);
  if (!previous || !content || !previousContent) return version;
  const earlier = truncateHistory(history, previous);
  const findEarlier = () => findLatestRelease(earlier, hasRecovered || isGoodVersion(version));
  if (version.cause === 'OBSERVED') {
    const latest = await findEarlier();
    return previous.cause === 'REMOVE' || (await isOutsideRelease(earlier, latest, content))
      ? version
      : latest;
  }
  if ((await listReleasedServices(previousContent, content)).length > 0) return version;
  if (hasRecovered || version.outcome === 'SUCCEEDED' || version.outcome === 'UNVERIFIED')
    return findEarlier();
  const deployed = (await history.read(findLastWritten(earlier))) ?? previousContent;
  return (await hasSameServices(deployed, content)) ? findEarlier() : version;
};
