// Refuses an image that neither its registry nor any node has, because the update would stop running tasks
// for ones that cannot start.
import { toFamiliarImage } from '../../../../../stack-file/container-spec.ts';
import { isClusterMember } from '../../../../hosts/host.ts';
import { ignoreFailure } from '../../../../platform/failure.ts';
import { getSpecImage } from '../../../../swarm/versions/content.ts';
import { readRemovable } from '../../../inspect/usage/removable.ts';
import { indexByName } from '../by-name.ts';
import type { StackState } from '../stack-state.ts';
import type { StacksDeps } from './checks.ts';
import type { StackStep } from './step.ts';

const getDigest = (image: string): string | undefined => image.split('@')[1];

/**
 * Adds a problem to each step that would start to use such an image.
 * @param missingImages the images of which the registry says that it has none.
 */
export const refuseMissingImages = async (
  deps: StacksDeps,
  clusterId: string,
  { steps, current }: { steps: readonly StackStep[]; current: StackState },
  missingImages: ReadonlySet<string>,
): Promise<void> => {
  const live = indexByName(current.services);
  const affected = steps.filter(({ name, image }) => {
    const found = live.get(name);
    return image !== null && missingImages.has(image) && (!found || getSpecImage(found.spec) !== image);
  });
  if (affected.length === 0) return;
  const hosts = deps.hosts.list().filter((host) => isClusterMember(host, clusterId));
  const disks = await Promise.all(
    hosts.map(({ id }) => readRemovable(deps.commands, id).catch(ignoreFailure)),
  );
  // If no agent lists its images, the warning about the registry is all that is known.
  if (disks.every((disk) => disk === null)) return;
  const images = disks.flatMap((disk) => disk?.images ?? []);
  const available = new Set(
    images.flatMap(({ tags, digests }) => [...tags.map(toFamiliarImage), ...digests.map(getDigest)]),
  );
  for (const step of affected) {
    const image = step.image ?? '';
    if (available.has(getDigest(image) ?? toFamiliarImage(image))) continue;
    step.isImageMissing = true;
    step.problems.push(`the registry has no image ${image}, and Skep found it on no node`);
  }
};
