// Extracts and runs the shell commands of a documentation page.
import { readFileSync } from 'node:fs';
import type { LabHost } from '../../lab/engines/host.ts';

/** Returns the shell code blocks between a heading, such as `## Backup`, and the next one. */
export const readShellBlocks = (page: string, heading: string): string[] => {
  const text = `\n${readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8')}`;
  const start = text.indexOf(`\n${heading}\n`);
  if (start === -1) throw new Error(`${page} has no ${heading}`);
  const section = text.slice(start + heading.length + 2).split(/^#{2,3} /m, 1)[0] ?? '';
  return [...section.matchAll(/^```(?:sh|bash)\n(.*?)^```$/gms)].map(([, block = '']) => block);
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
