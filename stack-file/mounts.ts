// Converts a service's volumes to Docker mounts:
// https://github.com/docker/cli/blob/master/cli/compose/convert/volume.go
import {
  type ConversionContext,
  type Json,
  omitEmpty,
  omitEmptyMap,
  toScopedName,
  withNamespace,
} from './conversion.ts';
import type { Volume } from './file-schema.ts';
import type { Path } from './value.ts';
import type { ServiceVolume } from './volume.ts';

/** The option groups that each mount type allows. */
const optionKeysByType: Record<string, readonly string[]> = {
  volume: ['volume'],
  bind: ['bind'],
  tmpfs: ['tmpfs'],
  npipe: ['bind'],
  cluster: [],
  image: [],
};

/** The options that all mounts of a volume have in common. They are converted once, because they can be large. */
type SharedOptions = { options: Json; valueCount: number };
const sharedOptions = new WeakMap<Volume, SharedOptions>();

const toSharedOptions = (
  context: ConversionContext,
  { labels, driver, driver_opts }: Volume,
): SharedOptions => ({
  options: {
    Labels: withNamespace(context, labels),
    DriverConfig:
      driver || driver_opts !== undefined
        ? omitEmpty({ Name: driver, Options: omitEmptyMap(driver_opts) })
        : undefined,
  },
  valueCount: Object.keys({ ...labels, ...driver_opts }).length,
});

const toVolumeOptions = (
  context: ConversionContext,
  { volume: options }: ServiceVolume,
  declared: Volume,
): Json => {
  const copyOptions = { NoCopy: options?.nocopy, Subpath: options?.subpath };
  if (declared.external?.external) return omitEmpty(copyOptions);
  const shared = sharedOptions.get(declared) ?? toSharedOptions(context, declared);
  sharedOptions.set(declared, shared);
  // Each mount repeats them in the spec.
  context.budget.spend('values', shared.valueCount);
  return omitEmpty({ ...copyOptions, ...shared.options });
};

export const toMount = (
  context: ConversionContext,
  serviceVolume: ServiceVolume,
  volumes: Record<string, Volume>,
  path: Path,
): Json => {
  const type = serviceVolume.type || 'volume';
  const { source, target, read_only, consistency, bind, tmpfs } = serviceVolume;
  const allowedKeys = optionKeysByType[type];
  if (!allowedKeys) {
    context.report(path, `the type ${type} is unknown; use volume, bind, tmpfs, npipe, cluster or image`);
    return {};
  }
  for (const optionKey of ['volume', 'bind', 'tmpfs'] as const)
    if (serviceVolume[optionKey] && !allowedKeys.includes(optionKey))
      context.report(path, `${optionKey} options do not fit the type ${type}`);
  if (!source && !['volume', 'tmpfs'].includes(type)) context.report(path, `the type ${type} needs a source`);
  if (source && type === 'tmpfs') context.report(path, 'the type tmpfs has no source');
  const mount = { Type: type, Source: source, Target: target, ReadOnly: read_only, Consistency: consistency };
  if (type === 'tmpfs')
    return omitEmpty({ ...mount, TmpfsOptions: tmpfs && omitEmpty({ SizeBytes: tmpfs.size }) });
  if (type === 'bind' || type === 'npipe')
    return omitEmpty({ ...mount, BindOptions: bind && omitEmpty({ Propagation: bind.propagation }) });
  if (type === 'image' || !source) return omitEmpty(mount);
  const isGroup = type === 'cluster' && source.startsWith('group:');
  const declared = Object.hasOwn(volumes, source) ? volumes[source] : undefined;
  if (!declared && !isGroup) {
    context.report(path, `undefined volume ${JSON.stringify(source)}; declare it under volumes: at the top`);
    return {};
  }
  const Source = isGroup ? source : toScopedName(context, source, declared);
  if (type === 'cluster') return omitEmpty({ ...mount, Source, ClusterOptions: {} });
  return omitEmpty({
    ...mount,
    Source,
    VolumeOptions: toVolumeOptions(context, serviceVolume, declared ?? {}),
  });
};
