// Parses `--mount` as Docker does: https://docs.docker.com/reference/cli/docker/service/create/#mount
import { resolve } from 'node:path';
import { parseSize } from '../../stack-file/string-formats.ts';
import { parseBool, parseCsvFields } from './csv-fields.ts';
import { type SpecDraft, setAtPath } from './draft.ts';

export type Mount = SpecDraft & { Type: string; Target?: string; Source?: string; ReadOnly?: boolean };

/** The mount type that each group of options applies to. */
const mountTypeByOptions = {
  VolumeOptions: 'volume',
  BindOptions: 'bind',
  TmpfsOptions: 'tmpfs',
  ImageOptions: 'image',
};

const bindRecursiveOptions: Readonly<Record<string, string | null>> = {
  enabled: null,
  disabled: 'NonRecursive',
  writable: 'ReadOnlyNonRecursive',
  readonly: 'ReadOnlyForceRecursive',
};

/** @throws Error */
export const parseMount = (text: string): Mount => {
  const mount: Mount = { Type: 'volume' };
  const setField =
    (path: string, parse: (value: string) => unknown = (value) => value) =>
    (value: string) =>
      setAtPath(mount, path, parse(value));
  /** Adds `a=b` as an entry to the map at a path. */
  const addMapEntry = (path: string) => (value: string) => {
    const [, key = '', rest = ''] = /^([^=]*)=?(.*)$/s.exec(value) ?? [];
    if (key !== '') setAtPath(mount, path, { ...Object(getField(mount, path)), [key]: rest });
  };
  const source = setField('Source', (value) => (value.startsWith('.') ? resolve(value) : value));
  const target = setField('Target');
  const readOnly = setField('ReadOnly', (value) => parseBool(value) || undefined);
  parseCsvFields(
    text,
    {
      type: setField('Type', (value) => value.toLowerCase()),
      source,
      src: source,
      target,
      dst: target,
      destination: target,
      readonly: readOnly,
      ro: readOnly,
      consistency: setField('Consistency', (value) => value.toLowerCase()),
      'bind-propagation': setField('BindOptions.Propagation', (value) => value.toLowerCase()),
      'bind-nonrecursive': setField('BindOptions.NonRecursive', parseBool),
      'bind-recursive': (value) => {
        const option = bindRecursiveOptions[value];
        if (option === undefined)
          throw new Error(`bind-recursive=${value}: use ${Object.keys(bindRecursiveOptions).join(', ')}`);
        if (option) setAtPath(mount, `BindOptions.${option}`, true);
      },
      'volume-subpath': setField('VolumeOptions.Subpath'),
      'volume-nocopy': setField('VolumeOptions.NoCopy', parseBool),
      'volume-label': addMapEntry('VolumeOptions.Labels'),
      'volume-driver': setField('VolumeOptions.DriverConfig.Name'),
      'volume-opt': addMapEntry('VolumeOptions.DriverConfig.Options'),
      'image-subpath': setField('ImageOptions.Subpath'),
      'tmpfs-size': setField('TmpfsOptions.SizeBytes', parseSize),
      'tmpfs-mode': setField('TmpfsOptions.Mode', (value) => {
        if (!/^[0-7]+$/.test(value)) throw new Error(`tmpfs-mode=${value} is not an octal number`);
        return Number.parseInt(value, 8);
      }),
    },
    (name) => (['readonly', 'ro', 'volume-nocopy', 'bind-nonrecursive'].includes(name) ? 'true' : null),
  );
  validateMount(mount);
  return mount;
};

const getField = (mount: Mount, path: string): unknown =>
  path.split('.').reduce<unknown>((value, key) => (value as SpecDraft | undefined)?.[key], mount);

const validateMount = ({ Type, Target, ReadOnly, BindOptions, ...mount }: Mount): void => {
  if (!Type) throw new Error('type is required, such as type=volume');
  if (!Target) throw new Error('target is required, such as target=/data');
  for (const [options, type] of Object.entries(mountTypeByOptions))
    if ((options === 'BindOptions' ? BindOptions : mount[options]) && Type !== type)
      throw new Error(`${type}-… options do not apply to a mount of type ${Type}`);
  const { ReadOnlyNonRecursive, ReadOnlyForceRecursive, Propagation } = Object(BindOptions) as SpecDraft;
  if ((ReadOnlyNonRecursive || ReadOnlyForceRecursive) && !ReadOnly)
    throw new Error('this bind-recursive needs readonly');
  if (ReadOnlyForceRecursive && Propagation !== 'rprivate')
    throw new Error('bind-recursive=readonly needs bind-propagation=rprivate');
};
