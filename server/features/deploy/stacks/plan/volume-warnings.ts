// Warns of volumes that exist with other settings than the stack file has. Docker silently uses them as they are:
// https://github.com/docker/cli/issues/1279
import { isDeepStrictEqual } from 'node:util';
import type { ResultOf } from '../../../../../protocol/results.ts';
import { hashVolumeOptions } from '../../../../../protocol/volume-options.ts';
import { formatSortedNames } from '../../../../../shared/format-names.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { namespaceLabel } from '../../../../../stack-file/conversion.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import { mapInSlices, startInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../../swarm/clusters/cluster.ts';
import { type ResourceDeps, readNodeResources } from '../../../../swarm/nodes/impact/read-resources.ts';
import { indexByName } from '../by-name.ts';
import type { StackPlan } from './plan-stack.ts';

type VolumeSettings = { driver: string; options: Readonly<Record<string, string>> };
export type NodeVolume = ResultOf<'ReadLocalResources'>['volumes'][number] & {
  nodeId: string;
  hostname: string;
};

/** Returns the settings with which each volume would be created. External volumes lack the stack's label. */
const getVolumeSettings = (spec: ServiceSpec | undefined): Map<string, VolumeSettings> =>
  new Map(
    (spec?.TaskTemplate?.ContainerSpec?.Mounts ?? []).flatMap(
      ({ Source, VolumeOptions }): [string, VolumeSettings][] => {
        if (!Source || VolumeOptions?.Labels?.[namespaceLabel] === undefined) return [];
        const { Name, Options } = VolumeOptions.DriverConfig ?? {};
        return [[Source, { driver: Name || 'local', options: Options ?? {} }]];
      },
    ),
  );

/** Returns null if the node does not show whether the volume has these settings. */
const matchesSettings = ({ driver, optionsDigest }: NodeVolume, desired: VolumeSettings): boolean | null => {
  if (driver == null) return null;
  if ((driver === 'local') !== (desired.driver === 'local')) return false;
  // A plugin has several names, and only the engine that created its volume knows the options.
  if (driver !== 'local' && optionsDigest === null) return null;
  if (Object.values(desired.options).some((value) => value.includes('{{'))) return null;
  if (optionsDigest !== hashVolumeOptions(desired.options)) return false;
  return driver === desired.driver || null;
};

/** `unreadable` has the hostnames of the nodes that could not be read. */
export const readNodeVolumes = async (
  deps: ResourceDeps,
  { nodes }: Cluster,
  volumes: string[],
): Promise<{ copies: Map<string, NodeVolume[]>; unreadable: string[] }> => {
  const copies = new Map(volumes.map((name): [string, NodeVolume[]] => [name, []]));
  const unreadable: string[] = [];
  await startInSlices([...nodes.values()], async ({ id, hostname }) => {
    const found = await readNodeResources(deps, id, { volumes, paths: [], images: [] });
    if (found === null) unreadable.push(hostname);
    for (const volume of found?.volumes ?? [])
      copies.get(volume.name)?.push({ ...volume, nodeId: id, hostname });
  });
  return { copies, unreadable };
};

/** Where the nodes do not show a volume's settings, those of the deployed service are used instead. */
export const warnOfChangedVolumes = async (
  deps: ResourceDeps,
  cluster: Cluster,
  { stack, steps, current }: StackPlan,
): Promise<Diagnostic[]> => {
  // A refused service may name the volume of another stack, whose options the caller must not be able to guess.
  const refused = indexByName(
    steps.filter(({ kind, problems }) => kind === 'SERVICE' && problems.length > 0),
  );
  const deployed = indexByName(current.services);
  const mounts = await mapInSlices(stack.services, (service) => {
    if (refused.has(service.name)) return [];
    const previous = getVolumeSettings(deployed.get(service.name)?.spec);
    return [...getVolumeSettings(service.spec)].map(([name, desired]) => ({
      name,
      service,
      desired,
      before: previous.get(name),
    }));
  });
  const volumes = indexByName(mounts.flat());
  if (volumes.size === 0) return [];
  const { copies, unreadable } = await readNodeVolumes(deps, cluster, [...volumes.keys()]);
  const warnings = await mapInSlices(volumes.values(), ({ name, service, desired, before }): Diagnostic[] => {
    const warn = (message: string): Diagnostic[] => [
      {
        ...service.volumesPlace,
        path: `services.${service.key}.volumes`,
        message: `${message}; to get a new, empty one, set name:`,
      },
    ];
    const found = copies.get(name) ?? [];
    const different = found.filter((copy) => matchesSettings(copy, desired) === false);
    if (different.length > 0)
      return warn(
        `the volume ${name} exists on ${formatSortedNames(different.map(({ hostname }) => hostname))} with another driver or other options, and docker does not change it`,
      );
    const isVerified =
      unreadable.length === 0 &&
      !name.includes('{{') &&
      found.every((copy) => matchesSettings(copy, desired));
    return !isVerified && before && !isDeepStrictEqual(before, desired)
      ? warn(`nodes that have the volume ${name} keep it as it was made, with its earlier options`)
      : [];
  });
  return warnings.flat();
};
