// Tests `skep webhook`: refusals, create, test, redeliver, update and remove. Its address is never an
// argument and never printed.
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { alarmKinds, changeKinds } from '../../cli/commands/webhook.ts';
import {
  type Receiver,
  startReceiver,
  urlSecret,
  verifyWebhook,
} from '../server/features/monitoring/webhooks/receiver.ts';
import { createPerform } from '../support/perform.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe('skep webhook, on SIMULATED engines', () => {
  let system: System;
  let skep: CliRunner;
  let receiver: Receiver;
  let cluster: string;
  let viewer: { env: NodeJS.ProcessEnv };
  let address: string;
  const secretFile = (): string => join(skep.env.HOME ?? '', 'pager.secret');

  const type = async (line: string, options: Parameters<CliRunner>[1] = {}): Promise<string> => {
    const { code, out, err } = await skep(line, options);
    expect({ line, code, err: code === 0 ? '' : err }).toEqual({ line, code: 0, err: '' });
    expect(out + err).not.toContain(urlSecret);
    return out;
  };
  const webhooks = async (): Promise<Record<string, any>[]> =>
    (
      await system.graphql(
        '{ webhooks { id name host url alarms clusters disabledReason secretsUntil deliveries { edges { node { id type state } } } } }',
      )
    ).webhooks;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 } });
    cluster = await system.formSwarm();
    skep = createAdminCli(system);
    receiver = await startReceiver();
    address = join(system.dir, 'address');
    writeFileSync(address, `${receiver.url}\n`, { mode: 0o600 });
    const perform = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await perform('createApiKey', { name: 'looks', role: 'VIEWER' });
    viewer = { env: { SKEP_KEY: payload.key } };
  });
  afterAll(async () => {
    await receiver?.close();
    await system?.stop();
  });

  it('knows all kinds of alarms', async () => {
    const { __type } = await system.graphql('{ __type(name: "AlarmKind") { enumValues { name } } }');
    expect([...alarmKinds].sort()).toEqual(__type.enumValues.map(({ name }: any) => name).sort());
  });

  it('knows all kinds of changes', async () => {
    const { __type } = await system.graphql('{ __type(name: "WebhookChangeKind") { enumValues { name } } }');
    expect([...changeKinds].sort()).toEqual(__type.enumValues.map(({ name }: any) => name).sort());
  });

  it('2: accepts no address as an argument, and does not echo it', async () => {
    const { code, out, err } = await skep(
      `webhook create pager --alarm node-down --url-file ${receiver.url.replaceAll("'", '')}`,
    );
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toContain('--url-file takes a file');
    expect(err).not.toContain(urlSecret);
    for (const [line, input] of [
      ['create pager --url-file nosuch --alarm node-down', ''],
      ['create pager --url-file - --alarm node-down', ''],
      ['create pager --url-file - --alarm node-down', `http://receiver.example/${urlSecret}`],
      ['create pager --url-file - --alarm earthquake', receiver.url],
      ['create pager --url-file -', receiver.url],
      ['create pager --alarm node-down', receiver.url],
      ['update pager', ''],
      ['update pager --enable --disable', ''],
      [`create pager --url-file - --alarm node-down --output ${address}`, receiver.url],
    ] as const) {
      const result = await skep(`webhook ${line}`, { input });
      expect({ line, ...result }).toMatchObject({ line, code: 2, out: '' });
      expect(result.err).not.toContain(urlSecret);
    }
    expect(await webhooks()).toEqual([]);
  });

  it('5: a viewer can neither list nor create; 1: not found', async () => {
    expect(await skep('webhook ls', viewer)).toMatchObject({ code: 5, out: '' });
    const line = `webhook create pager --url-file ${address} --alarm node-down`;
    expect(await skep(`${line} --output pager.secret`, viewer)).toMatchObject({ code: 5, out: '' });
    expect(existsSync(secretFile())).toBe(false);
    for (const word of ['rm', 'test', 'rotate', 'deliveries', 'update --disable'])
      expect({ word, ...(await skep(`webhook ${word} nosuch`)) }).toMatchObject({ word, code: 1, out: '' });
  });

  it('is created after a dry run, with its secret in an owner-only file', async () => {
    const line = `webhook create pager --url-file ${address} --alarm node-down,quorum-lost --alarm operation-failed`;
    expect(await type(`${line} --dry-run`)).toContain('Dry run: skep webhook create would run');
    expect(await webhooks()).toEqual([]);
    const created = await skep(`${line} --output pager.secret --reason 'the night shift'`);
    expect(created).toMatchObject({ code: 0, out: '' });
    expect(created.err).toContain('sends to 127.0.0.1');
    expect(created.err).not.toMatch(new RegExp(`whsec_|${urlSecret}`));
    expect(statSync(secretFile()).mode & 0o777).toBe(0o600);
    expect(readFileSync(secretFile(), 'utf8')).toMatch(/^whsec_\S+\n$/);
    expect(await webhooks()).toMatchObject([
      { name: 'pager', url: receiver.url, alarms: ['NODE_DOWN', 'QUORUM_LOST', 'OPERATION_FAILED'] },
    ]);
    // Refused: its name is taken.
    expect(await skep(line)).toMatchObject({ code: 3, out: '' });
  });

  it('is listed as a table, as JSON and in quiet mode', async () => {
    const [{ id }] = (await webhooks()) as [Record<string, any>];
    expect(await type('webhook ls')).toMatch(
      new RegExp(
        `^${id} +pager +127\\.0\\.0\\.1\\S* +node-down,quorum-lost,operation-failed +all .* Enabled$`,
        'm',
      ),
    );
    expect(await type('webhook ls -q')).toBe(`${id}\n`);
    const [listed] = JSON.parse(await type('webhook ls --format json'));
    expect(listed).toMatchObject({ id, name: 'pager' });
    expect(listed).not.toHaveProperty('url');
  });

  it('a test delivery is signed with the secret; a rejected one fails', async () => {
    expect(await type('webhook test pager')).toMatch(/^Delivered: 204 after \d+ ms\.\n$/);
    const secret = readFileSync(secretFile(), 'utf8').trim();
    expect(verifyWebhook(secret, await receiver.waitFor('webhook.test'))).toMatchObject({
      type: 'webhook.test',
    });
    receiver.respondWith(500, 1);
    const { code, out, err } = await skep('webhook test pager');
    expect({ code, out }).toEqual({ code: 1, out: '' });
    expect(err).toContain('DELIVERY_FAILED');
  });

  it('deliveries are listed by state, and sent again', async () => {
    const output = await type('webhook deliveries pager');
    expect(output).toMatch(/^ID +TYPE +STATE +CREATED +ATTEMPTS +LAST ANSWER +NEXT$/m);
    expect(output).toMatch(/ webhook\.test +Failed .* 1 +500$/m);
    const failed = (await type('webhook deliveries pager --state failed -q')).trim();
    expect(failed).toMatch(/^\S+$/);
    expect(JSON.parse(await type('webhook deliveries pager -n 1 --format json'))).toMatchObject([
      { id: failed, attempts: [{ status: 500 }] },
    ]);
    expect(await type(`webhook redeliver ${failed} --reason 'the receiver was down'`)).toBe(`${failed}\n`);
    await until(
      async () => (await type('webhook deliveries pager --state succeeded -q')).includes(failed),
      'it was taken',
    );
    expect(await skep('webhook redeliver nosuch')).toMatchObject({ code: 1 });
  });

  it('its secret is rotated; the old one also signs for the specified time', async () => {
    const before = readFileSync(secretFile(), 'utf8').trim();
    expect(await skep('webhook rotate pager --output pager.secret')).toMatchObject({ code: 2 });
    const { code, out, err } = await skep('webhook rotate pager --overlap 2h');
    expect(code).toBe(0);
    expect(err).toContain('An old secret stays valid until ');
    const secret = out.trim();
    expect(secret).toMatch(/^whsec_/);
    const [{ secretsUntil }] = (await webhooks()) as [Record<string, any>];
    expect(secretsUntil).toHaveLength(1);
    receiver.received.length = 0;
    await type('webhook test pager');
    const message = await receiver.waitFor('webhook.test');
    for (const one of [before, secret]) expect(verifyWebhook(one, message)).toBeDefined();
    const last = await skep('webhook rotate pager --overlap 0 -q');
    expect(last).toMatchObject({ code: 0, err: '' });
    receiver.received.length = 0;
    await type('webhook test pager');
    expect(() => verifyWebhook(secret, receiver.received[0] as never)).toThrow();
    expect(verifyWebhook(last.out.trim(), await receiver.waitFor('webhook.test'))).toBeDefined();
  });

  it('is narrowed, widened, moved to another address, disabled and enabled', async () => {
    expect(await type('webhook update pager --for-cluster test --name night --alarm token-overdue')).toBe(
      'night\n',
    );
    expect(await webhooks()).toMatchObject([
      { name: 'night', clusters: [cluster], alarms: ['TOKEN_OVERDUE'] },
    ]);
    await type('webhook update night --all-clusters --disable');
    expect(await webhooks()).toMatchObject([{ clusters: null, disabledReason: 'BY_OPERATOR' }]);
    expect(await type('webhook ls')).toContain('Disabled (By operator)');
    const other = `${receiver.url}&other=1`;
    await type('webhook update night --enable --url-file -', { input: other });
    expect(await webhooks()).toMatchObject([{ url: other, disabledReason: null }]);
  });

  it('completion lists the names', async () => {
    expect(await type('complete -- webhook test n')).toContain('night');
  });

  it('is removed', async () => {
    expect(await skep('webhook rm night', viewer)).toMatchObject({ code: 5 });
    expect(await type("webhook rm night --reason 'over'")).toBe('night\n');
    expect(await webhooks()).toEqual([]);
  });
});
