// Handles the limits of this machine that affect a lab: overlay support on its disk, and enough file watchers
// for many engines.
import { readFile, writeFile } from 'node:fs/promises';
import { runCommand } from './run-command.ts';

export type StorageDriver = 'overlay2' | 'vfs';

/**
 * overlay2 needs a file system that can be the upper layer of an overlay, which a container's file system
 * often cannot.
 */
export async function detectStorageDriver(folder: string): Promise<StorageDriver> {
  const probeScript = `
    set -e; work=$(mktemp -d -p "$1"); trap 'rm -rf "$work"' EXIT; cd "$work"; mkdir lower upper work merged
    mount -t overlay overlay -o lowerdir=lower,upperdir=upper,workdir=work merged; umount merged; cd /`;
  return runCommand('unshare', ['--mount', 'sh', '-c', probeScript, 'try-overlay', folder]).then(
    () => 'overlay2',
    () => 'vfs',
  );
}

/**
 * Raises the inotify instance limit until the next boot. Each engine uses several instances, so the kernel's
 * default of 128 is exhausted at about 20 engines. Failing to raise it is not an error, because small labs
 * work with the default.
 */
export async function raiseWatcherLimit(onProgress?: (line: string) => void): Promise<void> {
  const path = '/proc/sys/fs/inotify/max_user_instances';
  const requiredLimit = 1024;
  const limit = Number(await readFile(path, 'utf8').catch(() => requiredLimit));
  if (limit >= requiredLimit) return;
  await writeFile(path, String(requiredLimit)).then(
    () =>
      onProgress?.(
        `raised fs.inotify.max_user_instances from ${limit} to ${requiredLimit} until the next boot`,
      ),
    () => onProgress?.(`fs.inotify.max_user_instances stays at ${limit}: a large lab may not start`),
  );
}
