// Starts a real Gitea on loopback, with its own SSH server and one admin.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { reservePort } from '../../../lab/processes.ts';
import { canInstallProgram, installProgram } from '../conda-program.ts';
import { until } from '../until.ts';

const run = promisify(execFile);

export const canStartGitea = (): boolean => canInstallProgram('gitea');
export const giteaMissing = 'needs gitea, or micromamba to install it from conda-forge';

/** Gitea refuses to run as root. Its program must therefore be in a folder that `nobody` can read. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
const admin = { name: 'team', password: 'password-of-the-test' };

const formatConfig = (folder: string, httpPort: number, sshPort: number): string => `
WORK_PATH = ${folder}
RUN_USER = git
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${httpPort}
DOMAIN = 127.0.0.1
OFFLINE_MODE = true
START_SSH_SERVER = true
SSH_LISTEN_HOST = 127.0.0.1
SSH_PORT = ${sshPort}
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[webhook]
ALLOWED_HOST_LIST = loopback
[cron.update_checker]
ENABLED = false
`;

export const startGitea = async () => {
  const program = await installProgram('gitea');
  // Gitea runs its hooks from this folder, which /dev/shm may not allow.
  const folder = mkdtempSync('/var/tmp/skep-gitea-');
  const [httpPort, sshPort] = [await reservePort(), await reservePort()];
  const config = join(folder, 'app.ini');
  writeFileSync(config, formatConfig(folder, httpPort, sshPort));
  if (user.uid) for (const path of [folder, config]) chownSync(path, user.uid, user.gid);
  const options = { ...user, cwd: folder, env: { PATH: process.env.PATH, HOME: folder, USER: 'git' } };
  await run(program, ['--config', config, 'migrate'], options);
  const account = ['--username', admin.name, '--password', admin.password, '--email', 'team@example.org'];
  await run(program, ['--config', config, 'admin', 'user', 'create', '--admin', ...account], options);
  const log = openSync(join(folder, 'gitea.log'), 'a');
  const child = spawn(program, ['--config', config, 'web'], { ...options, stdio: ['ignore', log, log] });
  const closed = once(child, 'close');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await closed;
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  };
  const origin = `http://127.0.0.1:${httpPort}`;
  await until(async () => (await fetch(`${origin}/api/healthz`)).ok, 'Gitea has started', 120_000).catch(
    async (error: unknown) => {
      await stop();
      throw error;
    },
  );
  return {
    owner: admin.name,
    /** The URL to which the admin can push. */
    getPushUrl: (name: string): string =>
      `http://${admin.name}:${admin.password}@127.0.0.1:${httpPort}/${admin.name}/${name}.git`,
    post: async (path: string, body: object): Promise<Record<string, any>> => {
      const response = await fetch(`${origin}/api/v1${path}`, {
        method: 'POST',
        headers: {
          authorization: `Basic ${btoa(`${admin.name}:${admin.password}`)}`,
          'content-type': 'application/json',
        },
        body: JSON.stringify(body),
      });
      if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
      return (await response.json()) as Record<string, any>;
    },
    stop,
  };
};
