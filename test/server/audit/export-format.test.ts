// The parameters of an export, and the cells of its CSV.
import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { buildSchema, type GraphQLInputObjectType } from 'graphql';
import { expect, it } from 'vitest';
import { createCsvWriter } from '../../../server/audit/export-csv.ts';
import { parseExportQuery } from '../../../server/audit/export-query.ts';

const parse = (query: string) => parseExportQuery(`/audit/export?${query}`);

it('knows every field of AuditFilter', () => {
  const schema = buildSchema(readFileSync(new URL('../../../schema.graphql', import.meta.url), 'utf8'));
  for (const name of Object.keys((schema.getType('AuditFilter') as GraphQLInputObjectType).getFields()))
    expect(() => parse(`${name}=`), name).not.toThrow(/Unrecognized/);
  expect(() => parse('nosuch=')).toThrow(/Unrecognized/);
});

it.each([
  ['', [{}]],
  ['format=csv&format=csv&afterSeq=3', [{}]],
  ['action=a&action=b&action=a', [{ action: 'a' }, { action: 'b' }]],
  [
    'actor=a,b&node=1&node=2',
    [
      { actor: 'a,b', node: '1' },
      { actor: 'a,b', node: '2' },
    ],
  ],
  ['phase=intent, outcome&phase=DENIED', [{ phase: ['INTENT', 'OUTCOME', 'DENIED'] }]],
  ['isRefused=true&fromSeq=7', [{ isRefused: true, fromSeq: 7 }]],
])('reads ?%s', (query, filters) => {
  expect(parse(query).filters).toEqual(filters);
});

it.each([
  ['fromSeq=1&fromSeq=2', 'fromSeq: has several values'],
  ['afterSeq=-1', 'afterSeq: must be a sequence number'],
  [`afterHash=${'0'.repeat(64)}`, 'afterHash: needs afterSeq'],
  ['rotatedTokens=both', 'rotatedTokens: '],
  [
    Array.from({ length: 8 }, (_, index) => `actor=${index}&node=${index}`).join('&'),
    'more than 50 combinations',
  ],
])('refuses ?%s', (query, message) => {
  expect(() => parse(query)).toThrow(message);
});

const toCsv = (row: object): Promise<string> => text(Readable.from([row]).pipe(createCsvWriter()));

it.each([
  '=1+1',
  'x;=1+1;y',
  'x\t+1',
  'x;;@SUM(1)',
  'x; -1+1',
  'x;"=1+1"',
  'x\n=1+1',
  'x\r\n=1',
  ';＝1',
  'a,b;=1',
])('has no formula for %j, whichever character separates the cells', async (reason) => {
  const csv = await toCsv({ reason, summary: reason, inputJson: JSON.stringify({ reason }) });
  for (const cell of csv.split(/[;\t\r\n]/)) expect(cell).not.toMatch(/^[ "]*[=+\-@＝]/);
  expect(csv).not.toMatch(/,"?[=+\-@＝]/);
});

it('leaves other text and the value of JSON as they are', async () => {
  const csv = await toCsv({ reason: 'a; b-c = d', inputJson: '"x;=1"' });
  expect(csv).toContain(',a; b-c = d,"""x\\u003b=1""",');
});
