// The client has a predefined document for each root field, and none exceeds the server's size or cost
// limits.
import { getOperationAST, parse } from 'graphql';
import { describe, expect, it } from 'vitest';
import * as cliDocuments from '../../cli/generated/documents.ts';
import * as documents from '../../client/generated/documents.ts';
import { createCursorReader } from '../../client/resumable.ts';
import { createReadDocument } from '../../server/api/document.ts';
import { estimateCost, maxCost } from '../../server/api/document-cost.ts';
import { schema } from '../../server/api/schema.ts';
import * as consoleDocuments from '../../web/generated/documents.ts';

const read = createReadDocument(schema);
const fieldsOf = (type: ReturnType<typeof schema.getQueryType>): string[] =>
  Object.keys(type?.getFields() ?? {});
const ready = Object.entries(documents).map(([name, document]) => [name, String(document)] as const);
const texts = new Map(ready);

describe('the predefined documents', () => {
  it('cover each root field once', () => {
    const fields = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()].flatMap(
      fieldsOf,
    );
    expect(ready.map(([name]) => name).sort()).toEqual(fields.sort());
  });

  it('still select a field that was deprecated', () => {
    expect(texts.get('auditLog')).toContain(' undoOperationId');
  });

  it.each(ready)('%s is accepted by the server, with pages of a hundred', (_, text) => {
    const { document, errors } = read(text);
    expect(errors).toEqual([]);
    const operation = getOperationAST(document);
    if (!operation) throw new Error('no operation');
    expect(estimateCost(schema, document, operation, { first: 100 })).toBeLessThanOrEqual(maxCost);
  });

  it.each(fieldsOf(schema.getMutationType()))('%s selects the outcome of its operation', (name) => {
    const text = texts.get(name) ?? '';
    expect(text).toMatch(/\.\.\.OperationParts/);
    expect(text).toMatch(
      /fragment OperationParts on Operation \{.* failure \{ code hint message retryable\b/,
    );
    expect(text).toMatch(/fragment OperationParts on Operation \{.* id .* requestId .* state /);
  });

  it.each(fieldsOf(schema.getSubscriptionType()))('%s can resume after a disconnect', (name) => {
    const cursorOf = createCursorReader(texts.get(name) ?? '');
    expect(cursorOf({ [name]: { cursor: 'c1' } })).toBe('c1');
  });
});

it.each([
  ['skep', cliDocuments],
  ['the console', consoleDocuments],
])('no document of %s exceeds the cost limit, with pages of a hundred', (_, all) => {
  const costs = Object.entries(all).flatMap(([name, text]) => {
    if (!name.endsWith('Document')) return [];
    const document = parse(String(text));
    const operation = getOperationAST(document);
    return operation
      ? [{ name, cost: estimateCost(schema, document, operation, { first: 100, last: 100 }) }]
      : [];
  });
  expect(costs.length).toBeGreaterThan(50);
  expect(costs.filter(({ cost }) => cost > maxCost)).toEqual([]);
});

it('a page costs by its requested size, also if that is below the default', () => {
  const document = parse('query ($first: Int = 10) { operations(first: $first) { edges { cursor } } }');
  const operation = getOperationAST(document) ?? expect.fail('no operation');
  const costs = [{}, { first: 5 }, { first: null }].map((variables) =>
    estimateCost(schema, document, operation, variables),
  );
  expect(costs).toEqual([12, 7, 52]);
});
