// Defines the flags of `service create` and `service update`. Each flag has a name and a function that
// changes the spec.
import { getListAtPath, getMapAtPath, type SpecDraft, setAtPath } from './draft.ts';

/** The raw values of each flag on the command line. */
export type FlagValues = ReadonlyMap<string, readonly string[]>;

export type Flag = {
  /** The flag's name in the Docker CLI, without the leading dashes. */
  name: string;
  short?: string;
  /** Restricts the flag to one command. By default it belongs to both. */
  onlyFor?: 'create' | 'update';
  /** The placeholder for the value. If omitted, the flag is a switch whose raw value is `true` or `false`. */
  value?: string;
  /** Whether the flag may be repeated. Otherwise the last value wins. */
  repeatable?: true;
  help: string;
  /** @throws Error for invalid values */
  change(draft: SpecDraft, texts: readonly string[], flagValues: FlagValues): void;
};

/** A help heading and its flags, in the order in which they are applied. */
export type FlagGroup = { title: string; flags: readonly Flag[] };

/** Creates a flag that sets one value at one path. */
export const singleValueFlag = (
  name: string,
  value: string | undefined,
  path: string,
  help: string,
  parse: (text: string) => unknown = (text) => text,
  short?: string,
): Flag => ({
  name,
  ...(short && { short }),
  ...(value !== undefined && { value }),
  help,
  change: (draft, texts) => setAtPath(draft, path, parse(texts.at(-1) ?? '')),
});

/**
 * The name, placeholder, field, help text and parser of a flag that shares a parent path with other flags.
 */
export type FlagDefinition = [
  name: string,
  value: string,
  part: string,
  help: string,
  parse: (text: string) => unknown,
];

/** @param prepare changes the spec before the flag is applied */
export const withPreparation = (
  prepare: (draft: SpecDraft, flagValues: FlagValues) => void,
  flag: Flag,
): Flag => ({
  ...flag,
  change: (draft, texts, flagValues) => {
    prepare(draft, flagValues);
    flag.change(draft, texts, flagValues);
  },
});

export const parseSwitch = (text: string): boolean => text === 'true';

type Texts = readonly string[];
type CollectionOptions<Value> = {
  create: string;
  /** The prefix of the update flags. */
  update?: string;
  short?: string;
  value: string;
  /** The placeholder for the value of --…-rm. */
  removeValue: string;
  help: string;
  /**
   * Released versions of skep also accept the create flag on update, where it replaces the whole collection.
   */
  replaces?: boolean;
  write(draft: SpecDraft, value: Value): void;
  read(draft: SpecDraft): Value;
  build(texts: Texts): Value;
  add(current: Value, texts: Texts): Value;
  remove(current: Value, texts: Texts): Value;
  /** Whether Docker applies removals after additions. By default they are applied first. */
  removesLast?: boolean;
};

/** Creates `--x` for create, and `--x-add` and `--x-rm` for update. */
const createCollectionFlags = <Value>(options: CollectionOptions<Value>): Flag[] => {
  const {
    create,
    update = create,
    short,
    value,
    removeValue,
    help,
    replaces = false,
    removesLast = false,
  } = options;
  const addFlag: Flag = {
    name: `${update}-add`,
    onlyFor: 'update',
    value,
    repeatable: true,
    help: `add or change: ${help}`,
    change: (draft, texts) => options.write(draft, options.add(options.read(draft), texts)),
  };
  const removeFlag: Flag = {
    name: `${update}-rm`,
    onlyFor: 'update',
    value: removeValue,
    repeatable: true,
    help: `remove: ${help}`,
    change: (draft, texts) => options.write(draft, options.remove(options.read(draft), texts)),
  };
  const replaceFlag: Flag = {
    name: create,
    ...(short && { short }),
    ...(!replaces && { onlyFor: 'create' as const }),
    value,
    repeatable: true,
    help,
    change: (draft, texts) => options.write(draft, options.build(texts)),
  };
  return [replaceFlag, ...(removesLast ? [addFlag, removeFlag] : [removeFlag, addFlag])];
};

type CommonCollectionOptions = Pick<
  CollectionOptions<never>,
  'create' | 'update' | 'short' | 'value' | 'removeValue' | 'help' | 'replaces' | 'removesLast'
>;

/**
 * @param sorted used on update. Docker keeps most lists sorted, so that the same entries do not cause new
 * tasks.
 */
export const createListFlags = <Entry>({
  at,
  parse,
  sorted = (list) => list,
  add = (current, added) => [...current, ...added],
  remove = (current, texts) => current.filter((entry) => !texts.includes(String(entry))),
  ...common
}: CommonCollectionOptions & {
  at: string;
  /** One value may produce several entries. */
  parse(text: string): readonly Entry[];
  sorted?(list: Entry[]): Entry[];
  add?(current: readonly Entry[], added: readonly Entry[]): Entry[];
  remove?(current: readonly Entry[], texts: Texts): Entry[];
}): Flag[] =>
  createCollectionFlags<Entry[]>({
    ...common,
    read: (draft) => getListAtPath<Entry>(draft, at),
    write: (draft, list) => setAtPath(draft, at, list.length > 0 ? list : undefined),
    build: (texts) => texts.flatMap(parse),
    add: (current, texts) => sorted(add(current, texts.flatMap(parse))),
    remove: (current, texts) => sorted(remove(current, texts)),
  });

/**
 * Parses `key=value`. A missing value is empty.
 * @throws Error
 */
export const parseKeyValue = (text: string): [string, string] => {
  const [, key = '', value = ''] = /^([^=]*)=?(.*)$/s.exec(text) ?? [];
  if (key.trim() === '') throw new Error(`${JSON.stringify(text)} has no name before =`);
  return [key, value];
};

export const createMapFlags = (
  path: string,
  common: Omit<CommonCollectionOptions, 'value' | 'removeValue'>,
): Flag[] => {
  const withEntries = (map: Record<string, string>, texts: Texts): Record<string, string> => ({
    ...map,
    ...Object.fromEntries(texts.map(parseKeyValue)),
  });
  return createCollectionFlags<Record<string, string>>({
    ...common,
    value: '<key[=value]>',
    removeValue: '<key>',
    read: (draft) => getMapAtPath(draft, path),
    write: (draft, map) => setAtPath(draft, path, map),
    build: (texts) => withEntries({}, texts),
    add: withEntries,
    remove: (map, texts) => {
      // Docker would look for a label named `key=value` and silently do nothing.
      const invalid = texts.find((text) => text.includes('=') && !Object.hasOwn(map, text));
      if (invalid !== undefined) throw new Error(`${JSON.stringify(invalid)}: give the key alone`);
      return Object.fromEntries(Object.entries(map).filter(([key]) => !texts.includes(key)));
    },
  });
};
