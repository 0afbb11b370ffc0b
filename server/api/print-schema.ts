// Implements `npm run schema`, which writes schema.graphql from the code. With --check, it fails if the file
// is out of date.
import { readFileSync, writeFileSync } from 'node:fs';
import { lexicographicSortSchema, printSchema } from 'graphql';
import { schema } from './schema.ts';
import { addOverview } from './schema-overview.ts';

const path = new URL('../../schema.graphql', import.meta.url);
const text = `${printSchema(addOverview(lexicographicSortSchema(schema)))}\n`;
if (!process.argv.includes('--check')) writeFileSync(path, text);
else if (readFileSync(path, 'utf8') !== text) {
  console.error('schema.graphql is not what the code says; run npm run schema and commit it');
  process.exitCode = 1;
}
