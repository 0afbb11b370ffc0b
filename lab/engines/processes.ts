// Identifies processes by pid and start time, so that a reused pid is never mistaken for the old process.
import { readdir, readFile, readlink } from 'node:fs/promises';

/** Identifies a process uniquely by its pid and its start time in clock ticks since boot. */
export interface ProcessIdentity {
  pid: number;
  startedTicks: string;
}

/**
 * Returns the identity of a running process, or null if it has exited or is a zombie (which `kill -0` would
 * report as alive).
 */
export async function identifyProcess(pid: number): Promise<ProcessIdentity | null> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  // See proc(5): field 2 is the name in parentheses and may contain any character, field 3 is the state, and
  // field 22 is the start time.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, startedTicks] = [fields[0], fields[19]];
  return state && startedTicks && !'ZX'.includes(state) ? { pid, startedTicks } : null;
}

/** Checks whether this exact process is still running. */
export async function isRunning({ pid, startedTicks }: ProcessIdentity): Promise<boolean> {
  return (await identifyProcess(pid))?.startedTicks === startedTicks;
}

/**
 * Lists the processes whose network namespace has this inode number, regardless of their other namespaces.
 * The namespace must still exist, because the kernel reuses the numbers of deleted ones.
 */
export async function listNetnsProcesses(inode: number): Promise<ProcessIdentity[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
  const identities = await Promise.all(
    pids.map(async (pid) => {
      const network = await readlink(`/proc/${pid}/ns/net`).catch(() => '');
      return network === `net:[${inode}]` ? identifyProcess(pid) : null;
    }),
  );
  return identities.filter((process) => process !== null);
}
