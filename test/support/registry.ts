// A private registry, Debian's docker-registry: one storage, and a process on the loopback of this machine and of each host,
// where engines speak HTTP. Its only user is ci.
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { getLabFolder } from '../../lab/engines/lab.ts';
import type { LabHost } from '../../lab/host.ts';
import { until } from './until.ts';

/** Null: it can run. */
export const whyNoRegistry = (): string | null =>
  spawnSync('docker-registry', ['--version']).error
    ? 'the program docker-registry is missing: apt-get install docker-registry'
    : null;

/** As htpasswd -B makes them. */
const users = {
  first: 'ci:$2b$04$abcdefghijklmnopqrstuuT2j8U6U5rBY6aIOMzZiJOWuJPYKLLOe',
  second: 'ci:$2b$04$abcdefghijklmnopqrstuukluLair1GoPMg9PQfjHAu2MGkeVdhk2',
};
export type PasswordName = keyof typeof users;
export const passwordOf = (name: PasswordName): string => `${name}-password`;

const sha256 = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

export const startRegistry = async (port = 5_055) => {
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
    writeFileSync(htpasswd, `${users[name]}\n`);
  };
  setPassword('first');
  const started: ChildProcess[] = [];
  const serve = (command: readonly string[]): void => {
    const [program = '', ...args] = [...command, 'docker-registry', 'serve', config];
    started.push(spawn(program, args, { stdio: 'ignore' }));
  };
  serve([]);
  const call = (path: string, init: RequestInit = {}): Promise<Response> =>
    fetch(new URL(path, `http://127.0.0.1:${port}`), {
      ...init,
      headers: {
        authorization: `Basic ${Buffer.from(`ci:${passwordOf(password)}`).toString('base64')}`,
        ...init.headers,
      },
    });
  await until(async () => (await call('/v2/').catch(() => null))?.ok, 'the registry answers', 20_000);
  const putBlob = async (repository: string, bytes: Buffer): Promise<void> => {
    const begun = await call(`/v2/${repository}/blobs/uploads/`, { method: 'POST' });
    const place = new URL(begun.headers.get('location') ?? '', `http://127.0.0.1:${port}`);
    place.searchParams.set('digest', sha256(bytes));
    const put = await call(place.href, { method: 'PUT', body: new Uint8Array(bytes) });
    if (put.status !== 201) throw new Error(`blob: ${put.status} ${await put.text()}`);
  };
  const tar = readFileSync(join(getLabFolder(), 'images/bb-1.tar'));
  const layer = gzipSync(tar, { level: 1 });

  return {
    /** As images name it. */
    name: `127.0.0.1:${port}`,
    /** Lets the host's engine reach it. */
    serveOn: ({ netns }: LabHost): void => serve(['nsenter', `--net=${netns}`]),
    setPassword,
    /** Nobody can reach it any more. */
    shut: (): void => {
      for (const child of started) child.kill();
    },
    /** The busybox image of the lab. @param version makes it another image @returns its digest */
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
      const of = (kind: string, bytes: Buffer) => ({
        mediaType: `application/vnd.docker.${kind}`,
        size: bytes.length,
        digest: sha256(bytes),
      });
      const manifest = Buffer.from(
        JSON.stringify({
          schemaVersion: 2,
          mediaType,
          config: of('container.image.v1+json', image),
          layers: [of('image.rootfs.diff.tar.gzip', layer)],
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
      for (const child of started) child.kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
};
