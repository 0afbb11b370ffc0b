// A three-way merge of the user's edits to a service with concurrent changes by others, so that neither is
// lost.
import type { EnvVariable, ServiceDraft } from './draft.ts';
import { type FieldCodec, fieldCodecs, splitLines } from './field-codecs.ts';
import { optionGroups, type ServiceOption } from './options.ts';

/**
 * `base` is the value that the form started with, `local` the user's edit, and `remote` the server's current
 * value.
 */
type MergeInput<Value> = { base: Value; local: Value; remote: Value };

/** @param getKey identifies an item. If both sides have an item with the same key, the user's edit wins. */
const mergeItems = <Item>(
  { base, local, remote }: MergeInput<readonly Item[]>,
  getKey: (item: Item) => string,
  toText: (item: Item) => string,
): Item[] => {
  const without = (items: readonly Item[], others: readonly Item[]): Item[] => {
    const texts = new Set(others.map(toText));
    return items.filter((item) => !texts.has(toText(item)));
  };
  const edited = new Map(without(local, base).map((item) => [getKey(item), item]));
  const removed = new Set(without(base, local).map(toText));
  const merged = remote.flatMap((item) => {
    const editedItem = edited.get(getKey(item));
    edited.delete(getKey(item));
    return editedItem ?? (removed.has(toText(item)) ? [] : item);
  });
  return [...merged, ...edited.values()];
};

const mergeOptionText = (
  { base, local, remote }: MergeInput<string>,
  { kind, isOrdered }: ServiceOption,
): string => {
  if (local === base) return remote;
  if (remote === base || isOrdered || !(fieldCodecs[kind] as FieldCodec).isList) return local;
  const getKey = (line: string): string => (kind === 'labels' ? (line.split('=')[0] ?? line) : line);
  const lines = { base: splitLines(base), local: splitLines(local), remote: splitLines(remote) };
  return mergeItems(lines, getKey, String).join('\n');
};

/** Rows keep their ids, so the focused input keeps its cursor. */
const mergeEnv = (env: MergeInput<readonly EnvVariable[]>): EnvVariable[] => {
  const getKey = ({ id, name }: EnvVariable): string => name.trim() || `row ${id}`;
  const ids = new Map(env.local.map((row) => [getKey(row), row.id]));
  const nextId = Math.max(-1, ...ids.values()) + 1;
  return mergeItems(env, getKey, ({ name, value }) => `${name}=${value}`).map((row, index) => ({
    ...row,
    id: ids.get(getKey(row)) ?? nextId + index,
  }));
};

export const mergeDrafts = ({ base, local, remote }: MergeInput<ServiceDraft>): ServiceDraft => ({
  texts: Object.fromEntries(
    optionGroups.flatMap(({ options }) =>
      options.map((option) => {
        const [baseText = '', localText = '', remoteText = ''] = [base, local, remote].map(
          ({ texts }) => texts[option.path],
        );
        return [
          option.path,
          mergeOptionText({ base: baseText, local: localText, remote: remoteText }, option),
        ];
      }),
    ),
  ),
  env: mergeEnv({ base: base.env, local: local.env, remote: remote.env }),
});
