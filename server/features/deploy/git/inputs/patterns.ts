// Expands a pattern such as apps/*/compose.yml to the stacks of a commit. `*` is the name of the stack.
import { Failure } from '../../../../platform/failure.ts';
import type { CommitReader } from '../repository/commit.ts';
import { normalizeRepositoryPath } from './source-options.ts';

export type PatternMatch = { stack: string; paths: string[] };

export const isPattern = (path: string): boolean => path.includes('*');

/** `*` stays within a folder name and `**` does not. A regular expression could backtrack for minutes. */
const matchesGlob = (text: string, glob: string): boolean => {
  let ends = new Set([0]);
  for (const token of glob.match(/\*\*\/?|\*|[^*]+/g) ?? []) {
    const next = new Set<number>();
    for (const start of ends) {
      if (!token.startsWith('*')) {
        if (text.startsWith(token, start)) next.add(start + token.length);
        continue;
      }
      for (let end = start; end <= text.length && !next.has(end); end += 1) {
        next.add(end);
        if (token === '*' && text[end] === '/') break;
      }
    }
    ends = next;
  }
  return ends.has(text.length);
};

/** An exclusion names a stack, its file or, if it has a slash, a folder. */
const isExcluded = ({ stack, paths: [path = ''] }: PatternMatch, glob: string): boolean =>
  matchesGlob(stack, glob) ||
  matchesGlob(path, glob) ||
  (glob.includes('/') && matchesGlob(path, `${glob}/**`));

/**
 * The first path selects the stacks. In a later path, `*` is the same name, and such a file is left out for the stacks
 * that lack it. The names are not validated. The result is sorted by path, and can be empty.
 * @throws Failure BAD_USER_INPUT if the first path has no `*`, or a path has `**`.
 */
export const expandPattern = async (
  reader: Pick<CommitReader, 'listFiles'>,
  patterns: readonly string[],
  exclude: readonly string[] = [],
): Promise<PatternMatch[]> => {
  const [first = '', ...others] = patterns.map(normalizeRepositoryPath);
  if (!isPattern(first) || [first, ...others].some((pattern) => pattern.includes('**')))
    throw new Failure(
      'BAD_USER_INPUT',
      `${patterns.join(', ')}: the first path needs a *, which stands for the name of the stack and matches no /`,
      "write a pattern such as 'apps/*/compose.yml', and follow other folders separately",
    );
  const parts = first.split('*');
  const [prefix = ''] = parts;
  const fixedLength = parts.join('').length;
  const files = await reader.listFiles();
  const existing = new Set(others.length > 0 ? files : []);
  const exclusions = exclude.map(normalizeRepositoryPath);
  return files.flatMap((path) => {
    const stack = path.slice(prefix.length, prefix.length + (path.length - fixedLength) / (parts.length - 1));
    // As in a shell, `*` does not match a leading dot.
    if (!/^[^./][^/]*$/.test(stack) || parts.join(stack) !== path) return [];
    const later = others.flatMap((pattern) => {
      const laterPath = pattern.split('*').join(stack);
      return isPattern(pattern) && !existing.has(laterPath) ? [] : [laterPath];
    });
    const match = { stack, paths: [path, ...later] };
    return exclusions.some((glob) => isExcluded(match, glob)) ? [] : [match];
  });
};
