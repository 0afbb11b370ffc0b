// How `skep api` reads variables and rewrites a mutation.
import { parse, print } from 'graphql';
import { expect, it } from 'vitest';
import { removeRequireSuccess } from '../../cli/observe-mutation.ts';
import { parseJson } from '../../cli/parse-json.ts';

it.each([
  ['{"node":"n2",}', 'is not valid JSON: a trailing comma is not allowed (line 1, column 14).'],
  ['{"a":[1,\n]}', 'is not valid JSON: a trailing comma is not allowed (line 2, column 1).'],
  ['// note\n{}', 'is not valid JSON: comments are not allowed (line 1, column 1).'],
  ['{\n  "a": 1 # note\n}', 'is not valid JSON: comments are not allowed (line 2, column 10).'],
  ["{'a':1}", 'is not valid JSON: strings need double quotes (line 1, column 2).'],
  ['{"password": secret}', 'is not valid JSON: unexpected character (line 1, column 14).'],
  ['{"a":"b', 'is not valid JSON: unexpected end (line 1, column 8).'],
  [' \n', 'is empty.'],
])('names the position of the mistake in %j, and quotes no value', (text, message) => {
  expect(() => parseJson(text, 'vars.json')).toThrow(
    expect.objectContaining({ message: `vars.json ${message}` }),
  );
});

it.each([
  ['mutation { m(input: { a: 1, requireSuccess: true }) }', 'mutation { m(input: { a: 1 }) }'],
  ['mutation ($f: Boolean = true) { m(input: { requireSuccess: $f }) }', 'mutation { m(input: {}) }'],
  [
    'mutation ($f: Boolean) { m(input: { dryRun: $f, requireSuccess: $f }) }',
    'mutation ($f: Boolean) { m(input: { dryRun: $f }) }',
  ],
  // The server must still reject a `$dryRun` that the user forgot to pass on.
  ['mutation ($dryRun: Boolean) { m(input: {}) }', 'mutation ($dryRun: Boolean) { m(input: {}) }'],
])('removes requireSuccess from %s', (document, expected) => {
  expect(print(removeRequireSuccess(parse(document)))).toBe(print(parse(expected)));
});
