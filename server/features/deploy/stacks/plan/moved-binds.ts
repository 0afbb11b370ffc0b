// Explains bind mounts whose source changes because the same file is deployed from another folder or by another user.
import { quoteForShell } from '../../../../../shared/shell-quote.ts';
import { toAbsolutePath } from '../../../../../stack-file/path.ts';
import type { RelativeBind } from '../../../../../stack-file/stack.ts';

/** Returns a folder in which the relative path resolves to `source`, or null if there is none. */
const findBaseFolder = (written: string, source: string): string | null => {
  let folder = source;
  for (const segment of written.split('/').reverse()) {
    // The name of a folder that the path leaves with `..` does not matter.
    if (segment === '..') folder = toAbsolutePath(folder, 'stack');
    else if (segment !== '.' && segment !== '') folder = toAbsolutePath(folder, '..');
  }
  return toAbsolutePath(folder, written) === source ? folder : null;
};

/** Returns null if the source stays the same, or if an edit of the file changed it. */
export const describeMovedBind = (
  { target, written, source }: RelativeBind,
  current: string,
): string | null => {
  const previous = toAbsolutePath('/', `./${current}`);
  if (previous === toAbsolutePath('/', `./${source}`)) return null;
  const relative = written.replace(/^(?:~|\$PWD)/, '.');
  const folder = findBaseFolder(relative, previous);
  if (folder === null) return null;
  const option =
    relative === written
      ? `, or deploy with --host-folder ${quoteForShell(folder)} (fleet documents: hostFolder)`
      : '';
  return `the source of ${target} moves from ${previous} to ${source}, but its data does not, and tasks fail on nodes without that path; to keep it, write ${previous} in the file${option}`;
};
