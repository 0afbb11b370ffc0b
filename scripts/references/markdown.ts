// Markdown helpers for the generated reference pages.

/** Pages by their path below docs/reference/. */
export type Pages = Record<string, string>;

const generatedNotice = '<!-- `npm run docs` writes this page from the code. -->';

/** Escapes what Markdown or HTML would interpret, outside of code spans. */
export const escapeText = (text: string): string =>
  text
    .split(/(`[^`]*`)/)
    .map((part, index) => (index % 2 === 1 ? part : part.replace(/[\\<*[{]/g, '\\$&')))
    .join('');

const formatRow = (cells: readonly string[]): string =>
  `| ${cells.map((cell) => cell.replace(/\s*\n\s*/g, ' ').replaceAll('|', '\\|')).join(' | ')} |`;

/** Returns an empty string if there are no rows. */
export const formatTable = (headers: readonly string[], rows: readonly (readonly string[])[]): string =>
  rows.length === 0 ? '' : [headers, headers.map(() => '---'), ...rows].map(formatRow).join('\n');

/** Joins paragraphs, tables and headings, and leaves out empty ones. */
export const joinBlocks = (blocks: readonly string[]): string => blocks.filter(Boolean).join('\n\n');

export const formatPage = (title: string, blocks: readonly string[]): string =>
  `${joinBlocks([`# ${title}`, generatedNotice, ...blocks])}\n`;
