// Makes links to source files and examples work on the site, which serves a copy of each as plain text.
import { cpSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import type { MarkdownEnv, MarkdownRenderer } from 'vitepress';
import { checkout, pagesDir } from './pages.ts';

/** Paths from the root of the checkout. */
const linkedFiles = new Set<string>();

const toSiteLink = (href: string, page: string): string => {
  const [path = '', anchor] = href.split('#');
  if (path === '' || URL.canParse(href)) return href;
  const file = relative(pagesDir, resolve(dirname(page), path));
  if (file === 'README.md') return anchor ? `/#${anchor}` : '/';
  if (file.endsWith('.md')) return href;
  linkedFiles.add(file);
  return `/files/${file}.txt`;
};

export const rewriteLinks = (markdown: MarkdownRenderer): void => {
  markdown.core.ruler.push('links_to_files', ({ tokens, env }) => {
    const { path } = env as MarkdownEnv;
    for (const token of tokens.flatMap(({ children }) => children ?? []))
      if (token.type === 'link_open') token.attrSet('href', toSiteLink(token.attrGet('href') ?? '', path));
  });
};

/** @throws Error if a linked file does not exist. */
export const copyLinkedFiles = (outDir: string): void => {
  for (const file of linkedFiles) cpSync(join(checkout, file), join(outDir, 'files', `${file}.txt`));
};
