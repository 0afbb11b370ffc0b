// `--flag=true` and `--flag=false` are options of `skep` only before the command of a container.
import { expect, it } from 'vitest';
import { normalizeBooleanFlags } from '../../cli/boolean-flags.ts';
import { createProgram } from '../../cli/program.ts';

it.each([
  [
    'service create --name web -dp 80:80 --verbose=true app:1 serve --verbose=false --quiet=true',
    'service create --name web -dp 80:80 --verbose app:1 serve --verbose=false --quiet=true',
  ],
  ['--context prod exec --tty=false web.1 ls --quiet=true', '--context prod exec web.1 ls --quiet=true'],
  ['service update web --force=true --verbose=false', 'service update web --force'],
])('normalizes %s', async (line, expected) => {
  const args = line.split(' ');
  const runtime = { exit: { status: 'succeeded' as const }, signal: new AbortController().signal, env: {} };
  expect(normalizeBooleanFlags(await createProgram(runtime, args), args).join(' ')).toBe(expected);
});
