// `--mount`, as docker reads it: https://docs.docker.com/reference/cli/docker/service/create/#mount
import { resolve } from 'node:path';
import { parseSize } from '../../stack-file/form.ts';
import { type Draft, put } from './draft.ts';
import { parseBool, readFields } from './fields.ts';

export type Mount = Draft & { Type: string; Target?: string; Source?: string; ReadOnly?: boolean };

/** Whose mounts have which options. */
const owners = { VolumeOptions: 'volume', BindOptions: 'bind', TmpfsOptions: 'tmpfs', ImageOptions: 'image' };

const recursion: Readonly<Record<string, string | null>> = {
  enabled: null,
  disabled: 'NonRecursive',
  writable: 'ReadOnlyNonRecursive',
  readonly: 'ReadOnlyForceRecursive',
};

/** @throws Error */
export const parseMount = (text: string): Mount => {
  const mount: Mount = { Type: 'volume' };
  const at =
    (path: string, parse: (value: string) => unknown = (value) => value) =>
    (value: string) =>
      put(mount, path, parse(value));
  /** `a=b` is one more entry of a map. */
  const into = (path: string) => (value: string) => {
    const [, key = '', rest = ''] = /^([^=]*)=?(.*)$/s.exec(value) ?? [];
    if (key !== '') put(mount, path, { ...Object(mapOf(mount, path)), [key]: rest });
  };
  const source = at('Source', (value) => (value.startsWith('.') ? resolve(value) : value));
  const target = at('Target');
  const readOnly = at('ReadOnly', (value) => parseBool(value) || undefined);
  readFields(
    text,
    {
      type: at('Type', (value) => value.toLowerCase()),
      source,
      src: source,
      target,
      dst: target,
      destination: target,
      readonly: readOnly,
      ro: readOnly,
      consistency: at('Consistency', (value) => value.toLowerCase()),
      'bind-propagation': at('BindOptions.Propagation', (value) => value.toLowerCase()),
      'bind-nonrecursive': at('BindOptions.NonRecursive', parseBool),
      'bind-recursive': (value) => {
        const option = recursion[value];
        if (option === undefined)
          throw new Error(`bind-recursive=${value}: use ${Object.keys(recursion).join(', ')}`);
        if (option) put(mount, `BindOptions.${option}`, true);
      },
      'volume-subpath': at('VolumeOptions.Subpath'),
      'volume-nocopy': at('VolumeOptions.NoCopy', parseBool),
      'volume-label': into('VolumeOptions.Labels'),
      'volume-driver': at('VolumeOptions.DriverConfig.Name'),
      'volume-opt': into('VolumeOptions.DriverConfig.Options'),
      'image-subpath': at('ImageOptions.Subpath'),
      'tmpfs-size': at('TmpfsOptions.SizeBytes', parseSize),
      'tmpfs-mode': at('TmpfsOptions.Mode', (value) => {
        if (!/^[0-7]+$/.test(value)) throw new Error(`tmpfs-mode=${value} is not an octal number`);
        return Number.parseInt(value, 8);
      }),
    },
    (name) => (['readonly', 'ro', 'volume-nocopy', 'bind-nonrecursive'].includes(name) ? 'true' : null),
  );
  check(mount);
  return mount;
};

const mapOf = (mount: Mount, path: string): unknown =>
  path.split('.').reduce<unknown>((value, key) => (value as Draft | undefined)?.[key], mount);

const check = ({ Type, Target, ReadOnly, BindOptions, ...mount }: Mount): void => {
  if (!Type) throw new Error('type is required, such as type=volume');
  if (!Target) throw new Error('target is required, such as target=/data');
  for (const [options, type] of Object.entries(owners))
    if ((options === 'BindOptions' ? BindOptions : mount[options]) && Type !== type)
      throw new Error(`${type}-… options do not apply to a mount of type ${Type}`);
  const { ReadOnlyNonRecursive, ReadOnlyForceRecursive, Propagation } = Object(BindOptions) as Draft;
  if ((ReadOnlyNonRecursive || ReadOnlyForceRecursive) && !ReadOnly)
    throw new Error('this bind-recursive needs readonly');
  if (ReadOnlyForceRecursive && Propagation !== 'rprivate')
    throw new Error('bind-recursive=readonly needs bind-propagation=rprivate');
};
