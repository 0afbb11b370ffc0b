// A folder that cannot be created ends the server and the agent at once, with a message.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { findNetworkFsType } from '../../../server/platform/database/network-disk.ts';
import { needsLinux } from '../../support/linux.ts';

const run = (program: string, env: NodeJS.ProcessEnv) =>
  spawnSync(process.execPath, [fileURLToPath(new URL(`../../../dist/${program}`, import.meta.url))], {
    encoding: 'utf8',
    env: { PATH: process.env.PATH, ...env },
    timeout: 30_000,
    killSignal: 'SIGKILL',
  });

// Only there is such a file system.
it.skipIf(needsLinux('/proc'))('a folder in /proc is refused', () => {
  const server = run('server.cjs', { SKEP_DATA_DIR: '/proc/x/y', SKEP_PORT: '0' });
  expect(server).toMatchObject({ status: 2, signal: null });
  expect(server.stderr).toContain('cannot create the data folder /proc/x/y: set SKEP_DATA_DIR');
  const agent = run('agent.cjs', {
    SKEP_AGENT_STATE: '/proc/x/y',
    SKEP_AGENT_SERVER: 'ws://127.0.0.1:1/agent',
  });
  expect(agent.signal).toBe(null);
  expect(agent.status).not.toBe(0);
});

it('a folder on a network file system is recognized by its mount', () => {
  const mounts = [
    '22 1 254:0 / / rw,relatime shared:1 - ext4 /dev/vda1 rw',
    '90 22 0:50 / /var/lib rw - nfs4 files:/lib rw,vers=4.2',
    '91 90 254:1 / /var/lib/my\\040data rw master:2 - xfs /dev/vdb rw',
    '92 22 0:51 / /srv/gluster rw - fuse.glusterfs files:/volume rw',
  ].join('\n');
  expect(findNetworkFsType('/var/lib/skep', mounts)).toBe('nfs4');
  expect(findNetworkFsType('/var/lib', mounts)).toBe('nfs4');
  expect(findNetworkFsType('/srv/gluster/skep', mounts)).toBe('fuse.glusterfs');
  expect(findNetworkFsType('/var/lib/my data/skep', mounts)).toBe(null);
  expect(findNetworkFsType('/var/library', mounts)).toBe(null);
});
