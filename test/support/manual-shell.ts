// Runs the examples of a manual page, as a reader does who pastes them into a terminal.
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import { skepFile } from './skep.ts';
import { readSnippets } from './snippets.ts';
import { type System, startSystem } from './system.ts';

const serverFile = fileURLToPath(new URL('../../dist/server.cjs', import.meta.url));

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
export const createManualShell = (
  system: Pick<System, 'dir' | 'members'> & { server: { url: string; adminKey: string } },
): ManualShell => {
  const folder = mkdtempSync(join(system.dir, 'reader-'));
  mkdirSync(join(folder, 'bin'));
  for (const [name, file] of Object.entries({ skep: skepFile, 'skep-server': serverFile }))
    writeFileSync(join(folder, 'bin', name), `#!/bin/sh\nexec '${process.execPath}' '${file}' "$@"\n`, {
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

/** Replaces the reader's paths and addresses with those of the test, and back again in the output. */
export const withReplacements = (shell: ManualShell, replacements: Record<string, string>): ManualShell => ({
  ...shell,
  paste: async (command) => {
    const pairs = Object.entries(replacements);
    const { code, output } = await shell.paste(
      pairs.reduce((text, [shown, actual]) => text.replaceAll(shown, actual), command),
    );
    return { code, output: pairs.reduce((text, [shown, actual]) => text.replaceAll(actual, shown), output) };
  },
});

/** Starts the simulated hosts `web-1`, `web-2` and `web-3`, without a swarm, until the current test ends. */
export const startManualSystem = async (
  options: Partial<Parameters<typeof startSystem>[0]> = {},
): Promise<{ system: System; shell: ManualShell }> => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 4 },
    prefix: 'web-',
    ...options,
  });
  onTestFinished(() => system.stop());
  return { system, shell: createManualShell(system) };
};

/** Runs commands that prepare an example, and asserts that they succeed. */
export const prepare = async (shell: ManualShell, commands: string): Promise<string> => {
  const { code, output } = await shell.paste(commands);
  expect(code, output).toBe(0);
  return output;
};

/** Like `startManualSystem`, with the swarm `production` of the manager `web-1` and two workers. */
export const startManualSwarm: typeof startManualSystem = async (options) => {
  const { system, shell } = await startManualSystem(options);
  await prepare(
    shell,
    'skep swarm init --host web-1 --name production\nskep swarm join --host web-2\nskep swarm join --host web-3',
  );
  return { system, shell };
};

/** Returns a shell that also collects all output, for checking the lines that a page leaves out with `…`. */
export const withTranscript = (shell: ManualShell): ManualShell & { readTranscript(): string } => {
  let transcript = '';
  return {
    ...shell,
    paste: async (command) => {
      const result = await shell.paste(command);
      transcript += result.output;
      return result;
    },
    readTranscript: () => transcript,
  };
};
