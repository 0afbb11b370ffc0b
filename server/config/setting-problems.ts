// What is wrong with the server's settings, in words for the person who starts it.
import type * as z from 'zod';
import { suggestName } from '../platform/similar-names.ts';

/** Never repeats the value, which can be secret. */
export const problemOf = (issue: z.core.$ZodIssue): string => {
  if (issue.code === 'invalid_value') return `use ${issue.values.join(' or ')}`;
  if (issue.code === 'invalid_type' && issue.expected === 'number') return 'use a number';
  if (issue.code === 'too_small')
    return issue.origin === 'string' ? 'must not be empty' : `must be at least ${issue.minimum}`;
  if (issue.code === 'too_big') return `must be at most ${issue.maximum}`;
  return issue.message;
};

/** A warning for each mistyped name, which would otherwise be ignored without a word. @param known names of settings */
export const mistypedSettings = (env: NodeJS.ProcessEnv, known: readonly string[]): string[] =>
  Object.keys(env)
    .filter((name) => name.startsWith('SKEP_') && !known.includes(name))
    .flatMap((name) => {
      const meant = suggestName(name, known);
      return meant === null ? [] : [`${name} is not a setting and was ignored. Did you mean ${meant}?`];
    });
