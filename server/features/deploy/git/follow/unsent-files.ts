// Holds local files that may be secrets in memory, until a sync has deployed them. They are never stored.
import { isDeepStrictEqual } from 'node:util';
import type { LocalFile, SourceOptions } from '../inputs/source-options.ts';
import type { GitSource, SourceInputs } from './source.ts';
import type { GitSources } from './store.ts';

export type UnsentFiles = ReturnType<typeof createUnsentFiles>;

export const createUnsentFiles = (gitSources: GitSources) => {
  const filesBySource = new Map<string, readonly LocalFile[]>();

  const list = ({ id, status }: GitSource): readonly LocalFile[] =>
    (filesBySource.get(id) ?? []).filter(({ path }) => status.unsentFiles.includes(path));

  gitSources.onChange(() => {
    for (const id of filesBySource.keys())
      if (!gitSources.get(id)?.status.unsentFiles.length) filesBySource.delete(id);
  });

  return {
    /** Call it inside the `save` that lists the files in the source's status. */
    set: (id: string, files: readonly LocalFile[]): void => void filesBySource.set(id, files),
    /** Returns the paths of the files that an earlier process held. */
    listLost: (source: GitSource): string[] =>
      source.status.unsentFiles.filter((path) => !list(source).some((file) => file.path === path)),
    completeOptions: (source: GitSource): SourceOptions | null =>
      source.options && {
        ...source.options,
        localFiles: source.options.localFiles.map(
          (stored) => list(source).find(({ path }) => path === stored.path) ?? stored,
        ),
      },
    /** Only complete inputs show which files are no secrets. Those move to the stored options. */
    withStorableFiles: (source: GitSource, inputs: SourceInputs | null): GitSource => {
      const { options, status } = source;
      const held = new Set(list(source).map(({ path }) => path));
      if (!options || held.size === 0 || inputs?.status !== 'READY') return source;
      const classified = inputs.localFiles.filter(({ path }) => held.has(path));
      const localFiles = [...options.localFiles.filter(({ path }) => !held.has(path)), ...classified];
      if (isDeepStrictEqual(localFiles, options.localFiles)) return source;
      const isUnsent = (path: string): boolean =>
        !held.has(path) || classified.some((file) => file.path === path && file.content === null);
      return {
        ...source,
        options: { ...options, localFiles },
        status: { ...status, unsentFiles: status.unsentFiles.filter(isUnsent) },
      };
    },
  };
};
