// Hosts of a lab as people get them: Docker, a shell and curl, and no agent. And a server that they reach.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { LabHost } from '../../lab/engines/host.ts';
import { typeOn } from './boxes.ts';
import { firstKeyIn } from './server-inside.ts';

/** Where a lab host keeps what is its own: the rest of its disk is every host's. */
export const ownFolder = '/var/lib/docker/skep';

/** Copies a folder of this machine to a lab host. */
export const bring = async (to: LabHost, from: string, name: string): Promise<void> => {
  const archive = execFileSync('tar', ['-C', from, '-cf', '-', '.'], { maxBuffer: 1e9 });
  const brought = join(dirname(to.socketPath), 'brought.tar');
  writeFileSync(brought, archive);
  await typeOn(to, `mkdir -p ${ownFolder}/${name}; tar -xf /run/skep/brought.tar -C ${ownFolder}/${name}`);
  rmSync(brought);
};

/** This machine's curl and what it is linked to: the lab's hosts have none. */
export const bringCurl = async (hosts: readonly LabHost[]): Promise<void> => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-curl-'));
  const curl = execFileSync('which', ['curl'], { encoding: 'utf8' }).trim();
  const linked = [...execFileSync('ldd', [curl], { encoding: 'utf8' }).matchAll(/(\/\S+) \(/g)];
  for (const path of [curl, ...linked.map(([, path = '']) => path)])
    copyFileSync(path, join(folder, path === curl ? 'program' : basename(path)));
  const loader = linked.map(([, path = '']) => basename(path)).find((name) => name.startsWith('ld-'));
  writeFileSync(
    join(folder, 'curl'),
    `#!/bin/sh\nexec ${ownFolder}/tools/${loader} --library-path ${ownFolder}/tools ${ownFolder}/tools/program "$@"\n`,
  );
  chmodSync(join(folder, 'curl'), 0o755);
  await Promise.all(hosts.map((host) => bring(host, folder, 'tools')));
  rmSync(folder, { recursive: true });
};

/** Pastes it into a root shell of a host without systemd. @returns what it printed */
export const paste = (to: LabHost, line: string): Promise<string> =>
  typeOn(
    to,
    `export PATH=${ownFolder}/tools:$PATH SKEP_AGENT_STATE=${ownFolder}/agent SKEP_AGENT_SETTINGS=${ownFolder}/etc/agent.env\n{ ${line}; } 2>&1`,
  );

/** Out of its swarm and without its agent. What was downloaded stays. */
export const makeBare = (host: LabHost): Promise<string> =>
  typeOn(
    host,
    `docker swarm leave --force || true; docker rm --force skep-agent; cd ${ownFolder}; mv agent/bin .; rm -r agent etc; mkdir agent; mv bin agent`,
  );

/** `key`: an admin’s, of the first start with this folder. */
export type BareServer = { key: string; end(): Promise<void> };

/** Starts the built server in a lab's network, with a certificate that it makes itself. */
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
  const ended = once(server, 'exit');
  let key = '';
  await new Promise<void>((resolve, reject) => {
    if (server.stdout)
      createInterface(server.stdout).on('line', (line) => {
        if (line.includes('skep_key_')) key = firstKeyIn(line);
        // The first start prints the key before this line.
        if (line.includes('"msg":"listening"')) resolve();
      });
    ended.then(() => reject(new Error('the server ended at its start')), reject);
  });
  return {
    key,
    end: async () => {
      server.kill('SIGKILL');
      await ended;
    },
  };
};
