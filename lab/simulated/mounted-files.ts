// Simulates the only way in which tests read secrets and configs in a container: a command that searches for
// a word and then exits.
import { getObject, getString, getStrings, isJsonObject, type JsonObject } from './json-fields.ts';
import type { Cluster, SecretOrConfig } from './model.ts';

const resolveReferences = (
  store: ReadonlyMap<string, SecretOrConfig>,
  references: unknown,
  idField: string,
): SecretOrConfig[] =>
  (Array.isArray(references) ? references : [])
    .filter(isJsonObject)
    .flatMap((reference) => store.get(getString(reference, idField)) ?? []);

/**
 * Checks whether the command contains `grep -q WORD FILE && exit 1`, and one of the task's secrets or configs
 * contains the word.
 */
export const failsOnMountedFile = (cluster: Cluster, spec: JsonObject): boolean => {
  const container = getObject(spec, 'ContainerSpec');
  const [, word] = /grep -q (\w+) \S+ && exit 1/.exec(getStrings(container, 'Command').join(' ')) ?? [];
  if (word === undefined) return false;
  const files = [
    ...resolveReferences(cluster.secretsById, container.Secrets, 'SecretID'),
    ...resolveReferences(cluster.configsById, container.Configs, 'ConfigID'),
  ];
  return files.some((file) => Buffer.from(getString(file.spec, 'Data'), 'base64').includes(word));
};
