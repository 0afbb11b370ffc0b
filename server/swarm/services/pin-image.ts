// Pins a service's image to the digest that its tag currently has in the registry, so that all nodes run the
// same image. https://github.com/moby/moby/blob/master/client/service_create.go
import type { Json } from '../../../shared/json.ts';
import { toLabelMap } from '../../../shared/labels.ts';
import { toFamiliarImage } from '../../../stack-file/container-spec.ts';
import type { Warning } from '../../operations/operation.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import { resolveRegistryAuth, type ServiceImage } from '../registries/credentials.ts';
import {
  assertHasDigest,
  hasDigest,
  lookUpImage,
  oldImageWarning,
  type RegistryFinding,
  unresolvedWarning,
  withDigest,
} from '../registries/read-image.ts';
import type { Registries } from '../registries/saved.ts';
import type { Label } from './options.ts';
import type { Service } from './swarm-service.ts';

export type PinnedImage = {
  image: string;
  /** The platforms that the image supports. Null if unknown, and undefined to keep those of the service. */
  platforms?: readonly Json[] | null;
  warnings: Warning[];
};

/** Returns the image and labels that determine a service's registry credentials after the change. */
export const getPullContext = (
  { image, labels }: { image?: string | null; labels?: readonly Label[] | null },
  before: Pick<Service, 'image' | 'labels'> | null,
): ServiceImage => ({
  image: image ?? before?.image ?? '',
  labels: toLabelMap(labels ?? before?.labels ?? []),
});

/** @param credentials the caller's credentials, in the form that `credentialsListSchema` produces. */
export const pinImage = async (
  deps: ManagerDeps & { registries: Registries },
  clusterId: string,
  {
    desired,
    before,
    credentials,
    resolveImage,
    requireDigest,
  }: {
    desired: { image: string; labels: readonly Label[] | null };
    before: Service | null;
    credentials: string | null;
    resolveImage: boolean;
    requireDigest?: boolean | null;
  },
): Promise<PinnedImage> => {
  const image = toFamiliarImage(desired.image);
  // The platforms of a digest never change, so those that the service has are still right.
  const isSameDigest = hasDigest(image) && image === before?.image;
  if (requireDigest && !resolveImage) assertHasDigest(image);
  if (!resolveImage) return { image, ...(!isSameDigest && { platforms: null }), warnings: [] };
  const [after, old] = [getPullContext(desired, before), before && getPullContext({}, before)];
  const auth = resolveRegistryAuth(deps.registries, clusterId, { after, before: old, credentials });
  const found = await lookUpImage(deps, clusterId, image, auth);
  if ('digest' in found) return { image: withDigest(image, found), platforms: found.platforms, warnings: [] };
  if (requireDigest) assertHasDigest(image, found.reason.message);
  if (isSameDigest) return { image, warnings: [] };
  const warn = (finding: RegistryFinding) => [
    { code: 'IMAGE_NOT_RESOLVED' as const, ...finding, target: before?.id ?? null },
  ];
  // Without its digest, tasks of the same image would be replaced.
  return before?.image?.startsWith(`${image}@`)
    ? {
        image: before.image,
        warnings: warn(oldImageWarning(before.name, before.image, found.reason)),
      }
    : { image, platforms: null, warnings: warn(unresolvedWarning(image, found.reason)) };
};

/** Adds the image's platforms to the change, for the scheduler. */
export const withPlatforms = (change: Json, platforms: PinnedImage['platforms']): Json => {
  if (platforms === undefined) return change;
  const task = (change.TaskTemplate ?? {}) as Json;
  const Platforms = platforms?.length ? platforms : null;
  return {
    ...change,
    TaskTemplate: { ...task, Placement: { ...((task.Placement ?? {}) as Json), Platforms } },
  };
};
