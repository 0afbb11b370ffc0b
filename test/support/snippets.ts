// Extracts code snippets from the documentation verbatim, as a reader copies them.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { getOperationAST, Kind, OperationTypeNode, parse } from 'graphql';

export type Snippet = { path: string; line: number; language: string; text: string };

/** @param path relative to the repository root, such as `docs/api/nodes.md`. */
export const readSnippets = (path: string): Snippet[] => {
  const text = readFileSync(fileURLToPath(new URL(`../../${path}`, import.meta.url)), 'utf8');
  return [...text.matchAll(/^```(\w*)\n(.*?)^```$/gms)].map(({ 1: language = '', 2: code = '', index }) => ({
    path,
    line: text.slice(0, index).split('\n').length,
    language,
    text: code,
  }));
};

/**
 * Returns the range of lines from a `##` heading to the next one, or all lines without a heading. `end` is exclusive.
 * @throws Error if the page lacks the heading.
 */
export const findSection = (lines: readonly string[], heading?: string): { start: number; end: number } => {
  if (heading === undefined) return { start: 0, end: lines.length };
  const start = lines.indexOf(heading);
  if (start === -1) throw new Error(`the page has no heading ${heading}`);
  const next = lines.findIndex((line, index) => index > start && line.startsWith('## '));
  return { start, end: next === -1 ? lines.length : next };
};

/** Returns whether a snippet is a query or a dry run, which a reader can paste without changing anything. */
export const isReadOnlySnippet = (text: string): boolean => {
  const [definition] = parse(text).definitions;
  return (
    definition?.kind === Kind.OPERATION_DEFINITION &&
    (definition.operation === OperationTypeNode.QUERY || text.includes('dryRun: true'))
  );
};

/** Returns the name of a GraphQL snippet's operation, or null if it is anonymous. */
export const getOperationName = (text: string): string | null =>
  getOperationAST(parse(text))?.name?.value ?? null;

/**
 * Returns the GraphQL snippet with this operation name. Pass both arguments as literals: docs.test.ts
 * searches for such calls to determine which snippets are run.
 * @throws Error unless exactly one has that name.
 */
export const snippet = (path: string, name: string): string => {
  const [found, ...others] = readSnippets(path).filter(
    ({ language, text }) => language === 'graphql' && getOperationName(text) === name,
  );
  if (!found || others.length > 0) throw new Error(`${path} has not one snippet ${name}`);
  return found.text;
};

/** @returns the page with this table between `<!-- name: … -->` and `<!-- /name -->`. */
export const replaceTable = (page: string, name: string, table: string): string => {
  const [start = '', after] = page.split(new RegExp(`(?<=<!-- ${name}: .* -->\\n)`));
  const end = after?.indexOf(`<!-- /${name} -->`) ?? -1;
  if (end === -1) throw new Error(`there is no place for the table ${name}`);
  return `${start}${table}${after?.slice(end)}`;
};
