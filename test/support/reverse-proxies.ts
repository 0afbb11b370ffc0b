// Runs real reverse proxies on loopback with the examples of docs/server/tls.md. Only names, ports and files are
// replaced, and no proxy contacts another machine.
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { canInstallProgram, installProgram, isInstalled } from './conda-program.ts';
import { readSnippets } from './snippets.ts';

/** `pemFile` has the key and the certificate. `upstream` is the host and port of the Skep server. */
type Site = { port: number; pemFile: string; upstream: string };

export type ReverseProxy = {
  name: string;
  skipReason: string | null;
  /** Serves the site as `localhost`. It does not wait until the proxy listens. */
  start(folder: string, site: Site): Promise<ChildProcess>;
};

const readExample = (language: string, { upstream }: Site): string =>
  (readSnippets('docs/server/tls.md').find((snippet) => snippet.language === language)?.text ?? '')
    .replace('127.0.0.1:4000', upstream)
    .replace('skep.example.org', 'localhost');

const spawnProxy = (folder: string, program: string, args: readonly string[]): ChildProcess =>
  spawn(program, args, {
    cwd: folder,
    env: { PATH: process.env.PATH, HOME: folder },
    stdio: ['ignore', 'inherit', 'inherit'],
  });

const nginxProgram = ['/usr/sbin/nginx', '/usr/bin/nginx'].find((path) => existsSync(path));
if (nginxProgram === undefined && process.env.CI === 'true') throw new Error('CI has no nginx');

export const formatNginxSite = (site: Site): string =>
  readExample('nginx', site)
    .replace('listen 443', `listen 127.0.0.1:${site.port}`)
    .replaceAll(/\/etc\/ssl\/\S+(?=;)/g, site.pemFile);

export const startNginx = (folder: string, sites: readonly string[]): ChildProcess => {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${kind};`,
  );
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
     http { access_log off; ${[...temporary, ...sites].join(' ')} }`,
  );
  return spawnProxy(folder, nginxProgram ?? '', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr']);
};

export const nginx: ReverseProxy = {
  name: 'nginx',
  skipReason: nginxProgram === undefined ? 'no nginx: apt-get install nginx-light' : null,
  start: async (folder, site) => startNginx(folder, [formatNginxSite(site)]),
};

export const caddy: ReverseProxy = {
  name: 'Caddy',
  skipReason: isInstalled('caddy') ? null : 'no Caddy: apt-get install caddy',
  start: async (folder, site) => {
    const options = '{\nadmin off\nauto_https off\nocsp_stapling off\nlog {\nlevel error\n}\n}';
    const address = `https://localhost:${site.port} {\nbind 127.0.0.1\ntls ${site.pemFile} ${site.pemFile}`;
    const example = readExample('caddyfile', site).replace('localhost {', address);
    writeFileSync(join(folder, 'Caddyfile'), `${options}\n${example}`);
    return spawnProxy(folder, 'caddy', ['run', '--config', 'Caddyfile']);
  },
};

export const traefik: ReverseProxy = {
  name: 'Traefik',
  skipReason: canInstallProgram('traefik')
    ? null
    : 'needs traefik, or micromamba to install it from conda-forge',
  start: async (folder, site) => {
    const tls = { certificates: [{ certFile: site.pemFile, keyFile: site.pemFile }] };
    writeFileSync(join(folder, 'skep.yml'), `${readExample('yaml', site)}tls: ${JSON.stringify(tls)}\n`);
    return spawnProxy(folder, await installProgram('traefik'), [
      '--global.checkNewVersion=false',
      '--global.sendAnonymousUsage=false',
      `--entryPoints.websecure.address=127.0.0.1:${site.port}`,
      '--providers.file.filename=skep.yml',
    ]);
  },
};
