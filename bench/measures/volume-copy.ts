// Measures the copy that `moveService` makes of a volume: its speed against `tar` through ssh, and what it costs the
// server, the agents and other callers.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { callEngine } from '../../lab/engines/engine-http.ts';
import type { LabHost } from '../../lab/host.ts';
import { findRealEngineBlocker } from '../../lab/machines.ts';
import { callDocker } from '../../test/support/docker.ts';
import { createVolumeTree, getVolumePath } from '../../test/support/volume-tree.ts';
import { writeVolume } from '../../test/support/volumes.ts';
import type { Measure, MeasureContext, Sample } from '../measure.ts';
import { startOtherCaller } from '../other-caller.ts';
import { startSshCopy } from '../ssh-copy.ts';
import { startVolumeLab } from '../volume-lab.ts';

const run = promisify(execFile);
const alone = (ours: number): Sample => ({ ours, reference: 0 });

type Steps = readonly { name: string; startedAt: string; endedAt: string }[];

const getCopyTimes = (steps: Steps): { startMs: number; endMs: number } => {
  const step = steps.find(({ name }) => name === 'copy');
  if (!step) throw new Error('the move copied nothing');
  return { startMs: Date.parse(step.startedAt), endMs: Date.parse(step.endedAt) };
};

/** One step of the move copies and checks. The check begins when the target imports the image of its last holder. */
const splitCopyStep = async (target: LabHost, steps: Steps): Promise<{ copy: number; check: number }> => {
  const { startMs, endMs } = getCopyTimes(steps);
  const filters = encodeURIComponent('{"event":["import"]}');
  const path = `/events?since=${startMs / 1_000}&until=${endMs / 1_000}&filters=${filters}`;
  const imports = (await callEngine(target.socketPath, { path })).text.trim().split('\n');
  // One holder protects the copy from a prune, one writes it, and one reads it back.
  const last = imports[2];
  if (last === undefined || imports.length > 3)
    throw new Error(`the target created ${imports.length} holders instead of 3`);
  const checkMs = JSON.parse(last).timeNano / 1e6;
  return { copy: (checkMs - startMs) / 1_000, check: (endMs - checkMs) / 1_000 };
};

export const volumeCopy: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'volumeCopy',
      what: 'Copying a volume of 2 GB over TLS until it is on disk, against `tar` through ssh and `sync`',
      unit: 's',
      compare: 'ratio',
      goal: 2,
    },
    {
      id: 'volumeCheck',
      what: 'Checking that copy, which reads both volumes again, against the same `tar`',
      unit: 's',
      compare: 'ratio',
      goal: 2,
    },
    {
      id: 'volumeSmallFiles',
      what: 'Copying and checking 20,000 files of 1 kB, against `tar` through ssh and `sync`',
      unit: 's',
      compare: 'ratio',
      goal: 10,
    },
    {
      id: 'volumeMemory',
      what: 'Largest growth of the server or an agent during these copies',
      unit: 'MB',
      compare: 'ours',
      goal: 64,
    },
    {
      id: 'volumeWait',
      what: 'Longest wait of another caller during the move of 2 GB; reference: the server’s CPU time in it',
      unit: 'ms',
      compare: 'ours',
      goal: 200,
    },
    {
      id: 'volumeSilentAgents',
      what: 'Agents that lost their connection during these copies',
      unit: 'agents',
      compare: 'ours',
      goal: 0,
    },
  ],
  run: async (context) => {
    const unavailableReason = findRealEngineBlocker();
    if (unavailableReason !== null) throw new Error(`needs real engines: ${unavailableReason}`);
    const lab = await startVolumeLab(context, { kind: 'real', version: '20.10' });
    const copyWithSsh = await startSshCopy(context, lab.source, lab.target);
    const measureWait = await startOtherCaller(context, lab.server);

    const compare = async (name: string, script: string) => {
      await createVolumeTree(lab.source, name, `${script}; sync`);
      await createVolumeTree(lab.target, 'by-hand', ':');
      const expectEqual = (copy: string) =>
        run('diff', ['-rq', getVolumePath(lab.source, name), getVolumePath(lab.target, copy)]);
      const startedAt = performance.now();
      await copyWithSsh(name, 'by-hand');
      const unflushed = (performance.now() - startedAt) / 1_000;
      await run('sync');
      const reference = (performance.now() - startedAt) / 1_000;
      await expectEqual('by-hand');
      const service = await lab.startService(name);
      const readGrowth = lab.watchMemory();
      let steps: Steps = [];
      const wait = await measureWait(async () => {
        ({ steps } = await service.move());
      });
      const growthMb = readGrowth();
      const { copy, check } = await splitCopyStep(lab.target, steps);
      await expectEqual(name);
      await service.remove();
      await callDocker(lab.target, 'DELETE', '/volumes/by-hand');
      const times = Object.entries({ copy, check, tar: unflushed, 'tar and sync': reference });
      context.log(
        `${name}: ${times.map(([label, seconds]) => `${label} ${seconds.toFixed(1)} s`).join(', ')}; longest wait ${wait.ours.toFixed(0)} ms`,
      );
      return { copy, check, reference, wait, growthMb };
    };

    const [bytes, files] = context.short ? [100e6, 500] : [2e9, 20_000];
    const large = [];
    const small = [];
    for (let round = 0; round < context.rounds; round += 1) {
      large.push(await compare(`large-${round}`, `head -c ${bytes} /dev/urandom | split -b 500M`));
      small.push(
        await compare(`small-${round}`, `head -c ${files * 1_000} /dev/urandom | split -b 1000 -a 5`),
      );
    }
    return {
      volumeCopy: large.map(({ copy, reference }) => ({ ours: copy, reference })),
      volumeCheck: large.map(({ check, reference }) => ({ ours: check, reference })),
      volumeSmallFiles: small.map(({ copy, check, reference }) => ({ ours: copy + check, reference })),
      volumeMemory: [alone(Math.max(...[...large, ...small].map(({ growthMb }) => growthMb)))],
      volumeWait: large.map(({ wait }) => wait),
      volumeSilentAgents: [alone(lab.countDisconnects())],
    };
  },
};

/** Simulated engines generate the zeros and discard them, so no disk limits the size or the speed. */
const moveGenerated = async (context: MeasureContext, bytes: number, roundTripMs: number) => {
  const lab = await startVolumeLab(context, { kind: 'simulated', version: '20.10', speed: 10 }, roundTripMs);
  writeVolume(lab.source, 'generated', { zeros: bytes });
  const service = await lab.startService('generated');
  const readGrowth = lab.watchMemory();
  const { startMs, endMs } = getCopyTimes((await service.move()).steps);
  const seconds = (endMs - startMs) / 1_000;
  context.log(
    `generated, round trip ${roundTripMs} ms: ${(bytes / 1e6 / seconds).toFixed(1)} MB/s with the check`,
  );
  if (lab.countDisconnects() > 0) throw new Error('an agent lost its connection');
  return { seconds, growthMb: readGrowth() };
};

export const volumeDistantCopy: Measure = {
  maxRounds: 1,
  rows: [
    {
      id: 'volumeDistantCopy',
      what: 'Copying and checking 1 GB with a round trip of 50 ms from each agent to the server; 50 s is 20 MB/s',
      unit: 's',
      compare: 'ours',
      goal: 50,
    },
  ],
  run: async (context) => ({
    volumeDistantCopy: [alone((await moveGenerated(context, context.short ? 50e6 : 1e9, 50)).seconds)],
  }),
};

export const volumeStreamMemory: Measure = {
  maxRounds: 1,
  rows: [
    {
      id: 'volumeStreamMemory',
      what: 'Largest growth of the server or an agent while a generated stream of 20 GB is copied',
      unit: 'MB',
      compare: 'ours',
      goal: 64,
    },
  ],
  run: async (context) => ({
    volumeStreamMemory: [alone((await moveGenerated(context, context.short ? 300e6 : 20e9, 0)).growthMb)],
  }),
};
