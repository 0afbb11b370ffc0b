// Creates named network namespaces, and deletes them together with every process in them.
import { mkdir, open, rm, stat, writeFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { isRunning, listNetnsProcesses, type ProcessIdentity } from './processes.ts';
import { runCommand } from './run-command.ts';

/**
 * The lab avoids /run/netns, because the first `ip netns add` mounts that folder onto itself. The namespaces that
 * existed before are then hidden, and can no longer be removed.
 */
export const netnsFolder = '/run/skep-netns';

/** Returns the path of a named network namespace, for `nsenter --net=<path>`. */
export function getNetnsPath(name: string): string {
  return `${netnsFolder}/${name}`;
}

/**
 * Creates an empty network namespace.
 * @throws Error if the name exists, because that namespace may have another owner.
 */
export async function addNetns(name: string): Promise<void> {
  await mkdir(netnsFolder, { recursive: true });
  await writeFile(getNetnsPath(name), '', { flag: 'wx' }).catch((cause) => {
    throw new Error(`Network namespace ${name} exists and is not this lab's: choose another prefix`, {
      cause,
    });
  });
  await runCommand('unshare', [`--net=${getNetnsPath(name)}`, 'true']);
}

/**
 * Kills every process in the namespace with SIGKILL, waits until all have exited, and removes the namespace.
 * Does nothing if it does not exist.
 * @throws Error that lists the processes still running after `timeoutMs` (default 10,000).
 */
export async function deleteNetns(name: string, timeoutMs = 10_000): Promise<void> {
  const path = getNetnsPath(name);
  // The open file reserves the inode number, even if another process deletes the namespace meanwhile.
  const file = await open(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
  });
  if (!file) return;
  try {
    await killNetnsProcesses((await file.stat()).ino, timeoutMs);
  } finally {
    await file.close();
  }
  // After a crash in the middle of `addNetns`, the file is not mounted but must still be removed.
  await runCommand('umount', ['--lazy', path]).catch(() => {});
  await rm(path, { force: true });
}

async function killNetnsProcesses(inode: number, timeoutMs: number): Promise<void> {
  if (inode === (await stat('/proc/self/ns/net')).ino) return;
  const deadline = Date.now() + timeoutMs;
  const killed = new Map<number, ProcessIdentity>();
  for (;;) {
    const processes = await listNetnsProcesses(inode);
    for (const process of processes) killed.set(process.pid, process);
    // A dying process leaves its network namespace before its pid namespace has ended, so wait for the
    // process itself.
    const isAlive = await Promise.all([...killed.values()].map(isRunning));
    const remainingPids = [...killed.keys()].filter((_, index) => isAlive[index]);
    if (remainingPids.length === 0) return;
    for (const pid of remainingPids) sendKill(pid);
    if (Date.now() > deadline)
      throw new Error(`Processes ${remainingPids.join(', ')} outlive SIGKILL in a lab's network`);
    await delay(5);
  }
}

function sendKill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // The process has exited since it was listed.
  }
}
