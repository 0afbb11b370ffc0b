// Formats a response as the JSON that scripts rely on.
import { isObject } from '../../shared/json.ts';

/** `skep` selects these fields of findings, impacts and steps only to lay out its text (documents/findings.graphql). */
const omitLayoutFields = (_key: string, value: unknown): unknown => {
  if (!isObject(value)) return value;
  const omit = (...keys: string[]) =>
    Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));
  if ('message' in value && 'subjects' in value) return omit('title', 'subjects', 'nextSteps');
  if ('servicesWithGap' in value) return omit('stoppedServices');
  return 'command' in value && 'ask' in value ? omit('ask', 'flags') : value;
};

/** @param indent 0 gives a single line. */
export const formatJson = (value: unknown, indent = 2): string =>
  JSON.stringify(value, omitLayoutFields, indent);
