// Provides the kernel and the initial file system of the virtual machine, which are cached in the lab's folder.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { getRootVersion } from '../engines/packages.ts';
import { runCommand } from '../engines/run-command.ts';

/** Returns the folder that build-image.sh has filled. It is built on first use, and after a change of the scripts. */
export async function prepareImage(dir: string, engineRoot: string): Promise<string> {
  const script = join(import.meta.dirname, 'build-image.sh');
  const hash = createHash('sha256')
    .update(readFileSync(script))
    .update(readFileSync(join(import.meta.dirname, 'guest-init.sh')))
    .digest('hex');
  const folder = join(dir, 'images', `mesh-${getRootVersion(engineRoot)}-${hash.slice(0, 12)}`);
  await runCommand('bash', [script, folder, engineRoot]);
  return folder;
}
