// Builds the navigation from the table of contents in docs/README.md.
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { DefaultTheme } from 'vitepress';
import { checkout } from './pages.ts';

export const readSidebar = (): DefaultTheme.SidebarItem[] =>
  readFileSync(join(checkout, 'docs/README.md'), 'utf8')
    .split(/^## /m)
    .slice(1)
    .map((section, index) => ({
      text: section.slice(0, section.indexOf('\n')),
      collapsed: index > 0,
      items: [...section.matchAll(/^- \[(.+?)\]\((.+?)\.md\)/gm)].map(([, text, path = '']) => ({
        text,
        link: posix.join('/docs', path),
      })),
    }));
