// Changes that are recorded only for readers: `env` misses new values of variables, and `networks` has only ids.
import type { Network } from '../../../protocol/results/networks.ts';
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

/** Takes lists of ids, and names those that differ. Returns nothing if a name is unknown. */
export const diffNetworkNames = (
  before: readonly string[],
  after: readonly string[],
  networks: readonly Network[],
): Change[] => {
  const listMissingNames = (ids: readonly string[], others: readonly string[]): (string | undefined)[] =>
    ids.filter((id) => !others.includes(id)).map((id) => networks.find((network) => network.id === id)?.name);
  const [removed, added] = [listMissingNames(before, after), listMissingNames(after, before)];
  const names = [...removed, ...added];
  return names.length === 0 || names.includes(undefined)
    ? []
    : [{ path: 'networkNames', old: removed, new: added }];
};

export const isDescriptiveChange = ({ path }: Change): boolean =>
  path.startsWith(pathPrefix) || path === 'networkNames';
