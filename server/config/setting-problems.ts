// Describes problems with the server's settings for the operator.
import type * as z from 'zod';
import { suggestName } from '../../shared/similar-names.ts';

/** The description never includes the value, which can be secret. */
export const describeSettingIssue = (issue: z.core.$ZodIssue): string => {
  // A boolean setting accepts a dozen spellings.
  if (issue.code === 'invalid_value' && issue.values.includes('enabled')) return 'use true or false';
  if (issue.code === 'invalid_value') return `use ${issue.values.join(' or ')}`;
  if (issue.code === 'invalid_type' && issue.expected === 'number') return 'use a number';
  if (issue.code === 'too_small')
    return issue.origin === 'string' ? 'must not be empty' : `must be at least ${issue.minimum}`;
  if (issue.code === 'too_big') return `must be at most ${issue.maximum}`;
  return issue.message;
};

/** Returns a warning for each mistyped name, which would otherwise be ignored silently. */
export const findMistypedSettings = (env: NodeJS.ProcessEnv, settingNames: readonly string[]): string[] =>
  Object.keys(env)
    .filter((name) => name.startsWith('SKEP_') && !settingNames.includes(name))
    .flatMap((name) => {
      const suggestion = suggestName(name, settingNames);
      return suggestion === null
        ? []
        : [`${name} is not a setting and was ignored. Did you mean ${suggestion}?`];
    });
