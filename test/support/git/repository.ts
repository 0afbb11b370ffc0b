// A real git repository for tests. Commits are written with `git fast-import`, one process each.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Null removes the path. */
export type TestFile = string | Buffer | null | { link: string } | { submodule: string };

export type CommitOptions = {
  subject?: string;
  author?: string;
  /** A branch or a full ref. A new one starts from `main`. */
  branch?: string;
  /** Replaces the history and all files, as a force push does. */
  force?: boolean;
};

export type RepositoryOptions = { objectFormat?: 'sha1' | 'sha256' };

export const gitEnvironment = {
  PATH: process.env.PATH,
  GIT_CONFIG_NOSYSTEM: '1',
  GIT_CONFIG_GLOBAL: '/dev/null',
};

const runGit = async (args: readonly string[], input?: Buffer): Promise<string> => {
  const running = promisify(execFile)('git', args, { env: gitEnvironment });
  running.child.stdin?.on('error', () => undefined).end(input);
  return (await running).stdout.trim();
};

const encodeData = (content: string | Buffer): Buffer =>
  Buffer.concat([
    Buffer.from(`data ${Buffer.byteLength(content)}\n`),
    Buffer.from(content),
    Buffer.from('\n'),
  ]);

const encodeFile = (path: string, file: TestFile): Buffer[] => {
  const quoted = JSON.stringify(path);
  if (file === null) return [Buffer.from(`D ${quoted}\n`)];
  if (typeof file === 'string' || Buffer.isBuffer(file))
    return [Buffer.from(`M 100644 inline ${quoted}\n`), encodeData(file)];
  if ('link' in file) return [Buffer.from(`M 120000 inline ${quoted}\n`), encodeData(file.link)];
  return [Buffer.from(`M 160000 ${file.submodule} ${quoted}\n`)];
};

const toRef = (branch: string): string => (branch.startsWith('refs/') ? branch : `refs/heads/${branch}`);

/** Creates the empty, bare repository `NAME.git` in `root`, with the default branch `main`. */
export const createTestRepository = async (
  root: string,
  name: string,
  { objectFormat = 'sha1' }: RepositoryOptions = {},
) => {
  const folder = join(root, `${name}.git`);
  await runGit([
    'init',
    '--quiet',
    '--bare',
    '--template=',
    '--initial-branch=main',
    `--object-format=${objectFormat}`,
    folder,
  ]);
  const git = (...args: string[]): Promise<string> => runGit(['--git-dir', folder, ...args]);
  const heads = new Map<string, string>();
  let commitCount = 0;
  return {
    folder,
    git,
    /** Adds, replaces or removes the files, and leaves the others. @returns the id of the commit. */
    commit: async (files: Record<string, TestFile>, options: CommitOptions = {}): Promise<string> => {
      commitCount += 1;
      const { subject = `Commit ${commitCount}`, author = 'Test Author', branch = 'main', force } = options;
      const ref = toRef(branch);
      const parent = force ? undefined : (heads.get(ref) ?? heads.get(toRef('main')));
      const identity = `${author} <author@example.org> ${1_700_000_000 + commitCount} +0000`;
      const input = Buffer.concat([
        Buffer.from(`commit ${ref}\nmark :1\nauthor ${identity}\ncommitter ${identity}\n`),
        encodeData(subject),
        Buffer.from(parent ? `from ${parent}\n` : ''),
        ...Object.entries(files).flatMap(([path, file]) => encodeFile(path, file)),
        Buffer.from('\nget-mark :1\n'),
      ]);
      const id = await runGit(['--git-dir', folder, 'fast-import', '--quiet', '--force'], input);
      heads.set(ref, id);
      return id;
    },
    removeBranch: async (branch: string): Promise<void> =>
      void (await git('update-ref', '-d', toRef(branch))),
  };
};
