// Gives the engine of a host a file system of its own, which a test can fill without filling this machine's disk.
import { existsSync } from 'node:fs';
import type { LabHost } from '../engines/host.ts';
import { runCommand } from '../engines/run-command.ts';

const image = '/var/lib/docker.img';
const dataFolder = '/var/lib/docker';
/** The image is sparse, and `fallocate` inside it writes no data, so even a full disk takes little space. */
const size = '8G';

/** The file that `fillEngineDisk` writes. */
export const fillerFile = `${dataFolder}/forgotten/dump.tar`;

/** Mounts the disk of a host that has just booted. The kernel releases the loop device with the host. */
export async function mountEngineDisk(host: LabHost): Promise<void> {
  const path = host.files() + image;
  if (!existsSync(path))
    await runCommand('mkfs.ext4', ['-q', '-m0', '-Elazy_itable_init=1,lazy_journal_init=1', path, size]);
  await host.exec(['mount', '-t', 'ext4', '-o', 'loop,noinit_itable', image, dataFolder]);
}

const fillScript = `
findmnt --noheadings --output SOURCE --mountpoint ${dataFolder} | tail -n 1 | grep -q '^/dev/loop[0-9]*$' ||
  { echo 'The engine has no disk of its own' >&2; exit 1; }
mkdir -p "$(dirname ${fillerFile})"
rm -f ${fillerFile}
set -- "$1" $(df --block-size=1 --output=used,avail ${dataFolder} | tail -n 1)
bytes=$((($2 + $3) * $1 / 100 - $2))
[ "$1" -lt 100 ] || bytes=$((bytes - 4194304))
fallocate --length "$bytes" ${fillerFile}
[ "$1" -lt 100 ] || dd if=/dev/zero bs=4k count=4096 >> ${fillerFile} 2> /dev/null || true`;

/** Writes `fillerFile`, so that this share of the disk is used. */
export async function fillEngineDisk(host: LabHost, percent: number): Promise<void> {
  await host.exec(['sh', '-ec', fillScript, 'fill-disk', String(percent)]);
}
