// Builds a service spec, or a change to one, from flag values.
import { isDeepStrictEqual } from 'node:util';
import { isObject, type Json } from '../../shared/json.ts';
import { quoteForShell, sh } from '../../shared/shell-quote.ts';
import {
  listAddedConstraints,
  listTemporaryChanges,
  removeTemporaryChange,
} from '../../shared/temporary-changes.ts';
import { usageError } from '../cli-error.ts';
import { containerSpecPath, getListAtPath, type SpecDraft, setAtPath } from './draft.ts';
import type { FlagValues } from './flag.ts';
import { getServiceFlags } from './flag-groups.ts';

/** The spec that the Docker CLI sends without any flags. */
const baseSpec: Json = {
  Labels: {},
  TaskTemplate: { ContainerSpec: { Init: false } },
  Mode: { Replicated: {} },
  EndpointSpec: { Mode: 'vip' },
};

/** @throws CliError that names the flag */
const applyFlags = (commandName: 'create' | 'update', before: Json, flagValues: FlagValues): Json => {
  const draft = structuredClone(before) as SpecDraft;
  for (const { name, change } of getServiceFlags(commandName)) {
    const texts = flagValues.get(name);
    if (texts === undefined) continue;
    try {
      change(draft, texts, flagValues);
    } catch (error) {
      throw usageError(`--${name}: ${(error as Error).message}`, sh`See: skep service ${commandName} --help`);
    }
  }
  return draft;
};

/** @param args the arguments of the container's command */
export const buildServiceSpec = (flagValues: FlagValues, args: readonly string[] = []): Json => {
  const draft = applyFlags('create', baseSpec, flagValues) as SpecDraft;
  if (args.length > 0) setAtPath(draft, `${containerSpecPath}.Args`, args);
  return draft;
};

/**
 * Warns when a flag such as --publish discards entries: it adds on create, but replaces the whole list on
 * update.
 */
export const getReplacedListWarnings = (before: Json, flagValues: FlagValues): string[] => {
  const flags = getServiceFlags('update');
  return flags.flatMap(({ name, change }) => {
    const hasAddFlag = flags.some((flag) => flag.name === `${name}-add`);
    if (!hasAddFlag || !flagValues.has(name)) return [];
    const emptied = structuredClone(before) as SpecDraft;
    if (name === 'env') setAtPath(emptied, `${containerSpecPath}.Env`, undefined);
    else change(emptied, [], flagValues);
    return isDeepStrictEqual(emptied, before)
      ? []
      : [`--${name} replaces the whole list; to add to it, use --${name}-add`];
  });
};

/**
 * Warns about flags that remove something the service does not have. This is often a mistake, such as using
 * the published port instead of the target port.
 */
export const getNoOpRemovalWarnings = (before: Json, flagValues: FlagValues): string[] => {
  const variables = getListAtPath<string>(structuredClone(before) as SpecDraft, `${containerSpecPath}.Env`);
  return getServiceFlags('update').flatMap(({ name, value, change }) => {
    const applyRemoval = (texts: readonly string[]): Json => {
      if (name === 'env-rm')
        return { left: variables.filter((entry) => !texts.includes(entry.split('=')[0] ?? '')) };
      const draft = structuredClone(before) as SpecDraft;
      change(draft, texts, flagValues);
      return draft;
    };
    const texts = name.endsWith('-rm') ? (flagValues.get(name) ?? []) : [];
    if (texts.length === 0) return [];
    const unchanged = applyRemoval([]);
    return texts
      .filter((text) => isDeepStrictEqual(applyRemoval([text]), unchanged))
      .map(
        (text) =>
          `--${name} ${quoteForShell(text)} removes nothing: the service has no such ${value?.slice(1, -1).replace('-', ' ')}`,
      );
  });
};

/** Returns the differing fields of both specs. Lists are compared as a whole. */
const diffSpecs = (before: Json, after: Json): [Json, Json] => {
  const [from, spec]: [SpecDraft, SpecDraft] = [{}, {}];
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const [old, next] = [before[key], after[key]];
    if (isDeepStrictEqual(old, next)) continue;
    const [a, b] = isObject(old) && isObject(next) ? diffSpecs(old, next) : [old, next];
    if (a !== undefined) from[key] = a;
    if (b !== undefined) spec[key] = b;
  }
  return [from, spec];
};

/** The server puts a temporary constraint back unless its label goes too, so that replacing the list keeps it. */
const endTemporaryChanges = (spec: Json, removedConstraints: readonly string[]): Json =>
  listTemporaryChanges(spec.Labels)
    .filter((change) => listAddedConstraints(change).some((text) => removedConstraints.includes(text)))
    .reduce(removeTemporaryChange, spec);

/** Builds the input of updateService: the old and new values of only the changed fields. */
export const buildSpecChange = (before: Json, flagValues: FlagValues): { from: Json; spec: Json } => {
  const after = applyFlags('update', before, flagValues);
  const [from, spec] = diffSpecs(before, endTemporaryChanges(after, flagValues.get('constraint-rm') ?? []));
  return { from, spec };
};
