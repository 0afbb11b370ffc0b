// Formats the values of a service as a stack file writes them. Deployments record Docker's spelling
// (`TargetPort`), and changes of one service record the API's (`target`).
import { formatBytes } from '../format-bytes.ts';
import { isObject, type Json } from '../json.ts';

export const formatJson = (value: unknown): string =>
  typeof value === 'string' ? value : JSON.stringify(value);

const listOptions = (options: Json): string[] =>
  Object.entries(options).flatMap(([key, value]) => {
    if (isObject(value)) return listOptions(value);
    const isImplied = value == null || value === false || key === 'com.docker.stack.namespace';
    return isImplied ? [] : [`${key}=${formatJson(value)}`];
  });

/** Appends what the short syntax cannot express, because it may be what changed. */
const withOptions = (text: string, options: Json): string => {
  const list = listOptions(options);
  return list.length === 0 ? text : `${text} (${list.join(', ')})`;
};

const omitDefault = (value: unknown, ...defaults: unknown[]): unknown =>
  defaults.includes(value) ? null : value;

const formatMount = (mount: Json): string => {
  const {
    Type,
    Source,
    Target,
    ReadOnly,
    type = Type,
    source = Source,
    target = Target,
    readOnly = ReadOnly,
    ...options
  } = mount;
  const text = [source, target, readOnly && 'ro'].filter(Boolean).join(':');
  return withOptions(text, { type: omitDefault(type, 'bind', 'volume'), ...options });
};

const formatPort = (port: Json): string => {
  const { published = port.PublishedPort, target = port.TargetPort } = port;
  const { protocol = port.Protocol, mode = port.PublishMode } = port;
  const suffix = omitDefault(protocol, 'tcp') ? `/${protocol}` : '';
  return withOptions(`${published ? `${published}:` : ''}${target}${suffix}`, {
    mode: omitDefault(mode, 'ingress'),
  });
};

const formatFileReference = (reference: Json): string => {
  const file = isObject(reference.File) ? reference.File : {};
  const { name = reference.SecretName ?? reference.ConfigName, fileName = file.Name } = reference;
  const { uid = file.UID, gid = file.GID, mode = file.Mode } = reference;
  return withOptions(String(name), {
    target: omitDefault(fileName, name),
    uid: omitDefault(uid, '0'),
    gid: omitDefault(gid, '0'),
    mode: typeof mode === 'number' && mode !== 0o444 ? `0${mode.toString(8)}` : null,
  });
};

const itemFormatters = new Map<string, (item: Json) => string>([
  ['Mounts', formatMount],
  ['Ports', formatPort],
  ['Secrets', formatFileReference],
  ['Configs', formatFileReference],
  [
    'Networks',
    ({ Target, Aliases, ...options }) =>
      withOptions(String(Target), { aliases: Array.isArray(Aliases) ? Aliases.join(' ') : null, ...options }),
  ],
]);

/** In these lists, an item means nothing without the others. */
export const isCommandField = (field: string): boolean =>
  /^(Entrypoint|Command|Healthcheck\.Test)$/.test(field);

const quoteArgument = (word: string): string => (/^[^\s'"\\]+$/.test(word) ? word : JSON.stringify(word));

const nanosecondFields =
  /^(StopGracePeriod|Spec\.\w+\.(HeartbeatPeriod|NodeCertExpiry)|(Healthcheck|RestartPolicy|UpdateConfig|RollbackConfig)\.(Delay|Monitor|Window|Timeout|Interval|Start\w+))$/;

export const formatSpecValue = (field: string, value: unknown): string => {
  if (Array.isArray(value))
    return isCommandField(field)
      ? value.map(formatJson).map(quoteArgument).join(' ')
      : value.map((item) => formatSpecValue(field, item)).join(', ');
  if (isObject(value)) return (itemFormatters.get(field) ?? formatJson)(value);
  if (typeof value === 'number' && field.startsWith('Memory ')) return formatBytes(value);
  if (typeof value === 'number' && nanosecondFields.test(field)) return `${value / 1e9}s`;
  if (field === 'Availability' || field === 'Role') return formatJson(value).toLowerCase();
  return value === '' ? '""' : formatJson(value);
};
