// Starts a program from this folder as a child process that a test can kill, and collects its output lines.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { afterAll, onTestFinished } from 'vitest';

/**
 * A running child process. `kill` sends SIGKILL. Both `kill` and `waitForExit` resolve only after all output
 * has been read.
 */
export type Child = {
  readonly lines: readonly string[];
  until(predicate: (lines: readonly string[]) => boolean): Promise<void>;
  kill(): Promise<void>;
  waitForExit(): Promise<void>;
};

/**
 * Bundles a program from this folder like the server, so that many child processes start quickly.
 * @returns the path of the bundle.
 */
export const bundleProgram = async (program: string): Promise<string> => {
  const resolveFromRoot = (path: string) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
  // The bundle is written below node_modules, so that its external packages can be resolved.
  const outfile = resolveFromRoot(
    `node_modules/.cache/skep-test/${process.pid}-${program.replace(/\.ts$/, '.mjs')}`,
  );
  const entryPoints = [resolveFromRoot(`test/server/platform/${program}`)];
  afterAll(() => rmSync(outfile, { force: true }));
  await build({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm', packages: 'external' });
  return outfile;
};

/** Runs a bundled program. */
export const startChild = (path: string, args: readonly string[]): Child => {
  const child = spawn(process.execPath, [path, ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const closed = once(child, 'close');
  const lines: string[] = [];
  const reader = createInterface({ input: child.stdout }).on('line', (line) => lines.push(line));

  const until = (predicate: (lines: readonly string[]) => boolean) =>
    new Promise<void>((resolve, reject) => {
      const check = () => (predicate(lines) ? resolve() : undefined);
      reader.on('line', check).once('close', () => {
        check();
        reject(new Error(`${path} ended early after: ${lines.slice(-3).join(' | ')}`));
      });
      check();
    });
  const ended = async () => {
    await closed;
  };
  const kill = async () => {
    child.kill('SIGKILL');
    await closed;
  };
  return { lines, until, kill, waitForExit: ended };
};
