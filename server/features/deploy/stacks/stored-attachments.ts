// Implements `reuseAttachments`: the files that a caller leaves out come from the stack's last stored source.

import { toAbsolutePath } from '../../../../stack-file/path.ts';
import type { DesiredSecretOrConfig, Stack } from '../../../../stack-file/stack.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import type { VersionSource } from '../../../swarm/versions/version.ts';
import { readStackHistory } from './history.ts';

type SentFiles = { attachments: string; folder: string | null };

export const readStoredSource = async (
  store: VersionStore,
  clusterId: string,
  stack: string,
): Promise<VersionSource | null> => {
  const { versions, read } = await readStackHistory(store, clusterId, stack);
  for (const version of versions) {
    const source = (await read(version))?.source;
    if (source) return source;
  }
  return null;
};

/** Configs are not added: a stack file could read one as an env file, and so reveal it. */
export const withStoredEnvFiles = (source: SentFiles, stored: VersionSource): SentFiles => {
  const folder = source.folder ?? stored.folder;
  const sent: { path: string }[] = JSON.parse(source.attachments) ?? [];
  const paths = new Set(sent.map(({ path }) => toAbsolutePath(folder ?? '/', path)));
  const added = stored.attachments
    .filter(({ kind, path }) => kind === 'ENV_FILE' && !paths.has(toAbsolutePath(folder ?? '/', path)))
    .map(({ path, content }) => ({ path, content, encoding: 'BASE64' }));
  return { folder, attachments: JSON.stringify([...added, ...sent]) };
};

/**
 * Gives each omitted config its stored data, which is used if the cluster no longer has the config, and lists
 * the omitted files in the new version's source.
 */
export const withStoredFiles = (
  stack: Stack,
  sent: VersionSource,
  stored: VersionSource,
): { stack: Stack; versionSource: VersionSource } => {
  const omitted = new Set([...stack.secrets, ...stack.configs].map(({ missingFile }) => missingFile));
  const reused = new Map(
    stored.attachments
      .map((attachment) => [toAbsolutePath(sent.folder ?? '/', attachment.path), attachment] as const)
      .filter(([path]) => omitted.has(path)),
  );
  const withData = (config: DesiredSecretOrConfig): DesiredSecretOrConfig => {
    const content = reused.get(config.missingFile ?? '')?.content;
    return content ? { ...config, data: Buffer.from(content, 'base64') } : config;
  };
  return {
    stack: { ...stack, configs: stack.configs.map(withData) },
    versionSource: { ...sent, attachments: [...sent.attachments, ...reused.values()] },
  };
};
