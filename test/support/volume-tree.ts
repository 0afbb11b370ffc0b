// Fills a volume of a real engine with everything that a copy must keep, and reads it back from the disk.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { promisify } from 'node:util';
import type { LabHost } from '../../lab/host.ts';
import { callDocker } from './docker.ts';

const run = promisify(execFile);

const treeScript = `
head -c 3000000 /dev/urandom > large
: > empty-file
mkdir -p empty-folder deep/er/still sticky setgid closed
echo rows > deep/er/still/rows
echo secret > closed/file
chmod 000 closed/file closed
echo program | tee setuid capable > /dev/null
chown 999:998 setuid setgid deep/er
chown 4000000:4000001 deep/er/still/rows
chmod 4755 setuid
chmod 2775 setgid
chmod 1777 sticky
setcap cap_net_bind_service,cap_net_raw=ep capable
ln large deep/hard-link
ln -s /etc/passwd absolute
ln -s nowhere dangling
ln -s ../../outside outward
ln -s "$(printf 'target-\\377%0200d' 0)" long-link
chown -h 999:998 dangling
mkfifo fifo
mknod character-device c 1 3
mknod block-device b 259 70000
echo a > "$(printf 'latin1-\\344')"
echo b > "$(printf 'latin1-\\366')"
echo c > "$(printf 'line\\nbreak größe')"
echo d > "$(printf '%0255d' 0)"
echo e > .wh.x
truncate -s 2M sparse
find . -exec touch -h -d '2021-02-03 04:05:06.789 UTC' {} +
touch -d '2040-01-01 UTC' large
touch -d '1960-01-01 UTC' .wh.x
chown 70:71 .
chmod 750 .
`;

export const getVolumePath = (host: LabHost, name: string): string => {
  if (!host.files) throw new Error('a simulated host has no files');
  return `${host.files()}/var/lib/docker/volumes/${name}/_data`;
};

/** Creates a volume, and runs a shell script in its folder. */
export const createVolumeTree = async (host: LabHost, name: string, script = treeScript): Promise<void> => {
  await callDocker(host, 'POST', '/volumes/create', { Name: name });
  await run('bash', ['-ec', script], { cwd: getVolumePath(host, name) });
};

/** Describes each entry by its path, in latin1. Times are whole seconds, and none is before 1970. */
export const readVolumeTree = async (host: LabHost, name: string): Promise<Record<string, unknown>> => {
  const root = getVolumePath(host, name);
  const entries: Record<string, unknown> = {};
  const pathsByInode = new Map<number, string>();
  const visit = (path: string): void => {
    const file = Buffer.from(`${root}/${path}`, 'latin1');
    const stats = lstatSync(file);
    const { mode, uid, gid, rdev, ino, mtimeMs } = stats;
    entries[path] = {
      ...{ mode: mode.toString(8), uid, gid, rdev, mtime: Math.max(0, Math.floor(mtimeMs / 1_000)) },
      ...(pathsByInode.has(ino) && { sameAs: pathsByInode.get(ino) }),
      ...(stats.isFile() && { sha256: createHash('sha256').update(readFileSync(file)).digest('hex') }),
      ...(stats.isSymbolicLink() && { target: readlinkSync(file, 'latin1') }),
    };
    pathsByInode.set(ino, path);
    if (stats.isDirectory())
      for (const child of readdirSync(file, 'latin1').sort()) visit(`${path}/${child}`);
  };
  visit('.');
  return { ...entries, capabilities: (await run('getcap', ['-r', '.'], { cwd: root })).stdout };
};
