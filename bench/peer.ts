// Starts a peer: a program in bench/peers/ that runs in its own process as the other side of a comparison.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { MeasureContext } from './measure.ts';

const exitWithParentUrl = new URL('../lab/end-with-parent.mjs', import.meta.url).href;

/** A running peer. */
export type Peer = { pid: number; port: number };

/**
 * Starts `bench/peers/<name>.ts`, which is killed when the measure ends.
 * @param input sent as JSON to the peer's standard input. The peer reads it with `readInput` and prints its
 * port.
 * @throws Error if the peer exits before it has printed its port.
 */
export const startPeer = (context: MeasureContext, name: string, input: unknown): Promise<Peer> =>
  context.manage(
    () =>
      new Promise<Peer>((resolve, reject) => {
        const program = fileURLToPath(new URL(`./peers/${name}.ts`, import.meta.url));
        const child = spawn(process.execPath, ['--import', exitWithParentUrl, program], {
          stdio: ['pipe', 'pipe', 'inherit'],
        });
        child.once('error', reject);
        child.once('exit', (code) => reject(new Error(`the peer ${name} ended with ${code}`)));
        createInterface({ input: child.stdout }).once('line', (line) =>
          resolve({ pid: child.pid ?? 0, port: JSON.parse(line).port }),
        );
        child.stdin.end(JSON.stringify(input));
      }),
    ({ pid }) => void process.kill(pid, 'SIGKILL'),
  );
