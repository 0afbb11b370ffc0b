// How values of a service are written in fields of a form. A list has one item on each line.
import type { ServiceOptionsQuery } from '../../generated/documents.ts';

type Service = NonNullable<ServiceOptionsQuery['service']>;

export type Kind = {
  /** Undefined: it is not understood. */
  read: (text: string) => unknown;
  write: (value: never) => string;
  /** Such as. */
  example?: string;
  isList?: boolean;
};

const lines = <Item>(
  read: (line: string) => unknown,
  write: (item: Item) => string,
  example?: string,
): Kind => ({
  read: (text) => {
    const items = linesOf(text).map(read);
    return items.includes(undefined) ? undefined : items;
  },
  write: (items: readonly Item[]) => items.map(write).join('\n'),
  isList: true,
  ...(example !== undefined && { example }),
});

export const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);

const numberOf = (text: string): number | undefined =>
  /^\d+(\.\d+)?$/.test(text.trim()) ? Number(text) : undefined;

const mebibyte = 1_048_576;

/** `443:8443/tcp host`. */
const port = /^(?:(\d+):)?(\d+)(?:\/(tcp|udp|sctp))?(?:\s+(host))?$/i;
/** `cache:/var/cache:ro`, or a host folder in the place of the volume. */
const mount = /^(?:(.+?):)?(\/[^:]*)(:ro)?$/;
/** `key`, `key /run/key`, or with owner and mode. */
const file = /^(\S+)(?:\s+(\S+))?(?:\s+(\d+):(\d+)\s+([0-7]{3,4}))?$/;

export const portText = ({ published, target, protocol, mode }: Service['ports'][number]): string =>
  `${published === null ? '' : `${published}:`}${target}${protocol.toUpperCase() === 'TCP' ? '' : `/${protocol.toLowerCase()}`}${mode.toUpperCase() === 'HOST' ? ' host' : ''}`;

export const mountText = ({ type, source, target, readOnly }: Service['mounts'][number]): string =>
  `${type.toUpperCase() === 'TMPFS' ? 'tmpfs:' : source ? `${source}:` : ''}${target}${readOnly ? ':ro' : ''}`;

export const fileText = ({ name, fileName, uid, gid, mode }: Service['secrets'][number]): string =>
  `${name} ${fileName ?? name}${mode === null ? '' : ` ${uid ?? 0}:${gid ?? 0} ${mode.toString(8).padStart(4, '0')}`}`;

export const labelText = ({ key, value }: Service['labels'][number]): string =>
  value === '' ? key : `${key}=${value}`;

export const kinds = {
  text: { read: (text) => text.trim(), write: String },
  number: { read: numberOf, write: String, example: '2' },
  mebibytes: {
    read: (text) => {
      const count = numberOf(text);
      return count === undefined ? undefined : Math.round(count * mebibyte);
    },
    write: (count: number) => String(count / mebibyte),
    example: '256',
  },
  lines: lines<string>((line) => line, String),
  labels: lines((line) => {
    const [key = '', ...value] = line.split('=');
    return key === '' ? undefined : { key, value: value.join('=') };
  }, labelText),
  ports: lines(
    (line) => {
      const [, published, target, protocol = 'tcp', host] = port.exec(line) ?? [];
      if (!target) return undefined;
      return {
        published: published ? Number(published) : null,
        target: Number(target),
        protocol: protocol.toUpperCase(),
        mode: host ? 'HOST' : 'INGRESS',
      };
    },
    portText,
    '443:8443, 53:53/udp, 8080 for a port that Docker chooses, or 80:80 host for nodes with a task alone',
  ),
  mounts: lines(
    (line) => {
      const [, source, target, readOnly] = mount.exec(line) ?? [];
      if (!target) return undefined;
      const type = source === 'tmpfs' ? 'TMPFS' : source?.startsWith('/') ? 'BIND' : 'VOLUME';
      return {
        type,
        target,
        readOnly: readOnly !== undefined,
        source: type === 'TMPFS' ? null : (source ?? null),
      };
    },
    mountText,
    'cache:/var/cache, /srv/data:/data:ro, or tmpfs:/tmp',
  ),
  files: lines(
    (line) => {
      const [, ref, fileName = null, uid = null, gid = null, mode] = file.exec(line) ?? [];
      if (!ref) return undefined;
      return { ref, fileName, uid, gid, mode: mode ? Number.parseInt(mode, 8) : null };
    },
    fileText,
    'card-key, card-key key.pem, or card-key key.pem 1000:1000 0400',
  ),
} satisfies Record<string, Kind>;
