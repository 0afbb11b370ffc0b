// Calls systemd about the server's unit.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import { getErrorMessage } from '../../shared/error-message.ts';
import { type Environment, parseEnvironmentFile, parseEnvironmentProperty } from './environment.ts';
import { readOptionalFile } from './managed-file.ts';
import { settingsPath, unitName } from './paths.ts';

export type UnitState = {
  isMasked: boolean;
  /** 0 unless the server runs. */
  pid: number;
  /** The command line that the unit starts, or null if there is no unit. */
  command: string | null;
  /** The variables of the unit and its drop-ins, which the settings file overrides. */
  environment: Environment;
  /** The variables of further environment files, which override the settings file. */
  overrides: Environment;
};

const run = promisify(execFile);

/** @throws Error with systemd's message. */
export const systemctl = async (...args: string[]): Promise<string> => {
  try {
    return (await run('systemctl', args)).stdout;
  } catch (cause) {
    const message = String(Object(cause).stderr ?? '').trim() || getErrorMessage(cause);
    throw new Error(`systemd answered: ${message}`, { cause });
  }
};

/** Returns null if this machine was not booted with systemd. The folder is the one that sd_booted(3) checks. */
export const readSystemdVersion = async (): Promise<number | null> =>
  existsSync('/run/systemd/system') ? Number(/\d+/.exec(await systemctl('--version'))?.[0]) : null;

export const readUnitState = async (): Promise<UnitState> => {
  const output = await systemctl(
    'show',
    unitName,
    '--property=LoadState,MainPID,ExecStart,Environment,EnvironmentFiles',
  );
  const readValues = (property: string): string[] =>
    output
      .split('\n')
      .flatMap((line) => (line.startsWith(`${property}=`) ? line.slice(property.length + 1) : []));
  const otherFiles = readValues('EnvironmentFiles')
    .map((value) => value.replace(/ \(ignore_errors=\w+\)$/, ''))
    .filter((path) => path !== '' && path !== settingsPath);
  return {
    isMasked: readValues('LoadState').includes('masked'),
    pid: Number(readValues('MainPID')[0] ?? 0),
    command: /argv\[\]=(.*?) ; /.exec(readValues('ExecStart').join())?.[1] ?? null,
    environment: parseEnvironmentProperty(readValues('Environment').join(' ')),
    overrides: parseEnvironmentFile(otherFiles.map(readOptionalFile).join('\n')),
  };
};

/** Returns the unit's last lines since a time, or nothing if the journal cannot be read. */
export const readJournal = (since: Date): Promise<string> =>
  run('journalctl', [
    `--unit=${unitName}`,
    '--since',
    `@${Math.floor(since.getTime() / 1_000)}`,
    '--lines=15',
    '--output=cat',
    '--quiet',
  ]).then(
    ({ stdout }) => stdout.trimEnd(),
    () => '',
  );
