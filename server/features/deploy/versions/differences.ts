// Compares the contents of two versions.
import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { diffValues } from '../../../platform/changes.ts';
import type { Change } from '../../../platform/events/event.ts';
import { withEngineDefaults } from '../../../swarm/services/plan/engine-defaults.ts';
import { flattenSpec } from '../../../swarm/services/plan/flatten-spec.ts';
import type { VersionContent } from '../../../swarm/versions/version.ts';

export const differenceKinds = ['SERVICE', 'NETWORK', 'SECRET', 'CONFIG', 'FILE', 'VARIABLE'] as const;

export type VersionDifference = {
  kind: (typeof differenceKinds)[number];
  name: string;
  change: 'ADDED' | 'REMOVED' | 'CHANGED';
  changes: Change[];
  oldText: string | null;
  newText: string | null;
};

/** `text` is null where it is hidden, binary or not stored. */
type Item = { name: string; fields?: Json; text?: string | null; value?: StoredValue };
type StoredValue = { id: string | null; data?: string | null };

/** Deployments reuse the names of removed secrets and configs. Without the data, only the id shows that. */
const diffIds = (old: StoredValue | undefined, next: StoredValue | undefined): Change[] => {
  if (!old?.id || !next?.id || (old.data != null && old.data === next.data)) return [];
  return diffValues(old.id, next.id, 'ID');
};

/** Returns null for binary data. */
export const decodeText = (base64: string | null): string | null => {
  if (base64 === null) return null;
  const bytes = Buffer.from(base64, 'base64');
  const text = bytes.toString('utf8');
  return !text.includes('\0') && Buffer.from(text).equals(bytes) ? text : null;
};

/** Unlike a deployment plan, this shows a variable's value without its name, and shows forced restarts. */
const toServiceFields = (spec: ServiceSpec, networkName: (target: string) => string): Json => {
  const { Env, ...fields } = flattenSpec(withEngineDefaults(spec, networkName));
  const values = Object.entries(Env).map(([name, variable]) => [name, variable.slice(`${name}=`.length)]);
  return { ...fields, ForceUpdate: spec.TaskTemplate?.ForceUpdate ?? 0, Env: Object.fromEntries(values) };
};

const diffItems = (
  kind: VersionDifference['kind'],
  before: readonly Item[],
  after: readonly Item[],
): VersionDifference[] => {
  const [oldItems, newItems] = [before, after].map(
    (items) => new Map(items.map((item) => [item.name, item])),
  );
  return [...new Set([...before, ...after].map(({ name }) => name))].flatMap((name): VersionDifference[] => {
    const [old, next] = [oldItems?.get(name), newItems?.get(name)];
    const [oldText, newText] = [old?.text ?? null, next?.text ?? null];
    if (!old || !next)
      return [{ kind, name, change: old ? 'REMOVED' : 'ADDED', changes: [], oldText, newText }];
    const hasOtherText = oldText !== null && newText !== null && oldText !== newText;
    const changes = [
      ...diffValues(old.fields ?? {}, next.fields ?? {}),
      ...(hasOtherText ? [] : diffIds(old.value, next.value)),
    ];
    return changes.length > 0 || hasOtherText
      ? [{ kind, name, change: 'CHANGED', changes, oldText, newText }]
      : [];
  });
};

/**
 * Files and variables are compared only if both versions have them.
 * @param clusterNetworks gives names to the network ids that the versions do not name themselves.
 */
export const diffVersions = (
  before: VersionContent,
  after: VersionContent,
  clusterNetworks: readonly { id: string; name: string }[],
): VersionDifference[] => {
  const names = new Map(
    [...clusterNetworks, ...before.networks, ...after.networks].map(({ id, name }) => [id, name]),
  );
  const networkName = (target: string): string => names.get(target) ?? target;
  const hasSources = before.source !== null && after.source !== null;
  const listItems = ({ services, networks, secrets, configs, source }: VersionContent) => {
    const { files = [], attachments = [], variables = [] } = (hasSources && source) || {};
    return {
      SERVICE: services.map(({ name, spec }) => ({ name, fields: toServiceFields(spec, networkName) })),
      NETWORK: networks,
      SECRET: secrets.map(({ name, id }) => ({ name, value: { id } })),
      CONFIG: configs.map(({ name, id, data }) => ({ name, text: decodeText(data), value: { id, data } })),
      FILE: [
        ...files.map(({ name, content }) => ({ name, text: content })),
        ...attachments.map(({ path, content }) => ({ name: path, text: decodeText(content) })),
      ],
      VARIABLE: variables.map(({ name, value }) => ({ name, text: value })),
    };
  };
  const [oldItems, newItems] = [listItems(before), listItems(after)];
  return differenceKinds.flatMap((kind) => diffItems(kind, oldItems[kind], newItems[kind]));
};
