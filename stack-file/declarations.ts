// Normalizes the top-level networks, volumes, secrets and configs: resolves external names and makes paths
// absolute.
import type { SecretOrConfig, StackFile } from './file-schema.ts';
import type { ParseContext } from './schema.ts';

/** The deprecated form `external: {name: x}` is equivalent to `name: x`. */
export const normalizeDeclarations = (
  file: StackFile,
  resolveFile: (path: string) => string,
  { version, report, warn }: ParseContext,
): void => {
  for (const [kind, since] of [
    ['networks', 5],
    ['volumes', 4],
    ['secrets', 5],
    ['configs', 5],
  ] as const)
    for (const [key, object] of Object.entries<SecretOrConfig>(file[kind] ?? {})) {
      const path = [kind, key];
      if (object.file) object.file = resolveFile(object.file);
      if (!object.external?.external) continue;
      const { name } = object.external;
      if (name && object.name) report(path, 'has both name and external.name; use name');
      if (name && version >= since) warn(path, 'external.name is deprecated; use name');
      for (const field of ['driver', 'driver_opts', 'labels'] as const)
        if (kind === 'volumes' && object[field] && Object.keys(object[field]).length > 0)
          report([...path, field], 'does not fit an external volume');
      object.name ||= name || key;
    }
};
