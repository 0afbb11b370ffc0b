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

/**
 * Only the user can read the files, because they can contain passwords.
 * @throws CliError NOT_SAVED if one cannot be written, or exists with other content
 */
export const saveStack = (folder: string, stack: PortainerStack, content: string): void => {
  const files = {
    'stack.yml': content,
    'variables.env': stack.variables.map(formatVariable).join(''),
    'git.json': formatGitSource(stack),
  };
  for (const [name, text] of Object.entries(files)) {
    if (text === null) continue;
    const path = join(folder, name);
    try {
      if (existsSync(path) && readFileSync(path, 'utf8') === text) continue;
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      writeFileSync(path, text, { mode: 0o600, flag: 'wx' });
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const reason = code === 'EEXIST' ? 'it exists with other content' : code;
      throw new CliError('failed', 'NOT_SAVED', `Cannot write ${path}: ${reason}.`);
    }
  }
};
