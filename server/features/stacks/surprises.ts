// What docker does without a word where parts of the stack exist: networks and volumes stay as they were made, and a service
// without a number of replicas gets one: https://github.com/moby/moby/issues/37523, docker/cli issues 1279 and 2235.

import { isDeepStrictEqual } from 'node:util';
import type { Network } from '../../../protocol/results/networks.ts';
import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import type { Made, Stack } from '../../../stack-file/stack.ts';
import type { Remark } from '../../../stack-file/value.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { byName } from './by-name.ts';
import { type Present, stackOf } from './present.ts';

const listIn = (from: unknown, path: string): readonly unknown[] => {
  const found = getAtPath(from, path);
  return Array.isArray(found) ? found : [];
};

const otherParts = ({ spec }: Made, found: Network): string[] => {
  const isEncrypted = isObject(spec.Options) && 'encrypted' in spec.Options;
  const subnets = listIn(spec, 'IPAM.Config').map((each) => String(getAtPath(each, 'Subnet')));
  const parts: [name: string, isSame: boolean][] = [
    ['attachable', (spec.Attachable ?? false) === found.attachable],
    ['internal', (spec.Internal ?? false) === found.internal],
    ['driver', found.driver === '' || spec.Driver === found.driver],
    ['encrypted', isEncrypted === found.encrypted],
    ['subnet', subnets.every((subnet) => found.subnets.some((each) => each.subnet === subnet))],
  ];
  return parts.filter(([, isSame]) => !isSame).map(([name]) => name);
};

/** By name of the volume, how it would be made. */
const volumesOf = (spec: Json): Map<string, unknown> =>
  new Map(
    listIn(spec, 'TaskTemplate.ContainerSpec.Mounts').flatMap((mount): [string, unknown][] => {
      const [Type, Source, driver] = [
        getAtPath(mount, 'Type'),
        getAtPath(mount, 'Source'),
        getAtPath(mount, 'VolumeOptions.DriverConfig'),
      ];
      const { Name = 'local', Options = {} } = isObject(driver) ? driver : {};
      return Type === 'volume' && typeof Source === 'string'
        ? [[Source, { Name: Name || 'local', Options: Options ?? {} }]]
        : [];
    }),
  );

export const surprisesOf = async (stack: Stack, present: Present): Promise<Remark[]> => {
  const [networks, services] = [byName(present.networks), byName(present.services)];
  const ofNetworks = stack.networks.flatMap((network) => {
    const found = networks.get(network.name);
    const parts = found && stackOf(found) === stack.name ? otherParts(network, found) : [];
    const message = `the network ${network.name} exists, and docker does not change it (${parts.join(', ')}); to get another one, set name:`;
    return parts.length > 0 ? [{ ...network.place, path: `networks.${network.key}`, message }] : [];
  });
  const ofReplicas = await mapInSlices(stack.services, ({ key, name, spec, place }) => {
    const found = services.get(name)?.spec ?? {};
    const replicas = Number(getAtPath(found, 'Mode.Replicated.Replicas') ?? 1);
    const isUnsaid = isObject(spec.Mode) && isDeepStrictEqual(spec.Mode.Replicated, {});
    const path = `services.${key}.deploy.replicas`;
    const message = `is not set, so docker scales ${name} from ${replicas} to 1; to keep them, write replicas: ${replicas}`;
    return isUnsaid && replicas !== 1 ? [{ ...place, path, message }] : [];
  });
  const ofVolumes = await mapInSlices(stack.services, ({ key, name, spec, volumesPlace }) => {
    const before = volumesOf(services.get(name)?.spec ?? {});
    return [...volumesOf(spec)]
      .filter(([volume, made]) => before.has(volume) && !isDeepStrictEqual(before.get(volume), made))
      .map(([volume]) => ({
        ...volumesPlace,
        path: `services.${key}.volumes`,
        message: `nodes that have the volume ${volume} keep it as it was made, with its earlier options; to get another one, set name:`,
      }));
  });
  return [...ofNetworks, ...ofReplicas.flat(), ...ofVolumes.flat()];
};
