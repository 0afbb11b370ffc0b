// A variables file whose values are stored is refused whole if one of them could lose a part.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of stack files.
import { expect, it } from 'vitest';
import { parseStoredVariables } from '../../stack-file/variables-file.ts';

const parse = (...texts: string[]) => parseStoredVariables(texts.map((text) => ({ name: 'a.env', text })));

it.each([
  ['A=m4q$Rest9', 2],
  ['A="m4q$Rest9"', 2],
  ['A=$2y$10$Rest9$Rest9', 2],
  ['A=m4q #Rest9', 2],
  ['A="m4q"#Rest9', 2],
  ['A=m4q\nRest9', 3],
])('refuses %j without showing the value', (text, line) => {
  const parseFile = () => parse(`OK=1\n${text}\n`);
  expect(parseFile).toThrow(new RegExp(`^a.env:${line}: .*single quotes.*$`));
  expect(parseFile).not.toThrow(/m4q|Rest9/);
});

it('accepts what Compose defines, and the variables of an earlier file', () => {
  expect(parse("\ufeffA='m4q$Rest9 #1'\r\nB=b # comment\r\n", 'C=$B$$${D:-}#c\nA')).toEqual([
    { name: 'A', value: 'm4q$Rest9 #1' },
    { name: 'B', value: 'b' },
    { name: 'C', value: 'b$#c' },
  ]);
});
