// From typed flags to a specification, or to a change of one.
import { isDeepStrictEqual } from 'node:util';
import { isObject, type Json } from '../../shared/json.ts';
import { usageError } from '../complaint.ts';
import { container, type Draft, listAt, put } from './draft.ts';
import type { Given } from './flag.ts';
import { flagsOf } from './table.ts';

/** What docker sends without any flag. */
const plain: Json = {
  Labels: {},
  TaskTemplate: { ContainerSpec: { Init: false } },
  Mode: { Replicated: {} },
  EndpointSpec: { Mode: 'vip' },
};

/** @throws Complaint that names the flag */
const withFlags = (of: 'create' | 'update', before: Json, given: Given): Json => {
  const draft = structuredClone(before) as Draft;
  for (const { name, change } of flagsOf(of)) {
    const texts = given.get(name);
    if (texts === undefined) continue;
    try {
      change(draft, texts, given);
    } catch (error) {
      throw usageError(`--${name}: ${(error as Error).message}`, `See: skep service ${of} --help`);
    }
  }
  return draft;
};

/** @param args of its command */
export const specificationOf = (given: Given, args: readonly string[] = []): Json => {
  const draft = withFlags('create', plain, given) as Draft;
  if (args.length > 0) put(draft, `${container}.Args`, args);
  return draft;
};

/** What a flag such as --publish takes away, which adds in docker service create, and replaces here. */
export const replacedLists = (before: Json, given: Given): string[] => {
  const flags = flagsOf('update');
  return flags.flatMap(({ name, change }) => {
    const hasAdding = flags.some((flag) => flag.name === `${name}-add`);
    if (!hasAdding || !given.has(name)) return [];
    const emptied = structuredClone(before) as Draft;
    if (name === 'env') put(emptied, `${container}.Env`, undefined);
    else change(emptied, [], given);
    return isDeepStrictEqual(emptied, before)
      ? []
      : [`--${name} replaces the whole list; to add to it, use --${name}-add`];
  });
};

/** Warns of flags that remove what the service does not have. Often a mistake, such as the published port instead of the task's. */
export const removedNothing = (before: Json, given: Given): string[] => {
  const variables = listAt<string>(structuredClone(before) as Draft, `${container}.Env`);
  return flagsOf('update').flatMap(({ name, value, change }) => {
    const without = (texts: readonly string[]): Json => {
      if (name === 'env-rm')
        return { left: variables.filter((one) => !texts.includes(one.split('=')[0] ?? '')) };
      const draft = structuredClone(before) as Draft;
      change(draft, texts, given);
      return draft;
    };
    const texts = name.endsWith('-rm') ? (given.get(name) ?? []) : [];
    if (texts.length === 0) return [];
    const unchanged = without([]);
    return texts
      .filter((text) => isDeepStrictEqual(without([text]), unchanged))
      .map(
        (text) =>
          `--${name} ${text} removes nothing: the service has no such ${value?.slice(1, -1).replace('-', ' ')}`,
      );
  });
};

/** The parts that differ, of both. Lists are whole. */
const differing = (before: Json, after: Json): [Json, Json] => {
  const [from, spec]: [Draft, Draft] = [{}, {}];
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const [old, next] = [before[key], after[key]];
    if (isDeepStrictEqual(old, next)) continue;
    const [a, b] = isObject(old) && isObject(next) ? differing(old, next) : [old, next];
    if (a !== undefined) from[key] = a;
    if (b !== undefined) spec[key] = b;
  }
  return [from, spec];
};

/** For updateService: what was read, and what it is to be, both without the rest. */
export const changeOf = (before: Json, given: Given): { from: Json; spec: Json } => {
  const [from, spec] = differing(before, withFlags('update', before, given));
  return { from, spec };
};
