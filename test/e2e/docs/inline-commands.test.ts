// No test runs the `skep` commands in the sentences and tables of the manual, so this one checks that they exist.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { createProgram } from '../../../cli/program.ts';
import { findUnknownWords } from '../../support/find-unknown-words.ts';

const root = new URL('../../../', import.meta.url);
const program = await createProgram({
  exit: { status: 'succeeded' },
  signal: new AbortController().signal,
  env: {},
});

it('finds a command or flag that does not exist', () => {
  expect(findUnknownWords(program, 'skep node cordon web-1')).toEqual(['cordon']);
  expect(findUnknownWords(program, 'skep exec -itz --no-such-flag web.2 sh')).toEqual([
    '-z',
    '--no-such-flag',
  ]);
});

it('the manual names only commands and flags that exist', () => {
  const pages = readdirSync(new URL('docs', root), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.md'))
    .map((path) => `docs/${path}`);
  const commands = ['README.md', 'SECURITY.md', ...pages].flatMap((page) =>
    [...readFileSync(new URL(page, root), 'utf8').matchAll(/`(skep [^`\n]+)`/g)].map(([, line = '']) => ({
      page,
      line,
      unknownWords: findUnknownWords(program, line),
    })),
  );
  expect(commands.length).toBeGreaterThan(100);
  expect(commands.filter(({ unknownWords }) => unknownWords.length > 0)).toEqual([]);
});
