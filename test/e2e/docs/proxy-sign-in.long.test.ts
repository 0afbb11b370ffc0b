// The console and `skep` behind an nginx that has its own sign-in or limits.
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { reservePort } from '../../../lab/processes.ts';
import { browserSkipReason, openBrowser, openBrowserSession, signIn } from '../../support/browser.ts';
import { createCertificate } from '../../support/certificate.ts';
import { engines } from '../../support/engines.ts';
import { formatNginxSite, nginx, startNginx } from '../../support/reverse-proxies.ts';
import { type CliRunner, createCliRunner } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';

const manual = readFileSync(new URL('../../../docs/server/tls.md', import.meta.url), 'utf8');
const exemptPaths = /exempt the paths.*/.exec(manual)?.[0].match(/(?<=`)\/[^`]+/g) ?? [];

/** The directives that each site adds to the manual's location. */
const directives = {
  signIn: 'auth_basic proxy; auth_basic_user_file users;',
  exempt: 'auth_basic $realm; auth_basic_user_file users;',
  exec: 'location /exec { return 401; }',
  bearer: 'proxy_set_header Authorization "Bearer opaque";',
  redirect: 'return 302 /sign-in;',
  limit: 'client_max_body_size 10;',
};
const realms = `map $uri $realm { default proxy; ${exemptPaths.map((path) => `~^${path} off;`).join(' ')} }`;

const { skipReason } = nginx;

describe.skipIf(skipReason !== null)(`behind nginx${skipReason ? ` (${skipReason})` : ''}`, () => {
  const origins: Record<string, string> = {};
  let system: System;
  let proxy: ChildProcess;
  let skep: CliRunner;
  const runAt = (site: string, line: string) => skep(`${line} --server ${origins[site]}`);

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1, env: { SKEP_BEHIND_PROXY: 'yes' } });
    await system.formSwarm();
    const pemFile = join(system.dir, 'proxy.pem');
    writeFileSync(pemFile, await createCertificate(1, 30));
    writeFileSync(join(system.dir, 'users'), 'visitor:{PLAIN}of the proxy\n');
    const sites = [realms];
    for (const [name, added] of Object.entries(directives)) {
      const port = await reservePort();
      origins[name] = `https://127.0.0.1:${port}`;
      const site = formatNginxSite({ port, pemFile, upstream: new URL(system.server.url).host });
      sites.push(site.replace('location / {', (start) => `${start} ${added}`));
    }
    proxy = startNginx(system.dir, sites);
    skep = createCliRunner(system.dir, { SKEP_KEY: system.server.adminKey, NODE_EXTRA_CA_CERTS: pemFile });
    await until(async () => (await runAt('exempt', 'node ls')).code === 0, 'nginx forwards requests');
  });
  afterAll(async () => {
    proxy?.kill('SIGKILL');
    await system?.stop();
  });

  it.skipIf(browserSkipReason !== null).each(['signIn', 'exempt'])(
    'the console works on the site %s, and the proxy’s header is no wrong key',
    async (site) => {
      const browser = await openBrowser();
      onTestFinished(() => browser.close());
      const { page } = await openBrowserSession(browser, {
        ignoreHTTPSErrors: true,
        httpCredentials: { username: 'visitor', password: 'of the proxy' },
      });
      await signIn(page, origins[site] ?? '', system.server.adminKey);
      expect(await readAuditRecords(system.graphql, { phase: ['DENIED'] })).toEqual([]);
    },
  );

  it.each([
    ['signIn', 'node ls', /the proxy at .* requires its own sign-in.*401.*\nHint: .*exempt/i],
    ['signIn', 'watch nodes', /the proxy at .* requires its own sign-in.*401.*\nHint: .*exempt/i],
    ['signIn', 'login', /the proxy at .* requires its own sign-in.*401.*\nHint: .*exempt/i],
    ['redirect', 'node ls', /the proxy at .* redirects.*302.*\nHint: .*exempt/i],
    ['redirect', 'login', /the proxy at .* redirects.*302.*\nHint: .*exempt/i],
    ['limit', 'node ls', /the proxy at .* size.*413.*\nHint: .*client_max_body_size/i],
  ])('on the site %s, skep %s names the proxy', async (site, line, message) => {
    expect(await runAt(site, line)).toMatchObject({ code: 6, err: expect.stringMatching(message) });
  });

  it('skep exec names a proxy that exempts only the API', async () => {
    const env = { SKEP_SERVER: origins.exec };
    expect(await skep('service create --name web bb:1 sleep 1000', { env })).toMatchObject({ code: 0 });
    expect(await skep('exec web.1 sh', { env })).toMatchObject({
      code: 6,
      err: expect.stringMatching(/the proxy at .*\/exec requires its own sign-in.*\nHint: .*exempt/i),
    });
  });

  it.skipIf(browserSkipReason !== null)('the console explains a session that the proxy hides', async () => {
    const browser = await openBrowser();
    onTestFinished(() => browser.close());
    const { page } = await openBrowserSession(browser, { ignoreHTTPSErrors: true });
    await page.goto(origins.bearer ?? '');
    await page.getByLabel('API key').fill(system.server.adminKey);
    await page.getByLabel('API key').press('Enter');
    expect(await page.getByRole('alert').textContent()).toContain('must not add a Bearer token');
  });

  it('with the exemptions of the manual, skep login reaches the server', async () => {
    const { err } = await skep(`login ${origins.exempt} --no-browser`, { input: 'a-wrong-code\n' });
    expect(err).toContain('the code is unknown or has expired');
  });
});
