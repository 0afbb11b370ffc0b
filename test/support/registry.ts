// A private registry, using Debian's docker-registry. One storage is served by a process on the loopback of
// this machine and of each host, because engines allow plain HTTP there. Its only user is ci.
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { ensureBusyboxArchive } from '../../lab/engines/busybox-image.ts';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { prepareEngine, stableVersion } from '../../lab/engines/packages.ts';
import type { LabHost } from '../../lab/host.ts';
import { until } from './until.ts';

/** Returns null if the registry can run. */
export const getRegistrySkipReason = (): string | null =>
  spawnSync('docker-registry', ['--version']).error
    ? 'the program docker-registry is missing: apt-get install docker-registry'
    : null;

/** The hashes are in the format of htpasswd -B. */
const htpasswdEntries = {
  first: 'ci:$2b$04$abcdefghijklmnopqrstuuT2j8U6U5rBY6aIOMzZiJOWuJPYKLLOe',
  second: 'ci:$2b$04$abcdefghijklmnopqrstuukluLair1GoPMg9PQfjHAu2MGkeVdhk2',
};
export type PasswordName = keyof typeof htpasswdEntries;
export const getPassword = (name: PasswordName): string => `${name}-password`;

const sha256 = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

export const startRegistry = async (port = 5_055) => {
  const dir = getLabFolder();
  const engineRoot = await prepareEngine({ dir, version: stableVersion });
  const tar = readFileSync(await ensureBusyboxArchive(dir, engineRoot));
  const layer = gzipSync(tar, { level: 1 });
  const folder = mkdtempSync(join(tmpdir(), 'skep-registry-'));
  const htpasswd = join(folder, 'htpasswd');
  const config = join(folder, 'config.yml');
  mkdirSync(join(folder, 'data'));
  writeFileSync(
    config,
    `version: 0.1
storage: {filesystem: {rootdirectory: ${join(folder, 'data')}}}
http: {addr: "127.0.0.1:${port}"}
auth: {htpasswd: {realm: test, path: ${htpasswd}}}
`,
  );
  let password: PasswordName = 'first';
  const setPassword = (name: PasswordName): void => {
    password = name;
    writeFileSync(htpasswd, `${htpasswdEntries[name]}\n`);
  };
  setPassword('first');
  const processes: ChildProcess[] = [];
  const serve = (command: readonly string[]): void => {
    const [program = '', ...args] = [...command, 'docker-registry', 'serve', config];
    processes.push(spawn(program, args, { stdio: 'ignore' }));
  };
  serve([]);
  const call = (path: string, init: RequestInit = {}): Promise<Response> =>
    fetch(new URL(path, `http://127.0.0.1:${port}`), {
      ...init,
      headers: {
        authorization: `Basic ${Buffer.from(`ci:${getPassword(password)}`).toString('base64')}`,
        ...init.headers,
      },
    });
  await until(async () => (await call('/v2/').catch(() => null))?.ok, 'the registry answers', 20_000);
  const putBlob = async (repository: string, bytes: Buffer): Promise<void> => {
    const upload = await call(`/v2/${repository}/blobs/uploads/`, { method: 'POST' });
    const uploadUrl = new URL(upload.headers.get('location') ?? '', `http://127.0.0.1:${port}`);
    uploadUrl.searchParams.set('digest', sha256(bytes));
    const put = await call(uploadUrl.href, { method: 'PUT', body: new Uint8Array(bytes) });
    if (put.status !== 201) throw new Error(`blob: ${put.status} ${await put.text()}`);
  };

  return {
    /** The registry as it appears in image references. */
    name: `127.0.0.1:${port}`,
    /** Makes the registry reachable for the host's engine. */
    serveOn: ({ netns }: LabHost): void => serve(['nsenter', `--net=${netns}`]),
    setPassword,
    /** Makes the registry unreachable. */
    stopServing: (): void => {
      for (const child of processes) child.kill();
    },
    /**
     * Pushes the lab's busybox image.
     * @param version a label that makes the image distinct.
     * @returns its digest.
     */
    push: async (
      repository: string,
      tag: string,
      version: string,
      architecture = 'amd64',
    ): Promise<string> => {
      const image = Buffer.from(
        JSON.stringify({
          architecture,
          os: 'linux',
          config: { Cmd: ['sh', '-c', 'trap "exit 0" TERM; sleep 86400 & wait'], Labels: { version } },
          rootfs: { type: 'layers', diff_ids: [sha256(tar)] },
        }),
      );
      for (const bytes of [layer, image]) await putBlob(repository, bytes);
      const mediaType = 'application/vnd.docker.distribution.manifest.v2+json';
      const toDescriptor = (kind: string, bytes: Buffer) => ({
        mediaType: `application/vnd.docker.${kind}`,
        size: bytes.length,
        digest: sha256(bytes),
      });
      const manifest = Buffer.from(
        JSON.stringify({
          schemaVersion: 2,
          mediaType,
          config: toDescriptor('container.image.v1+json', image),
          layers: [toDescriptor('image.rootfs.diff.tar.gzip', layer)],
        }),
      );
      const put = await call(`/v2/${repository}/manifests/${tag}`, {
        method: 'PUT',
        headers: { 'content-type': mediaType },
        body: new Uint8Array(manifest),
      });
      if (put.status !== 201) throw new Error(`manifest: ${put.status} ${await put.text()}`);
      return sha256(manifest);
    },
    stop: (): void => {
      for (const child of processes) child.kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
};
