// Writes a stack's file and variables into a folder, in the form that `skep stack deploy` reads.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CliError } from '../cli-error.ts';
import type { PortainerStack } from './api.ts';

const escapes: Record<string, string> = { '\n': '\\n', '\r': '\\r' };

const formatVariable = ({ name, value }: PortainerStack['variables'][number]): string => {
  const quoted = `"${value.replace(/[\\"$\n\r]/g, (character) => escapes[character] ?? `\\${character}`)}"`;
  // A stack file cannot refer to such a name, and a variables file with it would not be readable.
  return /^[\w.-]+$/.test(name) ? `${name}=${quoted}\n` : `# ${JSON.stringify(name)}=${quoted}\n`;
};

/** A name is unique only within one of Portainer's environments, so the folder also has the id. */
export const getStackFolder = (outputDir: string, { id, name }: PortainerStack): string =>
  join(outputDir, `${name.replace(/[^\w-]/g, '_').slice(0, 100)}-${id}`);

const formatGitSource = ({ git, entryFile, additionalFiles }: PortainerStack): string | null =>
  git &&
  `${JSON.stringify({ url: git.url, ref: git.ref, commit: git.deployedCommit, files: [entryFile, ...additionalFiles] }, null, 2)}\n`;

const hasOtherContent = (path: string, text: string): boolean =>
  existsSync(path) && readFileSync(path, 'utf8') !== text;

/**
 * Only the user can read the files, because they can contain passwords. The user may have edited an earlier copy, so
 * other content goes into a numbered folder beside it.
 * @param content null if Portainer does not return the file
 * @returns the folder
 * @throws CliError NOT_SAVED
 */
export const saveStack = (outputDir: string, stack: PortainerStack, content: string | null): string => {
  const gitSource = formatGitSource(stack);
  const files = Object.entries({
    ...(content !== null && { 'stack.yml': content }),
    'variables.env': stack.variables.map(formatVariable).join(''),
    ...(gitSource && { 'git.json': gitSource }),
  });
  const firstFolder = getStackFolder(outputDir, stack);
  let folder = firstFolder;
  try {
    for (let copy = 2; files.some(([name, text]) => hasOtherContent(join(folder, name), text)); copy += 1)
      folder = `${firstFolder}.${copy}`;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const [name, text] of files)
      if (!existsSync(join(folder, name)))
        writeFileSync(join(folder, name), text, { mode: 0o600, flag: 'wx' });
    return folder;
  } catch (error) {
    throw new CliError(
      'failed',
      'NOT_SAVED',
      `Cannot write to ${folder} (${(error as NodeJS.ErrnoException).code}).`,
    );
  }
};
