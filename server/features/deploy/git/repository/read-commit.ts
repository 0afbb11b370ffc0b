// Reads the metadata and the tree of a commit from a cache.
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Commit } from './commit.ts';
import type { Tree, TreeEntry } from './commit-reader.ts';
import { FetchError, toFetchError, toPrintable } from './fetch-error.ts';
import { runProgram } from './run-program.ts';

const maxTreeEntries = 100_000;
/** The end of the year 9999. A commit can claim any date. */
const maxDateSeconds = 253_402_300_799;
const kindByMode: Readonly<Record<string, TreeEntry['kind']>> = {
  '040000': 'folder',
  '120000': 'link',
  '160000': 'submodule',
};

const tooManyFiles = (): FetchError =>
  new FetchError('TOO_LARGE', `the commit has more than ${maxTreeEntries.toLocaleString('en')} files`);

/** @throws FetchError, or the reason of the signal. */
export const runLocalGit = async (
  gitDir: string,
  args: string[],
  signal: AbortSignal,
  env: NodeJS.ProcessEnv = {},
): Promise<string> => {
  const result = await runProgram('git', ['--git-dir=.', ...args], { cwd: gitDir, env, signal });
  signal.throwIfAborted();
  if (result.outcome === 'outputTooLarge') throw tooManyFiles();
  if (result.outcome !== 'succeeded') throw toFetchError(result, '', []);
  return result.stdout.toString();
};

export const readCommit = async (
  gitDir: string,
  revision: string,
  signal: AbortSignal,
): Promise<{ commit: Commit; treeId: string }> => {
  const args = ['log', '-1', '--format=%H%x00%T%x00%ct%x00%an%x00%s', `${revision}^{commit}`, '--'];
  const output = await runLocalGit(gitDir, args, signal);
  const [id = '', treeId = '', seconds, author = '', subject = ''] = output.split('\0');
  const committedAt = new Date(Math.min(Number(seconds) || 0, maxDateSeconds) * 1_000);
  return {
    commit: { id, subject: toPrintable(subject, 200), author: toPrintable(author, 100), committedAt },
    treeId,
  };
};

/** Returns the first parent, or null for a root commit. `git log` hides the parents of a shallow commit. */
export const readParentId = async (
  gitDir: string,
  commitId: string,
  signal: AbortSignal,
): Promise<string | null> =>
  /^tree \w+\nparent (\w+)\n/.exec(
    await runLocalGit(gitDir, ['cat-file', 'commit', commitId], signal),
  )?.[1] ?? null;

export const readTree = async (gitDir: string, treeId: string, signal: AbortSignal): Promise<Tree> => {
  const output = await runLocalGit(gitDir, ['ls-tree', '-r', '-t', '-l', '-z', treeId], signal);
  const lines = output.split('\0').slice(0, -1);
  if (lines.length > maxTreeEntries) throw tooManyFiles();
  const tree = new Map<string, TreeEntry>([['', { kind: 'folder', id: treeId, bytes: 0 }]]);
  await mapInSlices(lines, (line) => {
    const [, mode = '', id = '', size, path] = /^(\d+) \w+ (\w+) +(\d+|-)\t(.+)$/s.exec(line) ?? [];
    // Git prints BAD as the size of an object that it cannot read.
    if (path === undefined) throw new FetchError('OTHER', 'the cache is damaged');
    tree.set(path, { kind: kindByMode[mode] ?? 'file', id, bytes: Number(size) || 0 });
  });
  return tree;
};
