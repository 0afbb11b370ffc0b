// Writes and applies the generated file of `--mounts-as-configs`. An ordinary override file cannot remove a mount.
// The file is stored with the others, so a version deploys the same way when somebody edits it later.
import type { StackFile } from './file-schema.ts';
import type { Path, YamlValue } from './value.ts';
import { createYamlDocument, formatYamlDocument } from './write-yaml.ts';
import type { ParsedFile, SourceFile } from './yaml.ts';

const extensionKey = 'x-skep-mounts-as-configs';

/** One file of the mount whose target is `mount`. `config` is the key of the config that holds it. */
export type MountedFile = {
  service: string;
  mount: string;
  config: string;
  file: string;
  target: string;
  executable: boolean;
};

export const formatMountList = (files: readonly MountedFile[]): SourceFile => ({
  name: 'mounts-as-configs.yml',
  text: formatYamlDocument(createYamlDocument({ [extensionKey]: files }, false)),
});

export const isMountList = ({ value }: ParsedFile): boolean => value.size === 1 && value.has(extensionKey);

const parseMountedFile = (entry: YamlValue): MountedFile | null => {
  if (!(entry instanceof Map)) return null;
  const { service, mount, config, file, target, executable } = Object.fromEntries(entry);
  return typeof service === 'string' &&
    typeof mount === 'string' &&
    typeof config === 'string' &&
    typeof file === 'string' &&
    typeof target === 'string' &&
    /^[a-z0-9][\w.-]*$/i.test(config)
    ? { service, mount, config, file, target, executable: executable === true }
    : null;
};

/** Changes the merged file in place. An entry whose service or mount was removed since has no effect. */
export const replaceMounts = (
  stackFile: StackFile,
  list: ParsedFile,
  resolveFile: (path: string) => string,
  fail: (path: Path, message: string) => never,
): void => {
  const entries = list.value.get(extensionKey);
  const files = (Array.isArray(entries) ? entries : [null]).map(
    (entry) =>
      parseMountedFile(entry) ??
      fail([extensionKey], `each entry of ${list.name} needs service, mount, config, file and target`),
  );
  for (const [name, service] of Object.entries(stackFile.services ?? {})) {
    const binds = new Set(service.volumes?.filter(({ type }) => type === 'bind').map(({ target }) => target));
    const mounted = files.filter((file) => file.service === name && binds.has(file.mount));
    if (mounted.length === 0) continue;
    const replaced = new Set<string | undefined>(mounted.map(({ mount }) => mount));
    service.volumes = (service.volumes ?? []).filter(({ target }) => !replaced.has(target));
    service.configs ??= [];
    stackFile.configs ??= {};
    for (const { config, file, target, executable } of mounted) {
      stackFile.configs[config] = { file: resolveFile(file) };
      service.configs.push({ source: config, target, mode: executable ? 0o555 : 0o444 });
    }
  }
};
