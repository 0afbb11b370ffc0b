// The images of a stack as their registries have them now: with the digest, so that all nodes run the same one.
// https://github.com/docker/cli/blob/master/cli/command/stack/deploy_composefile.go
import * as z from 'zod';
import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import { imageLabel } from '../../../stack-file/converting.ts';
import type { Made, Stack } from '../../../stack-file/stack.ts';
import { optional } from '../../operations/input.ts';
import type { ManagerDeps } from '../../swarm/clusters/managers/query-manager.ts';
import { pulledOf, registryAuthFor } from '../../swarm/registries/credentials.ts';
import {
  hasDigest,
  type RegistryImage,
  readImage,
  unresolvedWarning,
  withDigest,
} from '../../swarm/registries/read-image.ts';
import type { Registries } from '../../swarm/registries/saved.ts';
import { byName } from './by-name.ts';
import type { PresentService } from './present.ts';

/** When registries are asked: for every image, for those that the file changed, or never. */
export const resolveImageInput = optional(z.enum(['ALWAYS', 'CHANGED', 'NEVER'])).transform(
  (when) => when ?? 'ALWAYS',
);
export type ResolveImage = z.output<typeof resolveImageInput>;

const imageOf = ({ spec }: { spec: Json }): string =>
  String(getAtPath(spec, 'TaskTemplate.ContainerSpec.Image'));

const withImage = <Service extends Made>(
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

/** What an engine gets with a service; null: it has what it needs. @param given credentials of the caller */
export const loginFor = (
  registries: Registries,
  clusterId: string,
  wanted: Json,
  found: PresentService | null,
  given: string | null,
): string | null =>
  registryAuthFor(registries, clusterId, {
    after: pulledOf(wanted),
    before: found && pulledOf(found.spec),
    given,
  });

/** Where a registry does not answer the image stays as it is written, with a warning. */
export const withDigests = async (
  deps: ManagerDeps & { registries: Registries },
  clusterId: string,
  stack: Stack,
  {
    when,
    credentials,
    present,
  }: { when: ResolveImage; credentials: string | null; present: readonly PresentService[] },
): Promise<Stack> => {
  const current = byName(present);
  const isAsked = (service: Made): boolean => {
    if (when === 'NEVER') return false;
    const label = current.get(service.name)?.spec.Labels?.[imageLabel];
    return when === 'ALWAYS' || label !== (service.spec.Labels as Json)[imageLabel];
  };
  /** Services that already run this digest keep their platforms, so a silent registry costs them nothing. */
  const isDeployed = (image: string): boolean =>
    hasDigest(image) &&
    stack.services
      .filter((service) => imageOf(service) === image)
      .every(({ name }) => {
        const deployed = current.get(name);
        return deployed !== undefined && imageOf(deployed) === image;
      });
  const images = [...new Set(stack.services.filter(isAsked).map(imageOf))];
  const firstUsers = new Map(stack.services.toReversed().map((service) => [imageOf(service), service]));
  const warnings = [...stack.warnings];
  const found = new Map<string, RegistryImage>();
  await Promise.all(
    images.map(async (image) => {
      const service = firstUsers.get(image) as Made;
      const after = pulledOf(service.spec);
      const auth = registryAuthFor(deps.registries, clusterId, { after, before: null, given: credentials });
      const answer = await readImage(deps, clusterId, image, auth);
      if (typeof answer !== 'string') found.set(image, answer);
      else if (!isDeployed(image))
        warnings.push({
          ...service.place,
          path: `services.${service.key}.image`,
          message: unresolvedWarning(image, answer),
        });
    }),
  );
  const services = stack.services.map((service) => {
    const image = found.get(imageOf(service));
    return image && isAsked(service)
      ? withImage(service, withDigest(imageOf(service), image), image.platforms)
      : service;
  });
  return { ...stack, services, warnings };
};
