// Volumes of a service as Docker's mounts: https://github.com/docker/cli/blob/master/cli/compose/convert/volume.go
import { type Converting, filled, filledMap, type Json, nameOf, withNamespace } from './converting.ts';
import type { Volume } from './file-shape.ts';
import type { Path } from './value.ts';
import type { Mounted } from './volume.ts';

/** The parts of a volume that say more of one type. */
const fitting: Record<string, readonly string[]> = {
  volume: ['volume'],
  bind: ['bind'],
  tmpfs: ['tmpfs'],
  npipe: ['bind'],
  cluster: [],
  image: [],
};

const optionsOfVolume = (converting: Converting, { volume: own }: Mounted, declared: Volume): Json => {
  const copying = { NoCopy: own?.nocopy, Subpath: own?.subpath };
  if (declared.external?.external) return filled(copying);
  // Each mount gets a copy of the volume's labels and options.
  converting.budget.spend('values', Object.keys({ ...declared.labels, ...declared.driver_opts }).length);
  const hasDriver = Boolean(declared.driver) || declared.driver_opts !== undefined;
  return filled({
    ...copying,
    Labels: withNamespace(converting, declared.labels),
    DriverConfig: hasDriver
      ? filled({ Name: declared.driver, Options: filledMap(declared.driver_opts) })
      : undefined,
  });
};

export const mountOf = (
  converting: Converting,
  mounted: Mounted,
  volumes: Record<string, Volume>,
  at: Path,
): Json => {
  const type = mounted.type || 'volume';
  const { source, target, read_only, consistency, bind, tmpfs } = mounted;
  const parts = fitting[type];
  if (!parts) {
    converting.tell(at, `the type ${type} is unknown; use volume, bind, tmpfs, npipe, cluster or image`);
    return {};
  }
  for (const part of ['volume', 'bind', 'tmpfs'] as const)
    if (mounted[part] && !parts.includes(part))
      converting.tell(at, `${part} options do not fit the type ${type}`);
  if (!source && !['volume', 'tmpfs'].includes(type)) converting.tell(at, `the type ${type} needs a source`);
  if (source && type === 'tmpfs') converting.tell(at, 'the type tmpfs has no source');
  const mount = { Type: type, Source: source, Target: target, ReadOnly: read_only, Consistency: consistency };
  if (type === 'tmpfs') return filled({ ...mount, TmpfsOptions: tmpfs && filled({ SizeBytes: tmpfs.size }) });
  if (type === 'bind' || type === 'npipe')
    return filled({ ...mount, BindOptions: bind && filled({ Propagation: bind.propagation }) });
  if (type === 'image' || !source) return filled(mount);
  const isGroup = type === 'cluster' && source.startsWith('group:');
  const declared = Object.hasOwn(volumes, source) ? volumes[source] : undefined;
  if (!declared && !isGroup) {
    converting.tell(at, `undefined volume ${JSON.stringify(source)}; declare it under volumes: at the top`);
    return {};
  }
  const Source = isGroup ? source : nameOf(converting, source, declared);
  if (type === 'cluster') return filled({ ...mount, Source, ClusterOptions: {} });
  return filled({ ...mount, Source, VolumeOptions: optionsOfVolume(converting, mounted, declared ?? {}) });
};
