// A minimal Debian 12, to boot or to use as the base of an image. Its apt works without a network.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { runCommand } from '../../lab/engines/run-command.ts';

const script = fileURLToPath(new URL('../../lab/engines/build-minimal-debian.sh', import.meta.url));
const installablePackages = ['ca-certificates', 'git', 'libnss-systemd', 'openssh-client', 'tini'];

/** Returns its root directory. It is built on first use, and after a change of the script or the packages. */
export const prepareMinimalDebian = async (): Promise<string> => {
  const digest = createHash('sha256')
    .update(readFileSync(script))
    .update(installablePackages.join())
    .digest('hex');
  const root = join(getLabFolder(), 'images', `minimal-debian-${digest.slice(0, 12)}`);
  await runCommand('sh', [script, root, 'bookworm', ...installablePackages]);
  return root;
};
