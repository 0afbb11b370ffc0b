// Copies a volume between two real lab hosts with `tar` through OpenSSH, as people do by hand.
import { execFile, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { LabHost } from '../lab/host.ts';
import { hasSshServer, sshServerMissing } from '../test/support/git/ssh-server.ts';
import { until } from '../test/support/until.ts';
import { getVolumePath } from '../test/support/volume-tree.ts';
import type { MeasureContext } from './measure.ts';

const run = promisify(execFile);

/**
 * Starts sshd in the target's network, with keys that exist only for this measure.
 * @returns a function that copies the contents of a volume of the source into one of the target.
 */
export const startSshCopy = async (context: MeasureContext, source: LabHost, target: LabHost) => {
  if (!hasSshServer) throw new Error(sshServerMissing);
  const folder = await context.manage(
    async () => mkdtempSync(join(tmpdir(), 'skep-ssh-')),
    (path) => rmSync(path, { recursive: true }),
  );
  mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
  for (const name of ['host', 'user'])
    await run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(folder, name)]);
  writeFileSync(join(folder, 'known_hosts'), `${target.address} ${readFileSync(join(folder, 'host.pub'))}`);
  const config = [
    `ListenAddress ${target.address}`,
    `HostKey ${folder}/host`,
    `AuthorizedKeysFile ${folder}/user.pub`,
    'AuthenticationMethods publickey',
    'DisableForwarding yes',
    'StrictModes no',
    'UsePAM no',
    'PidFile none',
    // The time of the user's shell profile must not count.
    `SetEnv HOME=${folder}`,
  ];
  writeFileSync(join(folder, 'config'), `${config.join('\n')}\n`);
  await context.manage(
    async () =>
      spawn('nsenter', [`--net=${target.netns}`, '/usr/sbin/sshd', '-D', '-f', `${folder}/config`], {
        stdio: 'ignore',
      }),
    (sshd) => void sshd.kill(),
  );
  const ssh = `ssh -F none -i ${folder}/user -o IdentitiesOnly=yes -o BatchMode=yes -o UserKnownHostsFile=${folder}/known_hosts ${target.address}`;
  const runOnSource = (script: string) =>
    run('nsenter', [`--net=${source.netns}`, 'bash', '-o', 'pipefail', '-c', script]);
  await until(() => runOnSource(`${ssh} true`), 'sshd accepts connections');
  return async (from: string, to: string): Promise<void> => {
    await runOnSource(
      `tar -C ${getVolumePath(source, from)} -c . | ${ssh} tar -C ${getVolumePath(target, to)} -x`,
    );
  };
};
