// Runs the `bash` examples of a manual page, as a reader does who pastes them into a terminal.
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { skepFile } from './skep.ts';
import { readSnippets } from './snippets.ts';
import type { System } from './system.ts';

export type ManualShell = {
  /** Writes a file into the folder that the examples run in. */
  save(name: string, text: string): void;
  /** Runs one example in a new shell, stopping at the first line that fails. */
  paste(example: string): Promise<{ code: number | null; output: string }>;
};

/** Returns the `bash` examples of a page, each with its `path:line` as a test title. */
export const readBashExamples = (page: string): [place: string, example: string][] =>
  readSnippets(page)
    .filter(({ language }) => language === 'bash')
    .map(({ line, text }) => [`${page}:${line}`, text]);

/** The hosts `web-1`, `web-2` … of the manual are the members of the system, in this order. */
export const createManualShell = (system: System): ManualShell => {
  const folder = mkdtempSync(join(system.dir, 'reader-'));
  mkdirSync(join(folder, 'bin'));
  writeFileSync(join(folder, 'bin/skep'), `#!/bin/sh\nexec '${process.execPath}' '${skepFile}' "$@"\n`, {
    mode: 0o755,
  });
  const env = {
    PATH: `${join(folder, 'bin')}:${process.env.PATH}`,
    HOME: folder,
    SKEP_SERVER: system.server.url,
    SKEP_KEY: system.server.adminKey,
  };
  const replaceHostnames = (text: string): string =>
    text.replaceAll(
      /\bweb-(\d)\b/g,
      (name, member) => system.members[Number(member) - 1]?.host.hostname ?? name,
    );
  const paste: ManualShell['paste'] = async (example) => {
    const shell = spawn('bash', ['-e', '-c', `exec 2>&1\n${replaceHostnames(example)}`], {
      cwd: folder,
      env,
    });
    let output = '';
    shell.stdout.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
    const code = await new Promise<number | null>((resolve, reject) => {
      shell.once('error', reject).once('close', resolve);
    });
    return { code, output };
  };
  return { paste, save: (name, text) => writeFileSync(join(folder, name), replaceHostnames(text)) };
};
