// Flags of how many tasks a service has, and where.

import { getAtPath, isObject } from '../../shared/json.ts';
import { type Draft, put } from './draft.ts';
import { type Flag, type Given, listFlags, setting } from './flag.ts';
import { oneOf, wholeNumber } from './units.ts';

const placement = 'TaskTemplate.Placement';

const modes = {
  replicated: 'Replicated',
  global: 'Global',
  'replicated-job': 'ReplicatedJob',
  'global-job': 'GlobalJob',
} as const;

const setMode = (draft: Draft, text: string, given: Given): void => {
  const mode = modes[oneOf(...Object.keys(modes))(text) as keyof typeof modes];
  const isReplicated = mode === 'Replicated' || mode === 'ReplicatedJob';
  for (const name of ['replicas', 'replicas-max-per-node'])
    if (!isReplicated && given.has(name)) throw new Error(`--${name} does not apply to a global service`);
  if (mode.endsWith('Job'))
    for (const name of given.keys())
      if (/^(update|rollback)-/.test(name)) throw new Error(`--${name} does not apply to a job`);
  put(draft, 'Mode', { [mode]: {} });
};

const setReplicas = (draft: Draft, count: number): void => {
  if (isObject(getAtPath(draft, 'Mode.ReplicatedJob'))) {
    put(draft, 'Mode.ReplicatedJob.TotalCompletions', count);
    if (getAtPath(draft, 'Mode.ReplicatedJob.MaxConcurrent') === undefined)
      put(draft, 'Mode.ReplicatedJob.MaxConcurrent', count);
  } else if (isObject(getAtPath(draft, 'Mode.Replicated'))) put(draft, 'Mode.Replicated.Replicas', count);
  else throw new Error('applies to a replicated service only');
};

export const replicaFlags: readonly Flag[] = [
  {
    name: 'mode',
    on: 'create',
    value: '<mode>',
    help: 'service mode: replicated, global, replicated-job or global-job',
    change: (draft, texts, given) => setMode(draft, texts.at(-1) ?? '', given),
  },
  {
    name: 'replicas',
    value: '<count>',
    help: 'number of tasks',
    change: (draft, texts) => setReplicas(draft, wholeNumber(texts.at(-1) ?? '')),
  },
  {
    name: 'max-concurrent',
    value: '<count>',
    help: 'number of tasks of a job that run at the same time; default: --replicas',
    change: (draft, texts) => {
      if (!isObject(getAtPath(draft, 'Mode.ReplicatedJob')))
        throw new Error('applies to a replicated job only');
      put(draft, 'Mode.ReplicatedJob.MaxConcurrent', wholeNumber(texts.at(-1) ?? ''));
    },
  },
  setting(
    'replicas-max-per-node',
    '<count>',
    `${placement}.MaxReplicas`,
    'maximum number of tasks per node; 0 for no limit',
    wholeNumber,
  ),
  ...listFlags<string>({
    create: 'constraint',
    replaces: true,
    value: '<constraint>',
    removes: '<constraint>',
    help: 'placement constraint, such as node.labels.zone==b',
    at: `${placement}.Constraints`,
    parse: (text) => [text],
    removesLast: true,
    sorted: (list) => list.toSorted(),
  }),
  ...listFlags<{ Spread?: { SpreadDescriptor: string } }>({
    create: 'placement-pref',
    replaces: true,
    value: '<preference>',
    removes: '<preference>',
    help: 'placement preference, such as spread=node.labels.zone',
    at: `${placement}.Preferences`,
    parse: (text) => {
      const [, strategy = 'spread', label = ''] = /^(?:([^=.]*)=)?(.*)$/.exec(text) ?? [];
      if (strategy !== 'spread') throw new Error(`${text}: only spread=LABEL is supported`);
      return [{ Spread: { SpreadDescriptor: label } }];
    },
    remove: (present, texts) =>
      present.filter(({ Spread }) =>
        texts.every((text) => text.replace(/^spread=/, '') !== Spread?.SpreadDescriptor),
      ),
  }),
];
