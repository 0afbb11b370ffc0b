// Warnings that describe in advance what an update removes from a service and what a rollback changes.

import type { Network } from '../../../../protocol/results/networks.ts';
import type { Warning } from '../../../operations/operation.ts';
import { diffValues } from '../../../platform/changes.ts';
import type { ServiceOptionsInput } from '../options.ts';
import { getEnvName, getUserSetFields, type Service, type SettableFields } from '../swarm-service.ts';

/** `keys` are the identifiers by which the input can refer to the entry. */
type ListEntry = { keys: readonly string[]; text: string };

const toLabelEntries = (labels: SettableFields['labels']): ListEntry[] =>
  labels.map(({ key, value }) => ({ keys: [key], text: `${key}=${value}` }));
const toFileEntries = (files: SettableFields['secrets']): ListEntry[] =>
  files.map(({ id, name }) => ({ keys: [id, name], text: name }));
const toTextEntries = (texts: readonly string[]): ListEntry[] =>
  texts.map((text) => ({ keys: [text], text }));

const getListFields = (fields: SettableFields, networks: readonly Network[]) => ({
  labels: toLabelEntries(fields.labels),
  containerLabels: toLabelEntries(fields.containerLabels),
  env: toTextEntries(fields.env.map(getEnvName)),
  mounts: fields.mounts.map(({ source, target }) => ({
    keys: [target],
    text: source === null ? target : `${source}:${target}`,
  })),
  secrets: toFileEntries(fields.secrets),
  configs: toFileEntries(fields.configs),
  capabilitiesAdd: toTextEntries(fields.capabilitiesAdd),
  constraints: toTextEntries(fields.constraints),
  preferences: toTextEntries(fields.preferences),
  networks: fields.networks.map((ref) => {
    const name = networks.find(({ id }) => id === ref)?.name ?? ref;
    return { keys: [ref, name], text: name };
  }),
  ports: fields.ports.map(({ target, published, protocol }) => ({
    keys: [`${target}/${protocol}`],
    text: `${published === null ? '' : `${published}:`}${target}/${protocol}`,
  })),
});

const getRequestedKeys = (options: ServiceOptionsInput, env: readonly string[] | null) => ({
  labels: options.labels?.map(({ key }) => key),
  containerLabels: options.containerLabels?.map(({ key }) => key),
  env,
  mounts: options.mounts?.map(({ target }) => target),
  secrets: options.secrets?.map(({ ref }) => ref),
  configs: options.configs?.map(({ ref }) => ref),
  capabilitiesAdd: options.capabilitiesAdd,
  constraints: options.constraints,
  preferences: options.preferences,
  networks: options.networks,
  ports: options.ports?.map(({ target, protocol }) => `${target}/${protocol}`),
});

const fieldTitles: Readonly<Record<string, string>> = {
  containerLabels: 'container labels',
  env: 'environment variables',
  capabilitiesAdd: 'capabilities',
};
const getFieldTitle = (field: string): string => fieldTitles[field] ?? field;

/**
 * A list in the input replaces the service's entire list, so this warns about the entries that it omits.
 * @param env the names of the environment variables in the input.
 */
export const warnOfRemovedEntries = (
  service: Service,
  options: ServiceOptionsInput,
  env: readonly string[] | null,
  networks: readonly Network[],
): Warning[] => {
  const lists = getRequestedKeys(options, env);
  const removed = Object.entries(getListFields(service, networks)).flatMap(([field, entries]) => {
    const requestedKeys = lists[field as keyof typeof lists];
    if (requestedKeys == null) return [];
    const dropped = entries.filter(({ keys }) => !keys.some((key) => requestedKeys.includes(key)));
    return dropped.length > 0
      ? [`${getFieldTitle(field)} ${dropped.map(({ text }) => text).join(', ')}`]
      : [];
  });
  if (removed.length === 0) return [];
  const message = `removes from ${service.name}: ${removed.join('; ')}. A list replaces the whole list; to keep these, include them`;
  return [{ code: 'REMOVES_FROM_LIST', message, target: service.id }];
};

export const formatChangedValue = (value: unknown): string =>
  value === null || value === '' ? 'none' : typeof value === 'string' ? value : JSON.stringify(value);

/** Describes what a rollback changes. Environment variables are listed by name only. */
export const warnOfRollbackChanges = (
  service: Service,
  networks: readonly Network[],
  destination = 'its previous spec',
): Warning[] => {
  const { previous } = service;
  if (previous === null) return [];
  const [currentLists, previousLists] = [getListFields(service, networks), getListFields(previous, networks)];
  const listFields = Object.keys(currentLists) as (keyof typeof currentLists)[];
  const listChanges = listFields.flatMap((field) => {
    const texts = (entries: readonly ListEntry[]): string[] => entries.map(({ text }) => text);
    const [old, next] = [texts(currentLists[field]), texts(previousLists[field])];
    const dropped = old.filter((text) => !next.includes(text)).map((text) => `without ${text}`);
    const restored = next.filter((text) => !old.includes(text)).map((text) => `with ${text}`);
    return dropped.length + restored.length > 0
      ? [{ part: field, text: `${getFieldTitle(field)} ${[...dropped, ...restored].join(', ')}` }]
      : [];
  });
  const hasOtherValues =
    listChanges.every(({ part: field }) => field !== 'env') &&
    service.env.join('\0') !== previous.env.join('\0');
  const valueChanges = diffValues(getUserSetFields(service), getUserSetFields(previous))
    .filter(({ path }) => !listFields.includes(path as keyof typeof currentLists))
    .map(({ path, old, new: next }) => `${path} ${formatChangedValue(old)} → ${formatChangedValue(next)}`);
  const changes = [
    ...valueChanges,
    ...listChanges.map(({ text }) => text),
    ...(hasOtherValues ? ['other values of environment variables'] : []),
    ...(service.driverOptions.join('\0') === previous.driverOptions.join('\0')
      ? []
      : ['other driver options']),
  ];
  const message = `${service.name} goes back to ${destination}: ${changes.join('; ') || 'no difference that Skep knows'}`;
  return [{ code: 'ROLLBACK_CHANGES', message, target: service.id }];
};
