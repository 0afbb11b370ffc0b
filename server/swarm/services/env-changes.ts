// Records which variables of a service got another value. The change `env` lists only names, so it misses them.
import { hiddenValue } from '../../../shared/redact.ts';
import type { Change } from '../../platform/events/event.ts';
import { getEnvName } from './swarm-service.ts';

const pathPrefix = 'env.';

/** Takes lists of `NAME=value`. The result has no values. */
export const diffEnvValues = (before: readonly string[], after: readonly string[]): Change[] => {
  const indexByName = (env: readonly string[]): Map<string, string> =>
    new Map(env.map((variable) => [getEnvName(variable), variable]));
  const previous = indexByName(before);
  return [...indexByName(after)]
    .filter(([name, variable]) => previous.has(name) && previous.get(name) !== variable)
    .map(([name]) => ({ path: pathPrefix + name, old: hiddenValue, new: hiddenValue }));
};

export const isEnvValueChange = ({ path }: Change): boolean => path.startsWith(pathPrefix);
