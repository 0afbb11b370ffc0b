// Turns the changes of one object, from a plan or an audit record, into lines such as `Ports: 80:80 → 8080:80`.
import { isObject } from '../json.ts';
import { shortenDigest } from '../short-digest.ts';
import { capitalize } from '../wording.ts';
import { formatJson, formatSpecValue, isCommandField } from './spec-values.ts';

export type Change = { path: string; old: unknown; new: unknown };

/** A side is null if it has no value or a masked one. Of a list, the sides have only the items that differ. */
export type ValueChange = {
  field: string;
  kind: 'added' | 'removed' | 'changed';
  old: string | null;
  new: string | null;
};

const fieldNames: readonly (readonly [path: RegExp, name: string])[] = [
  [/^TaskTemplate\.ContainerSpec\.Labels/, 'ContainerLabels'],
  [/^TaskTemplate\.(ContainerSpec\.)?/, ''],
  [/^command$/i, 'Entrypoint'],
  [/^args$/i, 'Command'],
  [/^EndpointSpec\.Ports$/, 'Ports'],
  [/^approvals\..*/, 'Approval'],
  [/^networkNames$/, 'Networks'],
  [/^Placement\.Constraints$/, 'Constraints'],
  [/^(EndpointSpec\.Mode|endpointMode)$/, 'Endpoint mode'],
  [/^resources\.(Limits\.MemoryBytes|memoryLimitBytes)$/i, 'Memory limit'],
  [/^resources\.(Reservations\.MemoryBytes|memoryReservationBytes)$/i, 'Memory reservation'],
  [/^resources\.(Limits\.NanoCPUs|cpuLimit)$/i, 'CPU limit'],
  [/^resources\.(Reservations\.NanoCPUs|cpuReservation)$/i, 'CPU reservation'],
];

const toFieldName = (path: string): string =>
  capitalize(fieldNames.reduce((name, [pattern, replacement]) => name.replace(pattern, replacement), path));

/** These are the masks of shared/redact.ts, which is too large for the console's first load. */
const isMasked = (value: unknown): boolean => value === 'hidden' || value === '[redacted]';

const isAbsent = (value: unknown): boolean => value == null || (Array.isArray(value) && value.length === 0);

/** A service records its labels and the names of its variables as lists. Each entry becomes a change. */
const splitEntries = (change: Change): Change[] => {
  const [old, next] = [change.old ?? [], change.new ?? []];
  if (!/^(labels|containerLabels|env)$/.test(change.path) || !Array.isArray(old) || !Array.isArray(next))
    return [change];
  const toMap = (items: unknown[]): Map<unknown, unknown> =>
    new Map(
      items.map((item) => (isObject(item) ? [item.key, item.value] : [String(item).split('=')[0], 'hidden'])),
    );
  const [before, after] = [toMap(old), toMap(next)];
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((key) => before.get(key) !== after.get(key))
    .map((key) => ({ path: `${change.path}.${key}`, old: before.get(key), new: after.get(key) }));
};

const omitSharedItems = (list: unknown, other: unknown): unknown => {
  if (!Array.isArray(list) || !Array.isArray(other)) return list;
  const shared = new Set(other.map(formatJson));
  return list.filter((item) => !shared.has(formatJson(item)));
};

type Formatter = (value: unknown, other: unknown) => string;

/** Returns the formats of a field, from the shortest to the most exact. */
const listFormatters = (field: string, path: string): Formatter[] => {
  if (field === 'Image')
    return [(image) => String(image).replace(/@.*/, ''), (image) => shortenDigest(String(image))];
  if (path.endsWith('.NanoCPUs'))
    return [(value) => formatJson(typeof value === 'number' ? value / 1e9 : value)];
  const formatAll: Formatter = (value) => formatSpecValue(field, value);
  return isCommandField(field)
    ? [formatAll]
    : [(value, other) => formatSpecValue(field, omitSharedItems(value, other)), formatAll];
};

/** Uses the shortest format in which the sides differ, so that no change looks like none. */
const toValueChange = (change: Change): ValueChange => {
  const field = toFieldName(change.path);
  for (const format of [...listFormatters(field, change.path), formatJson]) {
    const old = isAbsent(change.old) ? null : format(change.old, change.new) || null;
    const next = isAbsent(change.new) ? null : format(change.new, change.old) || null;
    if (old === next) continue;
    if (old === null) return { field, kind: 'added', old, new: isMasked(next) ? null : next };
    if (next === null) return { field, kind: 'removed', old: isMasked(old) ? null : old, new: next };
    return { field, kind: 'changed', old, new: next };
  }
  return { field, kind: 'changed', old: null, new: null };
};

/** Docker derives these from the image. */
const imageDetails: readonly string[] = ['Labels.com.docker.stack.image', 'Placement.Platforms'];

/** Returns the changes with the image first, and without those that only repeat it. */
export const toValueChanges = (changes: readonly Change[]): ValueChange[] => {
  const hasNetworkNames = changes.some(({ path }) => path === 'networkNames');
  const all = changes
    .filter(({ path }) => !hasNetworkNames || path !== 'networks')
    .flatMap(splitEntries)
    .filter((change) => !isAbsent(change.old) || !isAbsent(change.new))
    .map(toValueChange);
  const images = all.filter(({ field }) => field === 'Image');
  if (images.length === 0) return all;
  return [...images, ...all.filter(({ field }) => field !== 'Image' && !imageDetails.includes(field))];
};

/** Returns `1 → 2`, `added 8080:80`, or only `changed` for a masked value. */
export const formatValues = ({ kind, old, new: next }: ValueChange): string =>
  old !== null && next !== null ? `${old} → ${next}` : [kind, old ?? next].filter(Boolean).join(' ');

export const formatValueChange = (change: ValueChange): string => `${change.field}: ${formatValues(change)}`;
