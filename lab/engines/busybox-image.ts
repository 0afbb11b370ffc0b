// Builds the lab's only image, bb:1, from Debian's static busybox, so that nothing has to be pulled.
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { access, mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { callEngine } from './engine-http.ts';
import { runCommand } from './run-command.ts';

const createArchiveScript = `
set -eu
work=$(mktemp -d); trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/tmp" "$work/etc"
cp -L "$1/bin/busybox" "$work/bin/busybox"
for name in sh sleep nslookup wget nc httpd ping hostname ip cat ls echo date kill; do ln -s busybox "$work/bin/$name"; done
tar -C "$work" -cf "$2" .
`;

/**
 * Returns the path of the bb:1 archive in the lab's folder. The archive is built on first use from the
 * busybox of an engine root.
 */
export async function ensureBusyboxArchive(dir: string, root: string): Promise<string> {
  const archive = join(dir, 'images/bb-1.tar');
  const exists = await access(archive).then(
    () => true,
    () => false,
  );
  if (exists) return archive;
  await mkdir(join(dir, 'images'), { recursive: true });
  const tempPath = `${archive}.${randomUUID()}`;
  await runCommand('sh', ['-c', createArchiveScript, 'busybox-image', root, tempPath]);
  await rename(tempPath, archive);
  return archive;
}

/**
 * Imports bb:1 into an engine unless it already exists.
 * @throws Error with the engine's message if the import fails.
 */
export async function importBusybox(socketPath: string, archive: string): Promise<void> {
  if ((await callEngine(socketPath, { path: '/images/bb:1/json' })).status === 200) return;
  const path = '/images/create?fromSrc=-&repo=bb&tag=1';
  const response = await callEngine(socketPath, { method: 'POST', path, body: createReadStream(archive) });
  // The engine sends the status before it does the work, so a later failure appears only in the progress
  // messages.
  if (response.status === 200 && !response.text.includes('"error"')) return;
  throw new Error(
    `Image bb:1 was not imported (${response.status}): ${response.text.trim().split('\n').at(-1)}`,
  );
}
