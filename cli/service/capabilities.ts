// Implements `--cap-add` and `--cap-drop`. On update, they move a capability by one step: adding a dropped
// capability only removes it from the drop list.
import { containerSpecPath, getListAtPath, type SpecDraft, setAtPath } from './draft.ts';
import type { Flag, FlagValues } from './flag.ts';

const allCapabilities = 'ALL';
/** On update, this value discards the current list. */
const resetKeyword = 'RESET';

const normalizeCapability = (text: string): string => {
  const name = text.trim().toUpperCase();
  return name === allCapabilities || name === resetKeyword || name.startsWith('CAP_') ? name : `CAP_${name}`;
};
const toCapabilitySet = (texts: readonly string[] = []): Set<string> =>
  new Set(texts.map(normalizeCapability));

const writeCapabilities = (draft: SpecDraft, field: string, names: ReadonlySet<string>): void => {
  const list = names.has(allCapabilities)
    ? [allCapabilities]
    : [...names].filter((name) => name !== resetKeyword).sort();
  setAtPath(draft, `${containerSpecPath}.${field}`, list.length > 0 ? list : undefined);
};

/** A capability that is both added and dropped is added. */
const applyCapabilityFlags = (draft: SpecDraft, flagValues: FlagValues): void => {
  const [adds, drops] = [
    toCapabilitySet(flagValues.get('cap-add')),
    toCapabilitySet(flagValues.get('cap-drop')),
  ];
  const readCurrent = (field: string, texts: ReadonlySet<string>): Set<string> =>
    texts.has(resetKeyword)
      ? new Set()
      : toCapabilitySet(getListAtPath(draft, `${containerSpecPath}.${field}`));
  const added = readCurrent('CapabilityAdd', adds);
  const dropped = readCurrent('CapabilityDrop', drops);
  for (const name of drops)
    if (name !== resetKeyword && !adds.has(name) && !added.delete(name)) dropped.add(name);
  for (const name of adds) if (name !== resetKeyword && !dropped.delete(name)) added.add(name);
  writeCapabilities(draft, 'CapabilityAdd', added);
  writeCapabilities(draft, 'CapabilityDrop', dropped);
};

export const capabilityFlags: readonly Flag[] = [
  {
    name: 'cap-add',
    value: '<capability>',
    repeatable: true,
    help: 'add a Linux capability; needs service:privileged',
    change: (draft, _, flagValues) => applyCapabilityFlags(draft, flagValues),
  },
  {
    name: 'cap-drop',
    value: '<capability>',
    repeatable: true,
    help: 'drop a Linux capability',
    change: (draft, _, flagValues) => {
      if (!flagValues.has('cap-add')) applyCapabilityFlags(draft, flagValues);
    },
  },
];
