// Copies the pages and their pictures from the checkout. VitePress compiles them to modules, which find Vue only below this package.
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const checkout: string = fileURLToPath(new URL('../../..', import.meta.url));
export const pagesDir: string = join(checkout, 'packages/manual/pages');

const pathspecs = ['*.md', 'docs/*.png', 'docs/*.svg', ':!packages', ':!test'];

export const copyPages = (): void => {
  rmSync(pagesDir, { recursive: true, force: true });
  const files = execFileSync(
    'git',
    ['ls-files', '--cached', '--others', '--exclude-standard', ...pathspecs],
    {
      cwd: checkout,
      encoding: 'utf8',
    },
  );
  for (const file of files.trim().split('\n'))
    cpSync(join(checkout, file), join(pagesDir, file === 'README.md' ? 'index.md' : file));
};
