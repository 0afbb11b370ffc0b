// Runs a Docker registry in a lab's network, and pushes the images of the reference swarm to it.
import { execFileSync, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { Lab } from '../engines/lab.ts';
import { waitFor } from './wait-for.ts';

export const registryPort = 5000;

/** The tags of an image differ in the variable VERSION. */
const defaultTags = ['1', '2', '3'];

type ImageConfig = { Cmd: string[]; Env?: string[]; StopSignal?: string; Volumes?: Record<string, object> };

const postgresData = '/var/lib/postgresql/data';
const images = {
  busybox: { Cmd: ['sh'] },
  nginx: { Cmd: ['nginx', '-g', 'daemon off;'], StopSignal: 'SIGQUIT' },
  shop: { Cmd: ['shop', 'serve'] },
  postgres: {
    Cmd: ['start-postgres'],
    Env: [`PGDATA=${postgresData}`],
    StopSignal: 'SIGINT',
    Volumes: { [postgresData]: {} },
  },
} satisfies Record<string, ImageConfig>;

type Descriptor = { mediaType: string; size: number; digest: string };

const computeDigest = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

async function request(url: string, init?: RequestInit): Promise<Headers> {
  const response = await fetch(url, init);
  const text = await response.text();
  if (!response.ok) throw new Error(`The lab's registry refused ${url}: ${response.status} ${text}`);
  return response.headers;
}

async function pushBlob(repository: string, mediaType: string, bytes: Buffer): Promise<Descriptor> {
  const digest = computeDigest(bytes);
  const upload = await request(`${repository}/blobs/uploads/`, { method: 'POST' });
  await request(`${upload.get('location')}&digest=${digest}`, { method: 'PUT', body: new Uint8Array(bytes) });
  return { mediaType, size: bytes.length, digest };
}

/** Returns the compressed layers of an image: Debian's files, then the scripts of images/NAME in /bin. */
async function readLayers(layersFolder: string, name: string): Promise<Buffer[]> {
  const base = await readFile(join(layersFolder, `${name}.tar.gz`));
  const scripts = join(import.meta.dirname, 'images', name);
  if (!existsSync(scripts)) return [base];
  const flags = ['--transform=s|^.|bin|', '--mode=755', '--owner=0', '--group=0', '--mtime=@0'];
  return [base, gzipSync(execFileSync('tar', ['-C', scripts, '-cf', '-', ...flags, '.']))];
}

async function createLayer(content: Buffer): Promise<Buffer> {
  const folder = await mkdtemp(join(tmpdir(), 'skep-layer-'));
  try {
    await writeFile(join(folder, 'release'), content);
    return execFileSync('tar', ['-C', folder, '-czf', '-', 'release'], {
      maxBuffer: Number.POSITIVE_INFINITY,
    });
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function pushImage(
  repository: string,
  config: ImageConfig,
  archives: Buffer[],
  tags: readonly string[],
): Promise<void> {
  const layers = await Promise.all(
    archives.map((bytes) => pushBlob(repository, 'application/vnd.docker.image.rootfs.diff.tar.gzip', bytes)),
  );
  const rootfs = { type: 'layers', diff_ids: archives.map((bytes) => computeDigest(gunzipSync(bytes))) };
  for (const tag of tags) {
    const image = JSON.stringify({
      os: 'linux',
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      created: '2026-01-01T00:00:00Z',
      config: { ...config, Env: ['PATH=/bin', `VERSION=${tag}`, ...(config.Env ?? [])] },
      rootfs,
    });
    const manifest = {
      schemaVersion: 2,
      mediaType: 'application/vnd.docker.distribution.manifest.v2+json',
      config: await pushBlob(
        repository,
        'application/vnd.docker.container.image.v1+json',
        Buffer.from(image),
      ),
      layers,
    };
    await request(`${repository}/manifests/${tag}`, {
      method: 'PUT',
      headers: { 'content-type': manifest.mediaType },
      body: JSON.stringify(manifest),
    });
  }
}

/** Starts the registry at the lab's own address, with its data in `folder`. It ends with the lab. */
export async function startRegistry(lab: Lab, layersFolder: string, folder: string): Promise<void> {
  const configFile = join(folder, 'registry.yml');
  const config = {
    version: '0.1',
    storage: { filesystem: { rootdirectory: join(folder, 'registry') } },
    http: { addr: `${lab.address}:${registryPort}` },
  };
  await writeFile(configFile, JSON.stringify(config));
  const program = join(layersFolder, 'tools/bin/docker-registry');
  spawn('nsenter', [`--net=${lab.netns}`, program, 'serve', configFile], { stdio: 'ignore' }).unref();
  await pushImages(lab, layersFolder, images);
}

/** Pushes `shop` and `busybox` with another tag. With `content`, they get a further layer that has it in a file. */
export async function pushRelease(
  lab: Lab,
  layersFolder: string,
  tag: string,
  content?: Buffer,
): Promise<void> {
  const extraLayers = content ? [await createLayer(content)] : [];
  await pushImages(lab, layersFolder, { shop: images.shop, busybox: images.busybox }, [tag], extraLayers);
}

export async function pushImages(
  lab: Lab,
  layersFolder: string,
  configs: Record<string, ImageConfig>,
  tags: readonly string[] = defaultTags,
  extraLayers: readonly Buffer[] = [],
): Promise<void> {
  const forwarded = await lab.forward(registryPort);
  try {
    const url = `http://127.0.0.1:${forwarded.port}/v2/`;
    await waitFor('the registry', () => request(url));
    for (const [name, image] of Object.entries(configs))
      await pushImage(url + name, image, [...(await readLayers(layersFolder, name)), ...extraLayers], tags);
  } finally {
    await forwarded.close();
  }
}
