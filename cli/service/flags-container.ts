// The flags for a service's containers: command, user, mounts, secrets, DNS and so on.
import { isIP } from 'node:net';
import { splitShellWords } from '../../stack-file/string-formats.ts';
import { asText } from '../values.ts';
import { capabilityFlags } from './capabilities.ts';
import { containerSpecPath, getListAtPath, type SpecDraft, setAtPath } from './draft.ts';
import { createListFlags, createMapFlags, type Flag, parseSwitch, singleValueFlag } from './flag.ts';
import { type Mount, parseMount } from './mount.ts';
import { type File, parseFileReference, parseUlimit, type Ulimit } from './parse-flag-values.ts';
import { parseInteger, parseNanoseconds } from './units.ts';

/** If the flag is repeated, each value is one argument. A single value is split as a shell would. */
const createCommandFlag = (name: string, path: string, scope: Pick<Flag, 'onlyFor'>, help: string): Flag => ({
  name,
  ...scope,
  value: '<words>',
  repeatable: true,
  help,
  change: (draft, texts) =>
    setAtPath(draft, path, texts.length > 1 ? texts : splitShellWords(texts[0] ?? '')),
});

const sortBy =
  <Entry>(getKey: (entry: Entry) => string) =>
  (list: Entry[]): Entry[] =>
    list.toSorted((a, b) => (getKey(a) < getKey(b) ? -1 : getKey(a) > getKey(b) ? 1 : 0));

const mountFlags = createListFlags<Mount>({
  create: 'mount',
  replaces: true,
  value: '<mount>',
  removeValue: '<target>',
  help: 'mount, such as type=volume,source=data,target=/data[,readonly]',
  at: `${containerSpecPath}.Mounts`,
  parse: (text) => [parseMount(text)],
  add: (current, added) => [
    ...added,
    ...current.filter(({ Target }) => !added.some((mount) => mount.Target === Target)),
  ],
  remove: (current, targets) => current.filter(({ Target }) => !targets.includes(Target ?? '')),
  removesLast: true,
  sorted: sortBy(({ Source = '', Target = '' }) => `${Source}\0${Target}`),
});

const createFileFlags = (kind: 'Secret' | 'Config'): Flag[] =>
  createListFlags<File>({
    create: kind.toLowerCase(),
    replaces: true,
    value: `<${kind.toLowerCase()}>`,
    removeValue: '<name>',
    help: `${kind.toLowerCase()} as a file: NAME, or source=NAME,target=FILE,uid=0,gid=0,mode=0400`,
    at: `${containerSpecPath}.${kind}s`,
    parse: parseFileReference(kind),
    remove: (current, names) => current.filter((file) => !names.includes(String(file[`${kind}Name`]))),
  });

const ulimitFlags = createListFlags<Ulimit>({
  create: 'ulimit',
  value: '<name=soft[:hard]>',
  removeValue: '<name>',
  help: 'ulimit, such as nofile=1024:2048',
  at: `${containerSpecPath}.Ulimits`,
  parse: parseUlimit,
  add: (current, added) => [
    ...current.filter(({ Name }) => !added.some((ulimit) => ulimit.Name === Name)),
    ...added,
  ],
  remove: (current, names) =>
    current.filter(({ Name }) => !names.some((name) => name.split('=')[0] === Name)),
  sorted: sortBy(({ Name }) => Name),
});

const parseIpAddress = (text: string): string => {
  const bare = text.trim().replace(/^\[(.*)\]$/, '$1');
  if (isIP(bare) === 0) throw new Error(`${JSON.stringify(text)} is not an IP address`);
  return bare;
};

const createDnsFlags = (
  name: string,
  field: string,
  value: string,
  help: string,
  parse = (text: string) => text,
): Flag[] =>
  createListFlags<string>({
    create: name,
    value,
    removeValue: value,
    help,
    at: `${containerSpecPath}.DNSConfig.${field}`,
    parse: (text) => [parse(text)],
    add: (current, added) => [...new Set([...current, ...added])],
    removesLast: true,
    sorted: sortBy((text) => text),
  });

/** Converts `name:address` to a line of /etc/hosts. */
const parseHostEntry = (text: string): string[] => {
  const [, name, ip = ''] = /^([^:=\s]+)[:=](.+)$/.exec(text) ?? [];
  if (name === undefined) throw new Error(`${JSON.stringify(text)} must be NAME:ADDRESS`);
  return [`${ip === 'host-gateway' ? ip : parseIpAddress(ip)} ${name}`];
};

/**
 * Removes the name from all lines, or only from those with the specified address. A line without names is
 * dropped.
 */
const withoutHost = (lines: readonly string[], text: string): string[] => {
  const [, name, ip = ''] = /^([^:]*):?(.*)$/.exec(text) ?? [];
  return lines.flatMap((line) => {
    const [lineAddress = '', ...names] = line.split(/\s+/);
    const remaining = ip === '' || ip === lineAddress ? names.filter((alias) => alias !== name) : names;
    return remaining.length > 0 ? [[lineAddress, ...remaining].join(' ')] : [];
  });
};

const hostFlags = createListFlags<string>({
  create: 'host',
  value: '<name:address>',
  removeValue: '<name[:address]>',
  help: 'line of /etc/hosts',
  at: `${containerSpecPath}.Hosts`,
  parse: parseHostEntry,
  add: (current, added) => [...new Set([...current, ...added])],
  remove: (current, texts) => texts.reduce<string[]>(withoutHost, [...current]),
});

const applyCredentialSpec = (draft: SpecDraft, texts: readonly string[]): void => {
  const [, kind = '', name = ''] = /^(?:(config|file|registry):\/\/(.*))?$/.exec(texts.at(-1) ?? '') ?? [];
  if (texts.at(-1) !== '' && kind === '')
    throw new Error('must begin with config://, file:// or registry://');
  const path = `${containerSpecPath}.Privileges.CredentialSpec`;
  const configs = getListAtPath<File>(draft, `${containerSpecPath}.Configs`).filter(
    (config) => !config.Runtime || config.ConfigName === name,
  );
  const hasRuntimeConfig = configs.some((config) => config.Runtime);
  const field = { config: 'Config', file: 'File', registry: 'Registry' }[kind];
  const nextConfigs =
    kind === 'config' && !hasRuntimeConfig ? [...configs, { ConfigName: name, Runtime: {} }] : configs;
  setAtPath(draft, `${containerSpecPath}.Configs`, nextConfigs.length > 0 ? nextConfigs : undefined);
  setAtPath(draft, path, field && { [field]: name });
};

export const containerFlags: readonly Flag[] = [
  createCommandFlag('args', `${containerSpecPath}.Args`, { onlyFor: 'update' }, 'arguments of the command'),
  createCommandFlag('entrypoint', `${containerSpecPath}.Command`, {}, 'replace the entrypoint of the image'),
  singleValueFlag(
    'workdir',
    '<folder>',
    `${containerSpecPath}.Dir`,
    'working directory in the container',
    asText,
    'w',
  ),
  singleValueFlag(
    'user',
    '<user>',
    `${containerSpecPath}.User`,
    'user name or UID[:GID] in the container',
    asText,
    'u',
  ),
  ...createListFlags<string>({
    create: 'group',
    value: '<group>',
    removeValue: '<group>',
    help: 'supplementary group in the container',
    at: `${containerSpecPath}.Groups`,
    parse: (text) => [text],
    removesLast: true,
    sorted: sortBy((text) => text),
  }),
  singleValueFlag('hostname', '<name>', `${containerSpecPath}.Hostname`, 'hostname of the containers'),
  singleValueFlag(
    'init',
    undefined,
    `${containerSpecPath}.Init`,
    'run an init that forwards signals and reaps processes',
    parseSwitch,
  ),
  singleValueFlag('tty', undefined, `${containerSpecPath}.TTY`, 'allocate a pseudo-TTY', parseSwitch, 't'),
  singleValueFlag(
    'read-only',
    undefined,
    `${containerSpecPath}.ReadOnly`,
    'mount the root filesystem as read only',
    parseSwitch,
  ),
  singleValueFlag(
    'stop-signal',
    '<signal>',
    `${containerSpecPath}.StopSignal`,
    'signal to stop the container',
  ),
  singleValueFlag(
    'stop-grace-period',
    '<duration>',
    `${containerSpecPath}.StopGracePeriod`,
    'time to wait before force killing a container',
    parseNanoseconds,
  ),
  ...mountFlags,
  ...createFileFlags('Secret'),
  ...createFileFlags('Config'),
  ...createMapFlags(`${containerSpecPath}.Labels`, {
    create: 'container-label',
    replaces: true,
    help: 'container label',
  }),
  ...createMapFlags(`${containerSpecPath}.Sysctls`, { create: 'sysctl', help: 'sysctl of the container' }),
  ...ulimitFlags,
  ...capabilityFlags,
  singleValueFlag(
    'oom-score-adj',
    '<number>',
    `${containerSpecPath}.OomScoreAdj`,
    'preference of the kernel when memory runs out: -1000 to 1000',
    parseInteger,
  ),
  singleValueFlag('isolation', '<mode>', `${containerSpecPath}.Isolation`, 'isolation mode, only on Windows'),
  {
    name: 'credential-spec',
    value: '<spec>',
    help: 'credentials for a managed service account, only on Windows: config://…, file://… or registry://…',
    change: applyCredentialSpec,
  },
];

export const dnsFlags: readonly Flag[] = [
  ...createDnsFlags('dns', 'Nameservers', '<address>', 'DNS server', parseIpAddress),
  ...createDnsFlags('dns-search', 'Search', '<domain>', 'DNS search domain'),
  ...createDnsFlags('dns-option', 'Options', '<option>', 'DNS option'),
  ...hostFlags,
];
