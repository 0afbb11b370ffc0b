// Configures the site of the manual. Its pages are the Markdown files of the checkout, unchanged.
import { join } from 'node:path';
import { slug } from 'github-slugger';
import { defineConfig, type MarkdownRenderer } from 'vitepress';
import { copyLinkedFiles, rewriteLinks } from './links.ts';
import { checkout, copyPages, pagesDir } from './pages.ts';
import { readSidebar } from './sidebar.ts';

/** Vue would evaluate double braces, which the pages use for Go templates. */
const disableVueSyntax = (markdown: MarkdownRenderer): void => {
  markdown.core.ruler.push('disable_vue_syntax', ({ tokens }) => {
    for (const token of tokens)
      if (/^(?:paragraph|heading|list_item|tr)_open$/.test(token.type)) token.attrSet('v-pre', '');
  });
};

copyPages();

export default defineConfig({
  title: 'Skep',
  description: 'A GraphQL control plane for Docker Swarm',
  base: process.env.MANUAL_BASE ?? '/',
  srcDir: pagesDir,
  outDir: join(checkout, 'dist/manual'),
  markdown: {
    // The links in the pages use GitHub's anchors.
    anchor: { slugify: (heading) => slug(heading) },
    // Single braces are text too.
    attrs: { disable: true },
    languageAlias: { haproxy: 'ini' },
    config: (markdown) => {
      markdown.use(rewriteLinks);
      markdown.use(disableVueSyntax);
    },
  },
  buildEnd: ({ outDir }) => copyLinkedFiles(outDir),
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/README' },
      { text: 'API', link: '/docs/reference/api' },
      { text: 'Commands', link: '/docs/reference/commands' },
      { text: 'Changes', link: '/CHANGELOG' },
    ],
    sidebar: readSidebar(),
    outline: [2, 3],
    search: { provider: 'local' },
  },
});
