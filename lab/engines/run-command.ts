// Runs a program to completion. The lab uses this for the programs that exit by themselves.
import { execFile } from 'node:child_process';

export interface RunCommandOptions {
  /** Written to the program's standard input, which is then closed. */
  input?: string;
}

/**
 * Runs a program and returns its standard output.
 * @throws Error with one line that contains the program, its exit code and the last line of its standard
 * error.
 */
export function runCommand(
  program: string,
  args: readonly string[],
  options: RunCommandOptions = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, { maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) => {
      if (!error) return resolve(stdout);
      const reason = stderr.trim().split('\n').at(-1) || error.message.split('\n')[0];
      reject(new Error(`${program} failed (${error.code ?? error.signal}): ${reason}`, { cause: error }));
    });
    // If the program exits without reading its input, its exit code decides the result, not the broken pipe.
    child.stdin?.on('error', () => {});
    child.stdin?.end(options.input ?? '');
  });
}
