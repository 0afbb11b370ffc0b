// A quoted value reaches the program unchanged, and is harmless to display.
import { describe, expect, it } from 'vitest';
import { sh } from '../../shared/shell-quote.ts';
import { pasteCommand } from '../support/paste.ts';

const plainValues = ['', 'a b', "it's", '$(touch x)', '`touch x`', 'a;touch x', '*', '~', 'a\\', 'größe'];
const controlValues = ['a\n', 'a\tb1', '\u001b[2J7', 'ü\u202e\u2028', "\n'; touch x #", "\n\\'; touch x #"];

describe('sh', () => {
  it('leaves ordinary values as they are', () => {
    expect(sh`skep x ${'web-1.example'} ${'a=b'} ${-1} ${'-'}`).toBe('skep x web-1.example a=b -1 -');
  });

  it.each([...plainValues, ...controlValues])('passes %j as one argument', async (value) => {
    const command = sh`skep ${value}`;
    expect(command).not.toMatch(/[\p{Cc}\p{Bidi_Control}\p{Zl}]/u);
    expect(await pasteCommand(command)).toEqual({ args: [value], files: [] });
  });

  it.each(controlValues)('executes nothing of %j in a shell that may lack $-quotes', async (value) => {
    expect(await pasteCommand(sh`skep ${value}`, 'sh')).toEqual({ args: [expect.any(String)], files: [] });
  });

  it('does not let NUL shorten a name to that of something else', async () => {
    expect((await pasteCommand(sh`skep ${'web\0\n'}`)).args).toEqual(['web\ufffd\n']);
  });

  it('keeps a value from being read as an option', () => {
    expect(sh`skep drain ${'--help'}`).toBe("skep drain ' --help'");
  });
});
