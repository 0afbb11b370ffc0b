// Measures the CPU time of `skep node ls`, most of which is loading the program.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { getDistPath } from '../../lab/processes.ts';
import type { Measure } from '../measure.ts';
import { runAlternating } from '../rounds.ts';
import { startBenchServer } from '../server.ts';

/** The last line of bash's `times` has the user and system time of all its children. */
const script = 'set -e; count=$1; shift; for ((i = 0; i < count; i++)); do "$@"; done; times';

export const nodeList: Measure = {
  rows: [
    {
      id: 'nodeList',
      what: 'CPU of `skep node ls` for 3 nodes, against empty Node',
      unit: 'ms',
      compare: 'ratio',
      goal: 3,
    },
  ],
  run: async (context) => {
    const { system, url, adminKey } = await startBenchServer(context, { nodes: 3 });
    const env = { HOME: system.dir, SKEP_SERVER: url.replace('/graphql', ''), SKEP_KEY: adminKey };
    const count = context.short ? 1 : 20;
    /** Returns the mean CPU time of one run of Node with these arguments, in milliseconds. */
    const measure = async (args: readonly string[], linesPerRun: number): Promise<number> => {
      const command = ['--norc', '-c', script, 'bash', String(count), process.execPath, ...args];
      const lines = (await promisify(execFile)('/bin/bash', command, { env })).stdout.trimEnd().split('\n');
      if (lines.length !== count * linesPerRun + 2) throw new Error(`unexpected output: ${lines.join('\n')}`);
      const times = [...(lines.at(-1) ?? '').matchAll(/(\d+)m([\d.]+)s/g)];
      return (1_000 * times.reduce((sum, [, min, sec]) => sum + 60 * Number(min) + Number(sec), 0)) / count;
    };
    return {
      nodeList: await runAlternating(context.rounds, {
        ours: () => measure([getDistPath('skep-launcher.cjs'), 'node', 'ls'], 4),
        reference: () => measure(['-e', '0'], 0),
      }),
    };
  },
};
