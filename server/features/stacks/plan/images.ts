// Resolves a stack's images to their current digests, so that all nodes run the same image.
// https://github.com/docker/cli/blob/master/cli/command/stack/deploy_composefile.go
import * as z from 'zod';
import { isObject, type Json } from '../../../../shared/json.ts';
import type { DesiredObject, Stack } from '../../../../stack-file/stack.ts';
import { optional } from '../../../operations/input.ts';
import type { ManagerDeps } from '../../../swarm/clusters/managers/query-manager.ts';
import { getServiceImage, resolveRegistryAuth } from '../../../swarm/registries/credentials.ts';
import {
  hasDigest,
  lookUpImage,
  type RegistryImage,
  unresolvedWarning,
  withDigest,
} from '../../../swarm/registries/read-image.ts';
import type { Registries } from '../../../swarm/registries/saved.ts';
import { getSpecImage } from '../../../swarm/versions/content.ts';
import { indexByName } from '../by-name.ts';
import type { DeployedService } from '../stack-state.ts';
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

/**
 * Pins images to digests. If a registry does not respond, the image stays as written and a warning is added.
 * `missingImages` are those of which the registry says that it has none.
 */
export const withDigests = async (
  deps: ManagerDeps & { registries: Registries },
  clusterId: string,
  stack: Stack,
  {
    when,
    credentials,
    current,
  }: { when: ResolveImage; credentials: string | null; current: readonly DeployedService[] },
): Promise<{ stack: Stack; missingImages: ReadonlySet<string> }> => {
  const deployedByName = indexByName(current);
  const shouldResolve = (service: DesiredObject): boolean => {
    if (when === 'NEVER') return false;
    return when === 'ALWAYS' || !runsImageOf(deployedByName.get(service.name), service.spec);
  };
  /**
   * Services that already run this digest keep their platforms, so an unresponsive registry does not affect
   * them.
   */
  const isDeployed = (image: string): boolean =>
    hasDigest(image) &&
    stack.services
      .filter((service) => getSpecImage(service.spec) === image)
      .every(({ name }) => {
        const deployed = deployedByName.get(name);
        return deployed !== undefined && getSpecImage(deployed.spec) === image;
      });
  const images = [...new Set(stack.services.filter(shouldResolve).map(({ spec }) => getSpecImage(spec)))];
  const firstUsers = new Map(
    stack.services.toReversed().map((service) => [getSpecImage(service.spec), service]),
  );
  const warnings = [...stack.warnings];
  const resolved = new Map<string, RegistryImage>();
  const missingImages = new Set<string>();
  await Promise.all(
    images.map(async (image) => {
      const service = firstUsers.get(image) as DesiredObject;
      const after = getServiceImage(service.spec);
      const auth = resolveRegistryAuth(deps.registries, clusterId, {
        after,
        before: null,
        credentials,
      });
      const result = await lookUpImage(deps, clusterId, image, auth);
      if ('digest' in result) return void resolved.set(image, result);
      if (result.isMissing) missingImages.add(image);
      if (!isDeployed(image))
        warnings.push({
          ...service.place,
          path: `services.${service.key}.image`,
          message: unresolvedWarning(image, result.reason),
        });
    }),
  );
  const services = stack.services.map((service) => {
    const image = resolved.get(getSpecImage(service.spec));
    return image && shouldResolve(service)
      ? withImage(service, withDigest(getSpecImage(service.spec), image), image.platforms)
      : service;
  });
  return { stack: { ...stack, services, warnings }, missingImages };
};
