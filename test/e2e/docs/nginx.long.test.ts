// The nginx example of docs/server/tls.md, run by a real nginx with only its names, ports and files replaced.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readLog, reservePort, startAgent } from '../../../lab/processes.ts';
import { openCertificate } from '../../../server/api/certificate.ts';
import { browserSkipReason, openBrowser, openBrowserSession, signIn } from '../../support/browser.ts';
import { engines } from '../../support/engines.ts';
import { formatNginxSite, nginx as nginxProxy, startNginx } from '../../support/reverse-proxies.ts';
import { type CliRunner, createCliRunner } from '../../support/skep.ts';
import { type Member, type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const { skipReason } = nginxProxy;

describe.skipIf(skipReason !== null)(`behind nginx${skipReason === null ? '' : ` (${skipReason})`}`, () => {
  let system: System;
  let nginx: ChildProcess;
  let skep: CliRunner;
  let member: Member;
  let ca: string;
  let caFile: string;
  /** As documented, and without the lines for WebSockets. */
  let origin: string;
  let originWithoutWebSockets: string;

  const post = async (
    path: string,
    body: object,
    headers: Record<string, string>,
  ): Promise<IncomingMessage> => {
    const sent = request(`${origin}${path}`, {
      method: 'POST',
      ca,
      headers: { 'content-type': 'application/json', ...headers },
    });
    const [response] = await once(sent.end(JSON.stringify(body)), 'response');
    return response;
  };
  const asAdmin = () => ({ authorization: `Bearer ${system.server.adminKey}` });
  const startAgentAt = async (server: string) => {
    await member.agent.stop();
    const env = { SKEP_AGENT_BINDING: 'none', NODE_EXTRA_CA_CERTS: caFile, ...system.machines.clockEnv };
    member.agent = await startAgent({
      dir: system.dir,
      host: member.host,
      server: `${server.replace('http', 'ws')}/agent`,
      env,
    });
  };

  beforeAll(async () => {
    const ports = [await reservePort(), await reservePort()];
    [origin = '', originWithoutWebSockets = ''] = ports.map((port) => `https://127.0.0.1:${port}`);
    system = await startSystem({
      engines,
      hosts: 1,
      env: { SKEP_BEHIND_PROXY: 'yes', SKEP_CONSOLE_URL: origin },
    });
    [member] = system.members as [Member];
    await system.formSwarm();
    const folder = join(system.dir, 'nginx');
    mkdirSync(folder);
    ca = (await openCertificate({ kind: 'self-signed' }, folder, ['127.0.0.1']))?.cert ?? '';
    caFile = join(folder, 'tls-certificate.pem');
    const [site = '', broken = ''] = ports.map((port) =>
      formatNginxSite({ port, pemFile: join(folder, 'tls.pem'), upstream: new URL(system.server.url).host }),
    );
    nginx = startNginx(folder, [site, broken.replaceAll(/^.*upgrade.*$/gim, '')]);
    skep = createCliRunner(system.dir, {
      SKEP_SERVER: origin,
      SKEP_KEY: system.server.adminKey,
      NODE_EXTRA_CA_CERTS: caFile,
    });
    await until(async () => (await skep('version')).code === 0, 'nginx forwards requests');
  });
  afterAll(async () => {
    nginx?.kill('SIGKILL');
    await member?.agent.end();
    await system?.stop();
  });

  it('a user signs in, and the cookie works', async () => {
    const signedIn = await post('/session', { key: system.server.adminKey }, { origin });
    const cookie = signedIn.resume().headers['set-cookie']?.[0]?.split(';')[0] ?? '';
    const response = await post('/graphql', { query: '{ viewer { role } }' }, { origin, cookie });
    expect(JSON.parse(await text(response))).toEqual({ data: { viewer: { role: 'ADMIN' } } });
  });

  it('the install command has the address of the proxy', async () => {
    expect((await skep('host add')).out).toContain(
      `(curl -fsS --retry 8 --retry-connrefused ${origin}/agent/install ||`,
    );
  });

  it('a change goes through an agent, and arrives over a WebSocket and as a server-sent event', async () => {
    await startAgentAt(origin);
    await until(async () => (await skep('host ls')).out.includes('Connected'), 'the agent is connected');
    const { eventCursor } = await system.graphql('{ eventCursor }');
    const query = 'subscription { nodeChanged { node { labels { value } } } }';
    const stream = await post('/graphql', { query }, { ...asAdmin(), accept: 'text/event-stream' });
    const lines: string[] = [];
    createInterface({ input: stream }).on('line', (line) => lines.push(line));
    onTestFinished(() => void stream.destroy());
    expect(await skep(`node update --label-add via=nginx ${member.host.hostname}`)).toMatchObject({
      code: 0,
    });
    await until(() => lines.some((line) => line.includes('"value":"nginx"')), 'the event has arrived');
    expect(await skep(`watch nodes --count 1 --after ${eventCursor}`)).toMatchObject({
      code: 0,
      out: expect.stringContaining(member.host.hostname),
    });
  });

  it('a stack with more than 10 MB of configs reaches the server', async () => {
    const names = Array.from({ length: 22 }, (_, index) => `part${index}`);
    for (const name of names) writeFileSync(join(system.dir, name), name.padEnd(480_000, '.'));
    const stack = {
      version: '3.8',
      services: { app: { image: 'bb:1', configs: names } },
      configs: Object.fromEntries(names.map((name) => [name, { file: name }])),
    };
    writeFileSync(join(system.dir, 'stack.yml'), JSON.stringify(stack));
    expect(await skep(`stack deploy -c ${join(system.dir, 'stack.yml')} big --dry-run`)).toMatchObject({
      code: 0,
      out: expect.stringContaining('big_part21'),
    });
  });

  describe('without the lines for WebSockets', () => {
    it('skep names the cause, and still follows an operation to its end', async () => {
      const env = { SKEP_SERVER: originWithoutWebSockets };
      expect(await skep('service create --name web bb:1 sleep 1000', { env })).toMatchObject({ code: 0 });
      for (const command of ['watch nodes', 'service logs web', 'exec web.1 sh'])
        expect(await skep(command, { env }), command).toMatchObject({
          code: 6,
          err: expect.stringMatching(/forward WebSockets.*NO_WEBSOCKET/s),
        });
    });

    it.skipIf(browserSkipReason !== null)('the console names the cause', async () => {
      const browser = await openBrowser();
      onTestFinished(() => browser.close());
      const { page } = await openBrowserSession(browser, { ignoreHTTPSErrors: true });
      await signIn(page, originWithoutWebSockets, system.server.adminKey);
      const notice = page.getByText('make it forward WebSockets');
      await notice.waitFor();
      expect(await notice.isVisible()).toBe(true);
    });

    it('the agent names the cause', async () => {
      await startAgentAt(originWithoutWebSockets);
      await until(
        () => readLog(member.agent.logPath).includes('does not forward WebSockets'),
        'the agent logs the cause',
      );
    });
  });
});
