// Extracts and runs the shell commands of a documentation page.
import { readFileSync } from 'node:fs';
import type { LabHost } from '../../lab/engines/host.ts';
import { parseConsoleBlock } from './console-block.ts';

const removeOutput = (block: string): string =>
  parseConsoleBlock(block)
    .map(({ command }) => `${command}\n`)
    .join('');

/** Returns the commands of each shell or console block between a heading, such as `## Restore`, and the next one. */
export const readShellBlocks = (page: string, heading: string): string[] => {
  const text = `\n${readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8')}`;
  const start = text.indexOf(`\n${heading}\n`);
  if (start === -1) throw new Error(`${page} has no ${heading}`);
  const section = text.slice(start + heading.length + 2).split(/^#{2,3} /m, 1)[0] ?? '';
  return [...section.matchAll(/^```(sh|bash|console)\n(.*?)^```$/gms)].map(([, language, block = '']) =>
    language === 'console' ? removeOutput(block) : block,
  );
};

/**
 * Runs a script on a host, stopping at the first line that fails.
 * @returns the output.
 */
export const runScriptOn = (host: LabHost, text: string, folder = '/root'): Promise<string> =>
  host.exec(['bash', '-e', '-c', `cd ${folder}\n${text}`]);

/** Returns the commands of a code block that start with a prefix, including their continuation lines. */
export const findCommands = (block: string, prefix: string): string[] =>
  block.split(/(?<!\\)\n/).filter((command) => command.startsWith(prefix));
