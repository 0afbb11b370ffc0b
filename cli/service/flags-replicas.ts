// The flags for the number and placement of a service's tasks.

import type { ServiceSpec } from '../../shared/service-spec.ts';
import { type SpecDraft, setAtPath } from './draft.ts';
import { createListFlags, type Flag, type FlagValues, singleValueFlag } from './flag.ts';
import { oneOf, parseUnsignedInteger } from './units.ts';

const placementPath = 'TaskTemplate.Placement';

const modes = {
  replicated: 'Replicated',
  global: 'Global',
  'replicated-job': 'ReplicatedJob',
  'global-job': 'GlobalJob',
} as const;

const setMode = (draft: SpecDraft, text: string, flagValues: FlagValues): void => {
  const mode = modes[oneOf(...Object.keys(modes))(text) as keyof typeof modes];
  const isReplicated = mode === 'Replicated' || mode === 'ReplicatedJob';
  for (const name of ['replicas', 'replicas-max-per-node'])
    if (!isReplicated && flagValues.has(name))
      throw new Error(`--${name} does not apply to a global service`);
  if (mode.endsWith('Job'))
    for (const name of flagValues.keys())
      if (/^(update|rollback)-/.test(name)) throw new Error(`--${name} does not apply to a job`);
  setAtPath(draft, 'Mode', { [mode]: {} });
};

const setReplicas = (draft: ServiceSpec, count: number): void => {
  if (draft.Mode?.ReplicatedJob) {
    setAtPath(draft, 'Mode.ReplicatedJob.TotalCompletions', count);
    if (draft.Mode?.ReplicatedJob?.MaxConcurrent === undefined)
      setAtPath(draft, 'Mode.ReplicatedJob.MaxConcurrent', count);
  } else if (draft.Mode?.Replicated) setAtPath(draft, 'Mode.Replicated.Replicas', count);
  else throw new Error('applies to a replicated service only');
};

export const replicaFlags: readonly Flag[] = [
  {
    name: 'mode',
    onlyFor: 'create',
    value: '<mode>',
    help: 'service mode: replicated, global, replicated-job or global-job',
    change: (draft, texts, flagValues) => setMode(draft, texts.at(-1) ?? '', flagValues),
  },
  {
    name: 'replicas',
    value: '<count>',
    help: 'number of tasks',
    change: (draft, texts) => setReplicas(draft, parseUnsignedInteger(texts.at(-1) ?? '')),
  },
  {
    name: 'max-concurrent',
    value: '<count>',
    help: 'number of tasks of a job that run at the same time; default: --replicas',
    change: (draft: ServiceSpec, texts) => {
      if (!draft.Mode?.ReplicatedJob) throw new Error('applies to a replicated job only');
      setAtPath(draft, 'Mode.ReplicatedJob.MaxConcurrent', parseUnsignedInteger(texts.at(-1) ?? ''));
    },
  },
  singleValueFlag(
    'replicas-max-per-node',
    '<count>',
    `${placementPath}.MaxReplicas`,
    'maximum number of tasks per node; 0 for no limit',
    parseUnsignedInteger,
  ),
  ...createListFlags<string>({
    create: 'constraint',
    replaces: true,
    value: '<constraint>',
    removeValue: '<constraint>',
    help: 'placement constraint, such as node.labels.zone==b',
    at: `${placementPath}.Constraints`,
    parse: (text) => [text],
    removesLast: true,
    sorted: (list) => list.toSorted(),
  }),
  ...createListFlags<{ Spread?: { SpreadDescriptor: string } }>({
    create: 'placement-pref',
    replaces: true,
    value: '<preference>',
    removeValue: '<preference>',
    help: 'placement preference, such as spread=node.labels.zone',
    at: `${placementPath}.Preferences`,
    parse: (text) => {
      const [, strategy = 'spread', label = ''] = /^(?:([^=.]*)=)?(.*)$/.exec(text) ?? [];
      if (strategy !== 'spread') throw new Error(`${text}: only spread=LABEL is supported`);
      return [{ Spread: { SpreadDescriptor: label } }];
    },
    remove: (current, texts) =>
      current.filter(({ Spread }) =>
        texts.every((text) => text.replace(/^spread=/, '') !== Spread?.SpreadDescriptor),
      ),
  }),
];
