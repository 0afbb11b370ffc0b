// In words, what an update takes from a service, and what a rollback makes other: said before it is done.

import type { Network } from '../../../protocol/results/networks.ts';
import type { Warning } from '../../operations/operation.ts';
import { diffValues } from '../../platform/changes.ts';
import type { ServiceOptionsInput } from './options.ts';
import { getEnvName, getUserSetFields, type Service, type SettableFields } from './swarm-service.ts';

/** `keys`: what it can be named by. */
type Entry = { keys: readonly string[]; text: string };

const labelsOf = (labels: SettableFields['labels']): Entry[] =>
  labels.map(({ key, value }) => ({ keys: [key], text: `${key}=${value}` }));
const filesOf = (files: SettableFields['secrets']): Entry[] =>
  files.map(({ id, name }) => ({ keys: [id, name], text: name }));
const wordsOf = (words: readonly string[]): Entry[] => words.map((text) => ({ keys: [text], text }));

const listsOf = (of: SettableFields, networks: readonly Network[]) => ({
  labels: labelsOf(of.labels),
  containerLabels: labelsOf(of.containerLabels),
  env: wordsOf(of.env.map(getEnvName)),
  mounts: of.mounts.map(({ source, target }) => ({
    keys: [target],
    text: source === null ? target : `${source}:${target}`,
  })),
  secrets: filesOf(of.secrets),
  configs: filesOf(of.configs),
  capabilitiesAdd: wordsOf(of.capabilitiesAdd),
  constraints: wordsOf(of.constraints),
  preferences: wordsOf(of.preferences),
  networks: of.networks.map((ref) => {
    const name = networks.find(({ id }) => id === ref)?.name ?? ref;
    return { keys: [ref, name], text: name };
  }),
  ports: of.ports.map(({ target, published, protocol }) => ({
    keys: [`${target}/${protocol}`],
    text: `${published === null ? '' : `${published}:`}${target}/${protocol}`,
  })),
});

const given = (parts: ServiceOptionsInput, env: readonly string[] | null) => ({
  labels: parts.labels?.map(({ key }) => key),
  containerLabels: parts.containerLabels?.map(({ key }) => key),
  env,
  mounts: parts.mounts?.map(({ target }) => target),
  secrets: parts.secrets?.map(({ ref }) => ref),
  configs: parts.configs?.map(({ ref }) => ref),
  capabilitiesAdd: parts.capabilitiesAdd,
  constraints: parts.constraints,
  preferences: parts.preferences,
  networks: parts.networks,
  ports: parts.ports?.map(({ target, protocol }) => `${target}/${protocol}`),
});

const titles: Readonly<Record<string, string>> = {
  containerLabels: 'container labels',
  env: 'environment variables',
  capabilitiesAdd: 'capabilities',
};
const titleOf = (part: string): string => titles[part] ?? part;

/**
 * A list that is given replaces the whole: what the service has and the list has not is gone afterwards.
 * @param env names of the environment that is given.
 */
export const removedBy = (
  service: Service,
  parts: ServiceOptionsInput,
  env: readonly string[] | null,
  networks: readonly Network[],
): Warning[] => {
  const lists = given(parts, env);
  const removed = Object.entries(listsOf(service, networks)).flatMap(([part, entries]) => {
    const wanted = lists[part as keyof typeof lists];
    if (wanted == null) return [];
    const gone = entries.filter(({ keys }) => !keys.some((key) => wanted.includes(key)));
    return gone.length > 0 ? [`${titleOf(part)} ${gone.map(({ text }) => text).join(', ')}`] : [];
  });
  if (removed.length === 0) return [];
  const message = `removes from ${service.name}: ${removed.join('; ')}. A list replaces the whole list; to keep these, include them`;
  return [{ code: 'REMOVES_FROM_LIST', message, target: service.id }];
};

export const shown = (value: unknown): string =>
  value === null || value === '' ? 'none' : typeof value === 'string' ? value : JSON.stringify(value);

/** What a rollback makes other. Of an environment the names alone. */
export const changedByRollback = (service: Service, networks: readonly Network[]): Warning[] => {
  const { previous } = service;
  if (previous === null) return [];
  const [now, then] = [listsOf(service, networks), listsOf(previous, networks)];
  const parts = Object.keys(now) as (keyof typeof now)[];
  const ofLists = parts.flatMap((part) => {
    const texts = (entries: readonly Entry[]): string[] => entries.map(({ text }) => text);
    const [old, next] = [texts(now[part]), texts(then[part])];
    const gone = old.filter((text) => !next.includes(text)).map((text) => `without ${text}`);
    const back = next.filter((text) => !old.includes(text)).map((text) => `with ${text}`);
    return gone.length + back.length > 0
      ? [{ part, text: `${titleOf(part)} ${[...gone, ...back].join(', ')}` }]
      : [];
  });
  const hasOtherValues =
    ofLists.every(({ part }) => part !== 'env') && service.env.join('\0') !== previous.env.join('\0');
  const ofValues = diffValues(getUserSetFields(service), getUserSetFields(previous))
    .filter(({ path }) => !parts.includes(path as keyof typeof now))
    .map(({ path, old, new: next }) => `${path} ${shown(old)} → ${shown(next)}`);
  const changes = [
    ...ofValues,
    ...ofLists.map(({ text }) => text),
    ...(hasOtherValues ? ['other values of environment variables'] : []),
    ...(service.driverOptions.join('\0') === previous.driverOptions.join('\0')
      ? []
      : ['other driver options']),
  ];
  const message = `${service.name} goes back to its previous spec: ${changes.join('; ') || 'no difference that Skep knows'}`;
  return [{ code: 'ROLLBACK_CHANGES', message, target: service.id }];
};
