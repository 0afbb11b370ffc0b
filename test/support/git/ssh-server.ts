// Serves test repositories on loopback through the real OpenSSH server, which may run only git.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { listenInNetns } from '../../../lab/engines/netns-sockets.ts';
import { createTestRepository, type RepositoryOptions } from './repository.ts';

const sshd = '/usr/sbin/sshd';
export const hasSshServer = existsSync(sshd);
export const sshServerMissing = 'needs sshd: apt-get install openssh-server';

const keyTypes = ['ecdsa', 'ed25519'];

/**
 * @param settings lines of sshd_config, which take precedence.
 * @param netns the network namespace whose loopback address it listens on.
 */
export const startSshGitServer = async ({
  settings = [],
  netns,
}: {
  settings?: readonly string[];
  netns?: string;
} = {}) => {
  const root = mkdtempSync(join(tmpdir(), 'skep-ssh-'));
  const { username, uid } = userInfo();
  // As root, sshd needs this empty folder. Debian creates it only when it starts the service.
  if (uid === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
  const replaceHostKeys = (): void => {
    for (const type of keyTypes) {
      rmSync(join(root, type), { force: true });
      execFileSync('ssh-keygen', ['-q', '-t', type, '-N', '', '-f', join(root, type)]);
    }
  };
  replaceHostKeys();
  const config = [
    ...settings,
    ...keyTypes.map((type) => `HostKey ${join(root, type)}`),
    `AuthorizedKeysFile ${join(root, 'authorized')}`,
    'ForceCommand git-shell -c "$SSH_ORIGINAL_COMMAND"',
    'AuthenticationMethods publickey',
    'DisableForwarding yes',
    'StrictModes no',
    'UsePAM no',
  ];
  writeFileSync(join(root, 'config'), `${config.join('\n')}\n`);
  // Each connection gets its own sshd, as from inetd, so new host keys need no restart.
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    spawn(sshd, ['-i', '-e', '-f', join(root, 'config')], { stdio: [socket, socket, 'ignore'] }).once(
      'close',
      () => socket.destroy(),
    );
  });
  await once(
    server.listen(netns ? await listenInNetns(netns, '127.0.0.1', 0) : { host: '127.0.0.1', port: 0 }),
    'listening',
  );
  const { port } = server.address() as AddressInfo;
  return {
    createRepository: async (name: string, options?: RepositoryOptions) => {
      const repository = await createTestRepository(root, name, options);
      return { ...repository, url: `ssh://${username}@127.0.0.1:${port}${repository.folder}` };
    },
    /** Accepts only this key from now on. */
    authorize: (publicKey: string): void => writeFileSync(join(root, 'authorized'), `${publicKey}\n`),
    replaceHostKeys,
    listHostKeys: (): string[] => keyTypes.map((type) => readFileSync(join(root, `${type}.pub`), 'utf8')),
    /** Returns the fingerprints as `ssh-keygen` prints them. */
    listFingerprints: (): string[] =>
      keyTypes.map(
        (type) =>
          String(execFileSync('ssh-keygen', ['-l', '-f', join(root, `${type}.pub`)])).split(' ')[1] ?? '',
      ),
    close: async (): Promise<void> => {
      await new Promise((resolve) => server.close(resolve));
      rmSync(root, { recursive: true, force: true });
    },
  };
};
