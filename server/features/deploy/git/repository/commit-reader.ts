// Resolves paths in the tree of a commit. Nothing is checked out, so no path can reach the server's own files.
import { posix } from 'node:path';
import { Failure } from '../../../../platform/failure.ts';
import { type Commit, type CommitReader, maxFileBytes } from './commit.ts';

export type TreeEntry = { kind: 'file' | 'folder' | 'link' | 'submodule'; id: string; bytes: number };
/** The entries by path. The root has the empty path. */
export type Tree = ReadonlyMap<string, TreeEntry>;

/** The limits of Linux. */
const maxLinks = 40;
const maxLinkBytes = 4_096;
const lfsPointerPattern = /^version https:\/\/git-lfs\.github\.com\/spec\/v1\r?\n/;

const unsupported = (path: string, problem: string, hint: string): Failure =>
  new Failure('FILE_UNSUPPORTED', `${path} ${problem}`, hint);
const commitHint = 'commit the file itself to this repository';

export const createCommitReader = (
  commit: Commit,
  tree: Tree,
  readBlob: (id: string) => Promise<Buffer>,
): CommitReader => {
  /** Returns the path without links, or null if it does not exist. */
  const resolvePath = async (path: string): Promise<string | null> => {
    const outside = (): Failure => unsupported(path, 'leads outside the repository', commitHint);
    if (path.startsWith('/')) throw outside();
    const remaining = posix.normalize(path).split('/');
    const resolved: string[] = [];
    let linkCount = 0;
    for (let name = remaining.shift(); name !== undefined; name = remaining.shift()) {
      if (name === '..' && resolved.pop() === undefined) throw outside();
      if (name === '' || name === '.' || name === '..') continue;
      const current = [...resolved, name].join('/');
      const entry = tree.get(current);
      if (!entry || (entry.kind === 'file' && remaining.length > 0)) return null;
      if (entry.kind === 'submodule') throw unsupported(path, `needs the submodule ${current}`, commitHint);
      if (entry.kind !== 'link') {
        resolved.push(name);
        continue;
      }
      linkCount += 1;
      if (linkCount > maxLinks || entry.bytes > maxLinkBytes)
        throw unsupported(path, 'leads through a loop of symbolic links, or an invalid one', commitHint);
      const target = String(await readBlob(entry.id));
      if (target.startsWith('/')) throw outside();
      remaining.unshift(...target.split('/'));
    }
    return resolved.join('/');
  };
  const findEntry = async (path: string): Promise<TreeEntry | null> => {
    const resolved = await resolvePath(path);
    return resolved === null ? null : (tree.get(resolved) ?? null);
  };
  let allFiles: readonly string[] | null = null;

  return {
    commit,
    listFiles: async (folder = '.') => {
      allFiles ??= [...tree.keys()].filter((path) => tree.get(path)?.kind !== 'folder').sort();
      const resolved = await resolvePath(folder);
      if (resolved === null) return [];
      const requested = posix.join(folder, '.').replace(/\/$/, '');
      if (requested === '.') return allFiles;
      const prefix = resolved === '' ? '' : `${resolved}/`;
      return allFiles
        .filter((path) => path.startsWith(prefix))
        .map((path) => `${requested}/${path.slice(prefix.length)}`);
    },
    readFile: async (path) => {
      const entry = await findEntry(path);
      if (entry?.kind !== 'file') return null;
      if (entry.bytes > maxFileBytes)
        throw unsupported(path, `is larger than ${maxFileBytes / 1_048_576} MiB`, 'put it into an image');
      const content = await readBlob(entry.id);
      if (lfsPointerPattern.test(content.toString('latin1', 0, 64)))
        throw unsupported(path, 'is stored in Git LFS', commitHint);
      return content;
    },
    getObjectId: async (path) => (await findEntry(path))?.id ?? null,
  };
};
