// Tracks which process owns which lab on this machine. Each prefix has a claim under /run, so a reboot clears
// claims and namespaces together.
import { access, mkdir, mkdtemp, readdir, readFile, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { deleteNetns } from './net-namespaces.ts';
import { identifyProcess, isRunning } from './processes.ts';

/**
 * The folder of the claims and the engine sockets. It is short because a socket path is limited to 107
 * characters.
 */
export const claimsFolder = '/run/skep';

const claimSchema = z.object({
  dir: z.string(),
  /** If null, the lab outlives the process that created it and runs until it is removed by name. */
  owner: z.object({ pid: z.number(), startedTicks: z.string() }).nullable(),
});

/** The working folder of a lab and the process that owns it. */
export type LabClaim = z.infer<typeof claimSchema>;

/** Returns the claim on a prefix, or null if there is none. */
export async function readClaim(prefix: string): Promise<LabClaim | null> {
  const text = await readFile(join(claimsFolder, prefix, 'lab.json'), 'utf8').catch(() => null);
  return text === null ? null : claimSchema.parse(JSON.parse(text));
}

/**
 * Claims a prefix for a lab, after removing what a dead owner left under that prefix.
 * @throws Error if a running lab has the prefix.
 */
export async function claimPrefix(prefix: string, dir: string, keep: boolean): Promise<void> {
  const existing = await readClaim(prefix);
  if (existing && (await isAbandoned(existing))) await removeLab(prefix, existing.dir);
  else if (existing) throw new Error(formatInUseMessage(prefix, existing));
  await mkdir(claimsFolder, { recursive: true });
  const tempFolder = await mkdtemp(join(claimsFolder, '.claim-'));
  const claim: LabClaim = { dir, owner: keep ? null : await identifyProcess(process.pid) };
  await writeFile(join(tempFolder, 'lab.json'), JSON.stringify(claim));
  try {
    // This is atomic, because renaming a folder onto a non-empty one fails.
    await rename(tempFolder, join(claimsFolder, prefix));
  } catch (cause) {
    await rm(tempFolder, { recursive: true });
    throw new Error(
      `Lab ${prefix} was claimed by another process at the same moment: choose another prefix`,
      { cause },
    );
  }
}

function formatInUseMessage(prefix: string, { owner, dir }: LabClaim): string {
  const ownerName = owner ? `process ${owner.pid}` : 'a lab that was started to stay';
  return `Lab prefix ${prefix} is in use by ${ownerName} (${dir}): choose another, or take that lab down`;
}

async function isAbandoned({ owner }: LabClaim): Promise<boolean> {
  return owner !== null && !(await isRunning(owner));
}

/**
 * Removes a lab's processes, namespaces, control groups, sockets and data. Does nothing if the lab does not
 * exist.
 */
export async function removeLab(prefix: string, dir: string): Promise<void> {
  const entries: string[] = await readdir(join(claimsFolder, prefix)).catch(() => []);
  const hosts = entries.filter((name) => /^\d+$/.test(name));
  await Promise.all(hosts.map((index) => deleteNetns(`${prefix}${index}`)));
  if (entries.includes('switch')) await deleteNetns(`${prefix}sw`);
  await removeControlGroups(`skep-${prefix}`);
  await rm(join(dir, 'labs', prefix), { recursive: true, force: true, maxRetries: 5 });
  await rm(join(claimsFolder, prefix), { recursive: true, force: true });
}

/**
 * Removes the leftovers of crashed runs: every lab whose owner is dead and whose working folder is `dir` or
 * no longer exists. Labs of running processes and labs created with `keep` are not touched.
 * @returns the removed prefixes.
 */
export async function removeAbandonedLabs({ dir }: { dir: string }): Promise<string[]> {
  const removed: string[] = [];
  const prefixes = (await readdir(claimsFolder).catch(() => [])).filter((name) => !name.startsWith('.'));
  for (const prefix of prefixes) {
    const claim = await readClaim(prefix);
    if (!claim || !(await isAbandoned(claim))) continue;
    const isOrphan = await access(claim.dir).then(
      () => false,
      () => true,
    );
    if (claim.dir !== dir && !isOrphan) continue;
    await removeLab(prefix, claim.dir);
    removed.push(prefix);
  }
  const folders = await readdir(join(dir, 'labs')).catch(() => []);
  for (const prefix of folders) {
    // After a reboot only the data is left.
    if ((await readClaim(prefix)) === null) await removeLab(prefix, dir);
  }
  return removed;
}

/** Removes the named control group and its descendants from each hierarchy (one in cgroup v2, many in v1). */
async function removeControlGroups(name: string): Promise<void> {
  const root = '/sys/fs/cgroup';
  const hierarchies = [root, ...(await readdir(root)).map((entry) => join(root, entry))];
  await Promise.all(hierarchies.map((hierarchy) => removeGroup(join(hierarchy, name))));
}

async function removeGroup(path: string): Promise<void> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  await Promise.all(
    entries.filter((entry) => entry.isDirectory()).map((entry) => removeGroup(join(path, entry.name))),
  );
  await rmdir(path).catch(() => {});
}
