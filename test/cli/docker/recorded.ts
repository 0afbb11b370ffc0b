// The recorded results of docker's own CLI for each command line. SKEP_RECORD=1 records them again with the
// local docker.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const isRecording = process.env.SKEP_RECORD === '1';
const path = fileURLToPath(new URL('results.txt', import.meta.url));
const helpPath = fileURLToPath(new URL('help.txt', import.meta.url));

/** The results by flag, such as `service create --env`. */
export const expected: Record<string, unknown> = Object.fromEntries(
  existsSync(path)
    ? [...readFileSync(path, 'utf8').matchAll(/^(.*)\t(.*)$/gm)].map(([, flag = '', text = '']) => [
        flag,
        JSON.parse(text),
      ])
    : [],
);

export const writeRecording = (): void =>
  writeFileSync(
    path,
    Object.entries(expected)
      .map(([flag, result]) => `${flag}\t${JSON.stringify(result ?? null)}\n`)
      .join(''),
  );

const getDockerHelp = (...command: readonly string[]): string =>
  spawnSync('docker', [...command, '--help'], { encoding: 'utf8' }).stdout;

/** Returns every swarm command and flag that docker's help lists. */
export const readHelp = (): string[] => {
  if (isRecording) {
    const groups = ['service', 'network', 'secret', 'config', 'node', 'swarm', 'stack'];
    const commands = groups.flatMap((group) =>
      [...(getDockerHelp(group).split('Commands:')[1] ?? '').matchAll(/^ {2}([\w-]+) {2,}/gm)].map(
        ([, name = '']) => [group, name],
      ),
    );
    const lines = commands.flatMap((command) => [
      command.join(' '),
      ...[...getDockerHelp(...command).matchAll(/^\s+(?:-\w, )?--([\w-]+)/gm)].map(
        ([, flag]) => `${command.join(' ')} --${flag}`,
      ),
    ]);
    // A line of description can also start with a flag, so duplicates are removed.
    writeFileSync(helpPath, `${[...new Set(lines)].join('\n')}\n`);
  }
  return readFileSync(helpPath, 'utf8').trim().split('\n');
};
