// Webhooks in docs/api/webhooks.md: the example receivers run against real deliveries; alarms and message are those of the code.
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readLog, reservePort } from '../../../../../lab/processes.ts';
import { openCertificate } from '../../../../../server/api/certificate.ts';
import { readConfig } from '../../../../../server/config/config.ts';
import { alarmKinds, alarms } from '../../../../../server/features/monitoring/webhooks/alarms.ts';
import {
  changeKinds,
  changeMessages,
} from '../../../../../server/features/monitoring/webhooks/change-kinds.ts';
import { buildWebhookHeaders } from '../../../../../server/features/monitoring/webhooks/deliver.ts';
import { needsLinux } from '../../../../support/linux.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { readSnippets, replaceTable } from '../../../../support/snippets.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { runOnData } from '../../admin/key-rotation/support.ts';

const read = (path: string): string =>
  readFileSync(fileURLToPath(new URL(`../../../../../docs/${path}`, import.meta.url)), 'utf8');
const page = read('api/webhooks.md');

it('the page lists the alarms; otherwise run: npm run docs', async () => {
  const rows = alarmKinds.map((kind) => {
    const { means, begins, ends } = alarms[kind];
    return `| \`${kind}\` | ${means} | \`${begins}\`${ends === null ? '' : `, \`${ends}\``} |\n`;
  });
  const table = `| alarm | meaning | messages |\n| --- | --- | --- |\n${rows.join('')}`;
  await expect(replaceTable(read('api/webhooks.md'), 'alarms', table)).toMatchFileSnapshot(
    '../../../../../docs/api/webhooks.md',
  );
});

it('the page lists the changes; otherwise run: npm run docs', async () => {
  const rows = changeKinds.map(
    (kind) => `| \`${kind}\` | ${changeMessages[kind].means} | \`${changeMessages[kind].type}\` |\n`,
  );
  const table = `| change | meaning | message |\n| --- | --- | --- |\n${rows.join('')}`;
  await expect(replaceTable(read('api/webhooks.md'), 'changes', table)).toMatchFileSnapshot(
    '../../../../../docs/api/webhooks.md',
  );
});

it('the page has the defaults of the settings', () => {
  expect(read('../server/features/monitoring/webhooks/README.md')).toContain(
    '5 seconds, 5 minutes, half an hour, 2, 5, 10 and 10 hours',
  );
  expect(page).toContain('must last 30 seconds');
  expect(page).toContain('within 15 seconds');
  expect(page).toContain('for 5 days');
  expect(readConfig({})).toMatchObject({
    webhookRetrySeconds: [5, 300, 1_800, 7_200, 18_000, 36_000, 36_000],
    webhookGraceSeconds: 30,
    webhookSeconds: 15,
    webhookDisableHours: 120,
  });
});

describe('receivers, on no engines', () => {
  let system: System;
  let perform: Perform;
  let folder: string;
  const running: ChildProcess[] = [];

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'skep-hooks-'));
    const certificate = await openCertificate({ kind: 'self-signed' }, folder, ['localhost']);
    writeFileSync(join(folder, 'ca.pem'), certificate?.cert ?? '');
    system = await startSystem({
      processes: 'server',
      engines: { kind: 'simulated', version: '28.5' },
      hosts: 0,
      env: { NODE_EXTRA_CA_CERTS: join(folder, 'ca.pem') },
    });
    perform = createPerform(system.server.url, system.server.adminKey);
  });
  afterAll(async () => {
    for (const each of running) each.kill('SIGKILL');
    await system?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  const isListening = (port: number): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = connect(port, '127.0.0.1', () => {
        socket.destroy();
        resolve(true);
      }).on('error', () => resolve(false));
    });

  it.each([
    { file: 'webhook.mjs', command: process.execPath },
    { file: 'webhook.py', command: 'python3' },
  ])('$file accepts genuine messages only', async ({ file, command }) => {
    const port = await reservePort();
    const url = `http://127.0.0.1:${port}/`;
    const created = await perform('createWebhook', { name: file, url, alarms: ['NODE_DOWN'] });
    const { id } = created.payload.webhook;
    const { secret } = created.payload;
    writeFileSync(join(folder, file), read(`examples/${file}`));
    let output = '';
    const program = spawn(command, [file], {
      cwd: folder,
      env: { ...process.env, PORT: String(port), WEBHOOK_SECRET: secret },
    });
    running.push(program);
    for (const stream of [program.stdout, program.stderr])
      stream.on('data', (part: Buffer) => {
        output += part.toString();
      });
    await until(() => isListening(port), `the receiver answers: ${output}`);
    const tested = await perform('testWebhook', { id });
    expect(tested).toMatchObject({
      state: 'SUCCEEDED',
      payload: { delivery: { attempts: [{ status: 204 }] } },
    });
    await until(() => output.includes('webhook.test'), 'it says so');
    // By both secrets for a while: it still has the old one.
    await perform('rotateWebhookSecret', { id });
    expect(await perform('testWebhook', { id })).toMatchObject({ state: 'SUCCEEDED' });
    await perform('rotateWebhookSecret', { id, overlapHours: 0 });
    expect(await perform('testWebhook', { id })).toMatchObject({
      state: 'FAILED',
      failure: { message: 'The receiver answered 401.' },
    });

    const { body } = tested.payload.delivery;
    const post = async (text: string, headers: Record<string, string>): Promise<number> =>
      (await fetch(url, { method: 'POST', body: text, headers })).status;
    const now = new Date();
    const genuine = buildWebhookHeaders('msg_1', now, body, [secret]);
    expect(await post(body, genuine)).toBe(204);
    expect(await post(body.replace('test', 'tset'), genuine)).toBe(401);
    expect(await post(body, { ...genuine, 'webhook-id': 'msg_2' })).toBe(401);
    expect(
      await post(body, buildWebhookHeaders('msg_1', new Date(now.getTime() - 3_600_000), body, [secret])),
    ).toBe(401);
    expect(await post(body, { 'content-type': 'application/json' })).toBe(401);
  });

  // The next test needs the webhook of this one.
  const lacksLoopbackRange = needsLinux('the loopback address 127.0.0.2');
  it.skipIf(lacksLoopbackRange)(
    'uses HTTPS only with receivers whose certificate it can verify',
    async () => {
      const { cert, key } = (await openCertificate({ kind: 'self-signed' }, folder, ['localhost'])) ?? {};
      const received: string[] = [];
      const server = createServer({ cert, key }, (request, response) => {
        received.push(String(request.headers['webhook-id']));
        response.writeHead(200).end();
      });
      await new Promise<void>((resolve) => server.listen(0, resolve));
      try {
        const { port } = server.address() as AddressInfo;
        const input = { name: 'tls', url: `https://localhost:${port}/`, alarms: ['NODE_DOWN'] };
        const { id } = (await perform('createWebhook', input)).payload.webhook;
        const tested = await perform('testWebhook', { id });
        expect(tested).toMatchObject({ state: 'SUCCEEDED' });
        expect(received).toEqual([tested.payload.delivery.id]);
        // The certificate is not for this name.
        await perform('updateWebhook', { id, url: `https://127.0.0.2:${port}/` });
        expect(await perform('testWebhook', { id })).toMatchObject({
          state: 'FAILED',
          payload: { delivery: { attempts: [{ status: null, error: 'TLS' }] } },
        });
        expect(received).toHaveLength(1);
      } finally {
        server.closeAllConnections();
        server.close();
      }
    },
  );

  it.skipIf(lacksLoopbackRange)(
    'with another key nothing is sent, until address and secret are set again',
    async () => {
      await system.server.stop();
      rmSync(join(system.dir, 'data', 'server-key.pem'));
      expect(await runOnData(system.dir, ['give-up-key'])).toMatchObject({ code: 0 });
      await system.server.start();
      const { webhooks } = await system.graphql('{ webhooks { id name url host } }');
      const tls = webhooks.find(({ name }: any) => name === 'tls');
      expect(tls).toMatchObject({ url: null, host: expect.stringContaining('127.0.0.2:') });
      expect(await perform('testWebhook', { id: tls.id })).toMatchObject({
        payload: { delivery: { attempts: [{ error: 'KEY_CHANGED' }] } },
      });
      expect(readLog(system.server.logPath)).toContain('a webhook was sealed by another key');
      await perform('updateWebhook', { id: tls.id, url: 'http://127.0.0.1:9/' });
      const { secret } = (await perform('rotateWebhookSecret', { id: tls.id })).payload;
      expect(secret).toMatch(/^whsec_/);
      expect(await perform('testWebhook', { id: tls.id })).toMatchObject({
        payload: { delivery: { attempts: [{ error: 'REFUSED' }] } },
      });
    },
  );

  it('the message has the fields that the page shows, in their order', async () => {
    const message =
      readSnippets('docs/api/webhooks.md').find(({ language }) => language === 'json')?.text ?? '';
    const { webhooks } = await system.graphql('{ webhooks { deliveries { edges { node { body } } } } }');
    const { body } = webhooks.flatMap(({ deliveries }: any) => deliveries.edges)[0].node;
    const [shown, real] = [JSON.parse(message), JSON.parse(body)];
    expect(Object.keys(shown)).toEqual(Object.keys(real));
    expect(Object.keys(shown.data)).toEqual(Object.keys(real.data));
    expect(shown.data.version).toBe(real.data.version);
  });
});
