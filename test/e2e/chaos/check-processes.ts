// Checks the processes themselves: no defect in a log, and memory and handles back near their baseline.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { until } from '../../support/until.ts';
import type { Arena } from './arena.ts';

/** Matches what is logged only for defects. */
const defectPattern =
  /uncaughtException|unhandledRejection|UnhandledPromise|ERR_UNHANDLED|triggerUncaught|failed unexpectedly|an operation was lost|of an unknown action|A callback failed|"level":(?:"fatal"|60)/;

/**
 * Matches errors that injected faults cause and that are reported correctly: a failpoint's error, or a
 * database that another program has locked.
 */
const injectedFaultPattern = /failpoint |Another program holds a lock/;

/** Returns the log lines that indicate a defect. */
export const checkLogs = ({ system }: Arena): string[] =>
  [system.server.logPath, ...system.members.map(({ agent }) => agent.logPath)]
    .filter((path) => existsSync(path))
    .flatMap((path) =>
      readFileSync(path, 'utf8')
        .split('\n')
        .filter((line) => defectPattern.test(line) && !injectedFaultPattern.test(line))
        .map((line) => `${path}: ${line.slice(0, 400)}`),
    );

export type ResourceUsage = { rssMb: number; handles: number };

export const readServerUsage = ({ system }: Arena): ResourceUsage => {
  const pid = system.server.pid();
  const [, kb = '0'] = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return { rssMb: Math.round(Number(kb) / 1_024), handles: readdirSync(`/proc/${pid}/fd`).length };
};

const maxMb = 490;
const maxExtraHandles = 8;
/** This exceeds the 5 seconds for which Node's HTTP server keeps an idle connection open. */
const idleMs = 15_000;

/** @param baseline measured right after the system was formed, while it was idle. */
export const checkResourceUsage = async (arena: Arena, baseline: ResourceUsage): Promise<string[]> => {
  const maxHandles = baseline.handles + maxExtraHandles;
  await until(() => readServerUsage(arena).handles <= maxHandles, 'handles are back', idleMs).catch(
    () => undefined,
  );
  const { rssMb, handles } = readServerUsage(arena);
  return [
    ...(rssMb > maxMb ? [`the server holds ${rssMb} MB, ${baseline.rssMb} at first`] : []),
    ...(handles > maxHandles ? [`the server holds ${handles} handles, ${baseline.handles} at first`] : []),
  ];
};
