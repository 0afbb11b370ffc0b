// Reads from git which files a change has touched.
import { execFileSync } from 'node:child_process';

/** A checkout without a base does not say where its change began, so the newest commits count as that change. */
const fallbackHours = 4;

const runGit = (cwd: string, ...args: string[]): string =>
  execFileSync('git', args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] }).trim();

const findMergeBase = (cwd: string, revision: string): string | null => {
  try {
    return runGit(cwd, 'merge-base', revision, 'HEAD');
  } catch {
    // The branch has no upstream, or a forced push has replaced the revision.
    return null;
  }
};

const findBase = (cwd: string, requestedBase: string | undefined): string => {
  const head = runGit(cwd, 'rev-parse', 'HEAD');
  const requested = requestedBase ? findMergeBase(cwd, requestedBase) : null;
  if (requested !== null) return requested;
  const upstream = findMergeBase(cwd, '@{upstream}');
  if (upstream !== null && upstream !== head) return upstream;
  const before = Number(runGit(cwd, 'log', '-1', '--format=%ct')) - fallbackHours * 3_600;
  return runGit(cwd, 'rev-list', '-1', `--min-age=${before}`, 'HEAD') || head;
};

/** Includes uncommitted and deleted files, with paths from the root of the checkout. */
export const readChangedFiles = (cwd: string, requestedBase?: string): { base: string; files: string[] } => {
  const base = findBase(cwd, requestedBase);
  const lists = [
    runGit(cwd, 'diff', '--name-only', '--no-renames', '-z', base),
    runGit(cwd, 'ls-files', '--others', '--exclude-standard', '-z'),
  ];
  return { base, files: lists.flatMap((list) => list.split('\0')).filter(Boolean) };
};
