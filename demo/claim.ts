// Allows one demo per checkout: records which process runs it, and cleans up after a demo that was killed.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { getLabFolder } from '../lab/engines/lab.ts';
import { removeAbandonedLabs } from '../lab/engines/lab-claims.ts';
import { identifyProcess } from '../lab/engines/processes.ts';

const claimSchema = z.object({
  pid: z.number(),
  /** The start time of the process, or null on a system without /proc. */
  startedTicks: z.string().nullable(),
  /** A folder outside the checkout that must be removed after the demo has ended. */
  folder: z.string().nullable(),
});
type Claim = z.infer<typeof claimSchema>;

const readClaim = (path: string): Claim | null => {
  try {
    return claimSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch {
    return null;
  }
};

const isAlive = async ({ pid, startedTicks }: Claim): Promise<boolean> => {
  if (startedTicks !== null) return (await identifyProcess(pid))?.startedTicks === startedTicks;
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
};

/** The lock on running the demo in this checkout. */
export type DemoClaim = {
  /** True if the previous demo was killed and its leftovers were removed. */
  removedLeftovers: boolean;
  /** Records a folder outside the checkout, so that the next start removes it if this process is killed. */
  registerFolder(folder: string): void;
  release(): void;
};

/**
 * Claims the demo of this checkout, after removing the engines, namespaces, mounts and folders that a killed
 * demo left behind.
 * @param path the path of the claim file.
 * @throws Error if another demo is running in this checkout.
 */
export const claimDemo = async (path: string): Promise<DemoClaim> => {
  const previous = readClaim(path);
  if (previous && (await isAlive(previous)))
    throw new Error(`A demo of this checkout is already running (process ${previous.pid}). Stop it first.`);
  if (previous?.folder) rmSync(previous.folder, { recursive: true, force: true });
  const removedLabs =
    process.platform === 'linux' && process.getuid?.() === 0
      ? await removeAbandonedLabs({ dir: getLabFolder() })
      : [];
  rmSync(path, { force: true });
  mkdirSync(dirname(path), { recursive: true });
  const identity = await identifyProcess(process.pid);
  const claim: Claim = { pid: process.pid, startedTicks: identity?.startedTicks ?? null, folder: null };
  // With `wx`, one of two demos that start at the same time fails here.
  writeFileSync(path, JSON.stringify(claim), { flag: 'wx' });
  return {
    removedLeftovers: previous !== null || removedLabs.length > 0,
    registerFolder: (folder) => writeFileSync(path, JSON.stringify({ ...claim, folder })),
    release: () => rmSync(path, { force: true }),
  };
};
