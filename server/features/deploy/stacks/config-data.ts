// Completes a version with the data of configs that did not come from a stack file, such as edited ones. Skep
// removes a stack's unused configs, so a rollback could not restore them otherwise.
import { omitEmpty } from '../../../../stack-file/conversion.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { type ManagerDeps, queryManager } from '../../../swarm/clusters/managers/query-manager.ts';
import { readSecretsOrConfigs } from '../../../swarm/secrets/secret-or-config.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import type { VersionConfig, VersionContent, VersionSubject } from '../../../swarm/versions/version.ts';
import { getStackLabel } from './stack-state.ts';

const lacksData = ({ id, data }: VersionConfig): boolean => id !== null && data === null;

/** A config stays without data if it is not the stack's own, or if the agent is too old or not allowed to read it. */
export const withConfigData = async (
  deps: ManagerDeps & { versions: Pick<VersionStore, 'isEnabled'> },
  { clusterId, name: stack }: VersionSubject,
  content: VersionContent,
): Promise<VersionContent> => {
  if (!deps.versions.isEnabled || !content.configs.some(lacksData)) return content;
  const listed = await readSecretsOrConfigs(deps, 'CONFIG', clusterId, true).catch(ignoreFailure);
  const complete = async (config: VersionConfig): Promise<VersionConfig> => {
    const found = listed?.kept.find(({ id }) => id === config.id);
    if (!found || getStackLabel(found) !== stack) return config;
    const { id, name, labels } = found;
    const read = await queryManager(deps, clusterId, { kind: 'ReadConfigData', id }).catch(ignoreFailure);
    if (!read) return config;
    const Templating = read.templateDriver && { Name: read.templateDriver };
    return { ...config, spec: omitEmpty({ Name: name, Labels: labels, Templating }), data: read.data };
  };
  const configs: VersionConfig[] = [];
  // Each config can have a megabyte, so they are read one after another.
  for (const config of content.configs) configs.push(lacksData(config) ? await complete(config) : config);
  return { ...content, configs };
};
