// Compares the response to a GraphQL example of the manual with the `json` block that follows it.
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import type { GraphQLRequester } from '../../lab/client.ts';
import { at } from './at.ts';
import { matchesOutput } from './console-block.ts';
import { readSnippets } from './snippets.ts';

const maxLineLength = 100;

const formatInline = (value: unknown): string =>
  JSON.stringify(value, null, 1)
    .replaceAll(/\[\n\s*/g, '[')
    .replaceAll(/\n\s*\]/g, ']')
    .replaceAll(/\n\s*/g, ' ');

/** Breaks a value into lines only where it is too long. An object with one field stays on its parent's line. */
const formatJson = (value: unknown, indent = ''): string => {
  const inline = formatInline(value);
  if (typeof value !== 'object' || value === null || indent.length + inline.length <= maxLineLength)
    return inline;
  const inner = `${indent}  `;
  if (Array.isArray(value))
    return `[\n${value.map((item) => inner + formatJson(item, inner)).join(',\n')}\n${indent}]`;
  const entries = Object.entries(value);
  if (entries.length === 1) return `{ "${at(entries, 0)[0]}": ${formatJson(at(entries, 0)[1], indent)} }`;
  const lines: string[] = [];
  for (const [name, field] of entries) {
    const text = `"${name}": ${formatJson(field, inner)}`;
    const joined = `${lines.at(-1)}, ${text}`;
    if (lines.length > 0 && joined.length <= maxLineLength) lines[lines.length - 1] = joined;
    else lines.push(inner + text);
  }
  return `{\n${lines.join(',\n')}\n${indent}}`;
};

/** Cursors and join commands differ between runs, and mean nothing to a reader. */
const elideOpaqueValues = (text: string): string =>
  text.replaceAll(/("\w*[cC]ursor": )"[^"]+"/g, '$1"…"').replaceAll(/SWMTKN-1-\S+ [\d.]+/g, 'SWMTKN-1-… …');

export type ResponseChecker = {
  /** Compares `data` with the page. With `vitest --update`, it replaces a response that differs. */
  check(request: string, data: unknown): void;
  /** Sends a request of the page, and checks its response. */
  run(graphql: GraphQLRequester, request: string, variables?: Record<string, unknown>): Promise<any>;
};

/** The current test fails unless it checks every response on the page. */
export const createResponseChecker = (page: string): ResponseChecker => {
  const file = fileURLToPath(new URL(`../../${page}`, import.meta.url));
  const listExamples = () =>
    readSnippets(page).flatMap(({ language, text }, index, snippets) => {
      const response = snippets[index + 1];
      return language === 'graphql' && response?.language === 'json' ? [{ request: text, response }] : [];
    });
  const unchecked = new Set(listExamples().map(({ request }) => request));
  onTestFinished(() => expect([...unchecked], `requests of ${page} that were not checked`).toEqual([]));

  const check: ResponseChecker['check'] = (request, data) => {
    unchecked.delete(request);
    const { response } =
      listExamples().find((example) => example.request === request) ??
      expect.fail(`${page} shows no response to ${request}`);
    const documented = JSON.stringify(JSON.parse(response.text), null, 1);
    const received = JSON.stringify(data, null, 1);
    if (matchesOutput(documented, received)) return;
    if (expect.getState().snapshotState.snapshotUpdateState !== 'all') {
      expect.soft(received, request).toBe(documented);
      return;
    }
    const replacement = formatJson(JSON.parse(elideOpaqueValues(received)));
    const lines = readFileSync(file, 'utf8').split('\n');
    const lineCount = response.text.split('\n').length - 1;
    writeFileSync(file, lines.toSpliced(response.line, lineCount, replacement).join('\n'));
  };
  return {
    check,
    run: async (graphql, request, variables) => {
      const data = await graphql(request, variables);
      check(request, data);
      return data;
    },
  };
};
