// Reads the CPU, memory and disk usage of a running process from /proc.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';

/** V8 returns the memory of a start to the system within this time. */
export const settleMs = 45_000;

/** A thread that has exited in the meantime counts as zero. */
const readFileOrEmpty = (path: string): string => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
};

/**
 * Returns the CPU time that the threads of a process have used so far, in milliseconds with nanosecond
 * precision. Threads that have exited are not counted, but Node's threads live as long as their process.
 * @throws Error if the process does not exist.
 */
export const readCpuMs = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`)
    .map((task) => Number(readFileOrEmpty(`/proc/${pid}/task/${task}/schedstat`).split(' ', 1)[0]))
    .reduce((sum, ns) => sum + ns / 1e6, 0);

/**
 * Returns the current memory usage of a process in kB. `pssKb` divides shared memory among the processes that
 * use it.
 */
export const readMemoryUsage = (pid: number): { rssKb: number; pssKb: number } => {
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  const readField = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(text)?.[1]);
  return { rssKb: readField('Rss'), pssKb: readField('Pss') };
};

/** Returns the highest RSS that a process has had. */
export const readPeakMemoryMb = (pid: number): number =>
  Number(/^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024;

/** Lets `readPeakMemoryMb` start again from the current RSS (see `clear_refs` in proc(5)). */
export const resetPeakMemory = (pid: number): void => writeFileSync(`/proc/${pid}/clear_refs`, '5');

export const readEmptyNodeRssMb = (): number =>
  Number(execFileSync(process.execPath, ['-p', 'String(process.memoryUsage.rss())'])) / 2 ** 20;

/** Runs `work` and returns the CPU time that the process used in the meantime, in milliseconds. */
export const measureCpuMs = async (pid: number, work: () => Promise<void>): Promise<number> => {
  const before = readCpuMs(pid);
  await work();
  return readCpuMs(pid) - before;
};

/** Returns the bytes that a process has sent to storage so far, without those for sockets and pipes. */
export const readWrittenBytes = (pid: number): number =>
  Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);
