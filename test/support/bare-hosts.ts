// Lab hosts in the state that users start from (Docker, a shell and curl, but no agent), and a server they
// can reach.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { LabHost } from '../../lab/engines/host.ts';
import { runScriptOn } from './doc-commands.ts';
import { findFirstAdminKey } from './lab-server-client.ts';

/** The directory for a lab host's private files. The rest of its disk is shared by all hosts. */
export const hostDataDir = '/var/lib/docker/skep';

/** Copies a local directory to a lab host. */
export const copyToHost = async (host: LabHost, from: string, name: string): Promise<void> => {
  const archive = execFileSync('tar', ['-C', from, '-cf', '-', '.'], { maxBuffer: 1e9 });
  const archivePath = join(dirname(host.socketPath), 'brought.tar');
  writeFileSync(archivePath, archive);
  await runScriptOn(
    host,
    `mkdir -p ${hostDataDir}/${name}; tar -xf /run/skep/brought.tar -C ${hostDataDir}/${name}`,
  );
  rmSync(archivePath);
};

/** Copies the local curl and its shared libraries to lab hosts, which have no curl. */
export const installCurl = async (hosts: readonly LabHost[]): Promise<void> => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-curl-'));
  const curl = execFileSync('which', ['curl'], { encoding: 'utf8' }).trim();
  const libraries = [...execFileSync('ldd', [curl], { encoding: 'utf8' }).matchAll(/(\/\S+) \(/g)];
  for (const path of [curl, ...libraries.map(([, path = '']) => path)])
    copyFileSync(path, join(folder, path === curl ? 'program' : basename(path)));
  const loader = libraries.map(([, path = '']) => basename(path)).find((name) => name.startsWith('ld-'));
  writeFileSync(
    join(folder, 'curl'),
    `#!/bin/sh\nexec ${hostDataDir}/tools/${loader} --library-path ${hostDataDir}/tools ${hostDataDir}/tools/program "$@"\n`,
  );
  chmodSync(join(folder, 'curl'), 0o755);
  await Promise.all(hosts.map((host) => copyToHost(host, folder, 'tools')));
  rmSync(folder, { recursive: true });
};

/**
 * Runs a line in a root shell of a host without systemd.
 * @returns its output.
 */
export const pasteOnHost = (host: LabHost, line: string): Promise<string> =>
  runScriptOn(
    host,
    `export PATH=${hostDataDir}/tools:$PATH SKEP_AGENT_STATE=${hostDataDir}/agent SKEP_AGENT_SETTINGS=${hostDataDir}/etc/agent.env\n{ ${line}; } 2>&1`,
  );

/** Leaves the swarm and removes the agent, but keeps the downloaded files. */
export const resetToBareHost = (host: LabHost): Promise<string> =>
  runScriptOn(
    host,
    `docker swarm leave --force || true; docker rm --force skep-agent; cd ${hostDataDir}; mv agent/bin .; rm -r agent etc; mkdir agent; mv bin agent`,
  );

/** `key` is the admin key that is printed on the first start with this data directory. */
export type BareServer = { key: string; stop(): Promise<void> };

/** Starts the built server in a lab's network, with a self-signed certificate. */
export const startBareServer = async ({
  netns,
  address,
  dataDir,
  env,
}: {
  netns: string;
  address: string;
  dataDir: string;
  env?: NodeJS.ProcessEnv;
}): Promise<BareServer> => {
  mkdirSync(dataDir, { recursive: true });
  const program = fileURLToPath(new URL('../../dist/server.cjs', import.meta.url));
  const server: ChildProcess = spawn('nsenter', [`--net=${netns}`, process.execPath, program], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: {
      ...process.env,
      SKEP_DATA_DIR: dataDir,
      SKEP_HOST: '0.0.0.0',
      SKEP_TLS: 'self-signed',
      SKEP_AGENT_URL: `wss://${address}:4000/agent`,
      ...env,
    },
  });
  const exited = once(server, 'exit');
  let key = '';
  await new Promise<void>((resolve, reject) => {
    if (server.stdout)
      createInterface(server.stdout).on('line', (line) => {
        if (line.includes('skep_key_')) key = findFirstAdminKey(line);
        // The first start prints the key before this line.
        if (line.includes('"msg":"listening"')) resolve();
      });
    exited.then(() => reject(new Error('the server ended at its start')), reject);
  });
  return {
    key,
    stop: async () => {
      server.kill('SIGKILL');
      await exited;
    },
  };
};
