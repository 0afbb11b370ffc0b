// Resolves a stack's images to their current digests, so that all nodes run the same image.
// https://github.com/docker/cli/blob/master/cli/command/stack/deploy_composefile.go
import * as z from 'zod';
import { isObject, type Json } from '../../../../../shared/json.ts';
import type { DesiredObject, Stack } from '../../../../../stack-file/stack.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import { optional } from '../../../../operations/input.ts';
import type { ManagerDeps } from '../../../../swarm/clusters/managers/query-manager.ts';
import { getServiceImage, resolveRegistryAuth } from '../../../../swarm/registries/credentials.ts';
import {
  assertHasDigest,
  hasDigest,
  lookUpImage,
  oldImageWarning,
  type RegistryFinding,
  type RegistryImage,
  type UnresolvedImage,
  unresolvedWarning,
  withDigest,
} from '../../../../swarm/registries/read-image.ts';
import type { Registries } from '../../../../swarm/registries/saved.ts';
import { getSpecImage } from '../../../../swarm/versions/content.ts';
import { indexByName } from '../by-name.ts';
import { type DeployedService, readStackServices } from '../stack-state.ts';
import { runsImageOf } from './compare.ts';

/** When registries are queried: for every image, only for images that the file changed, or never. */
export const resolveImageSchema = optional(z.enum(['ALWAYS', 'CHANGED', 'NEVER'])).transform(
  (mode) => mode ?? 'ALWAYS',
);
export type ResolveImage = z.output<typeof resolveImageSchema>;

const withImage = <Service extends DesiredObject>(
  service: Service,
  Image: string,
  Platforms: readonly object[],
): Service => {
  const task = service.spec.TaskTemplate as Json;
  const placement = isObject(task.Placement) ? task.Placement : {};
  return {
    ...service,
    spec: {
      ...service.spec,
      TaskTemplate: {
        ...task,
        ContainerSpec: { ...(task.ContainerSpec as Json), Image },
        Placement: { ...placement, ...(Platforms.length > 0 && { Platforms }) },
      },
    },
  };
};

/** A service whose file still names the same image keeps its digest and platforms: see `withDeployedImage`. */
const warnOfUnresolvedImages = (
  services: Stack['services'],
  unresolved: ReadonlyMap<string, UnresolvedImage>,
  deployedByName: ReadonlyMap<string, DeployedService>,
): (Diagnostic & RegistryFinding)[] => {
  const warnings = new Map<string, Diagnostic & RegistryFinding>();
  for (const { name, key, spec, place } of services) {
    const image = getSpecImage(spec);
    const reason = unresolved.get(image)?.reason;
    const deployed = deployedByName.get(name);
    const currentImage = deployed ? getSpecImage(deployed.spec) : '';
    if (reason === undefined || (hasDigest(image) && image === currentImage)) continue;
    const finding =
      !hasDigest(image) && hasDigest(currentImage) && runsImageOf(deployed, spec)
        ? oldImageWarning(name, currentImage, reason)
        : unresolvedWarning(image, reason);
    if (!warnings.has(finding.message))
      warnings.set(finding.message, { ...place, path: `services.${key}.image`, ...finding });
  }
  return [...warnings.values()];
};

type DigestOptions = {
  resolveImage: ResolveImage;
  credentials: string | null;
  requireDigest?: boolean | null;
};

/**
 * Pins images to digests. If a registry does not respond, the image stays as written and a warning is added.
 * `missingImages` are those of which the registry says that it has none.
 * @throws Failure IMAGE_NOT_RESOLVED instead of that warning, with `requireDigest`.
 */
export const withDigests = async (
  deps: ManagerDeps & { registries: Registries },
  clusterId: string,
  stack: Stack,
  { resolveImage, credentials, requireDigest }: DigestOptions,
): Promise<{ stack: Stack; missingImages: ReadonlySet<string> }> => {
  const missingImages = new Set<string>();
  if (resolveImage === 'NEVER') {
    if (requireDigest) for (const { spec } of stack.services) assertHasDigest(getSpecImage(spec));
    return { stack, missingImages };
  }
  const readDeployed = async () => indexByName(await readStackServices(deps, clusterId, stack.name));
  const deployed = resolveImage === 'CHANGED' ? await readDeployed() : null;
  const shouldResolve = ({ name, spec }: DesiredObject): boolean => !runsImageOf(deployed?.get(name), spec);
  const selected = stack.services.filter(shouldResolve);
  const firstSpecs = new Map(selected.toReversed().map(({ spec }) => [getSpecImage(spec), spec]));
  const resolved = new Map<string, RegistryImage>();
  const unresolved = new Map<string, UnresolvedImage>();
  await Promise.all(
    [...firstSpecs].map(async ([image, spec]) => {
      const after = getServiceImage(spec);
      const auth = resolveRegistryAuth(deps.registries, clusterId, { after, before: null, credentials });
      const result = await lookUpImage(deps, clusterId, image, auth);
      if ('digest' in result) return void resolved.set(image, result);
      if (requireDigest) assertHasDigest(image, result.reason.message, result.isMissing);
      if (result.isMissing) missingImages.add(image);
      unresolved.set(image, result);
    }),
  );
  const warnings = stack.warnings.concat(
    unresolved.size === 0
      ? []
      : warnOfUnresolvedImages(selected, unresolved, deployed ?? (await readDeployed())),
  );
  const services = stack.services.map((service) => {
    const image = resolved.get(getSpecImage(service.spec));
    return image && shouldResolve(service)
      ? withImage(service, withDigest(getSpecImage(service.spec), image), image.platforms)
      : service;
  });
  return { stack: { ...stack, services, warnings }, missingImages };
};
