// Channels with their secrets, silences and open incidents survive a move to PostgreSQL, a backup and a restore.
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { startPostgres } from '../../../../../lab/postgres.ts';
import { at } from '../../../../support/at.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService, removeServices } from '../../../../support/services.ts';
import { startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { startReceiver, verifyWebhook } from '../../monitoring/webhooks/receiver.ts';

const program = fileURLToPath(new URL('../../../../../dist/server.cjs', import.meta.url));
const runServerCommand = (...args: string[]) => promisify(execFile)(process.execPath, [program, ...args]);

it('ends on the restored server the incident that the first one started', { timeout: 300_000 }, async () => {
  const env: NodeJS.ProcessEnv = {
    SKEP_DATABASE: undefined,
    SKEP_NOTIFY_DELAY_SECONDS: '2',
    SKEP_NOTIFY_RESOLVE_SECONDS: '10',
  };
  const [postgres, receiver] = [await startPostgres(), await startReceiver()];
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 1,
    env,
  });
  onTestFinished(async () => {
    await system.stop();
    await Promise.all([postgres.stop(), receiver.close()]);
  });
  const { server, dir } = system;
  const perform = createPerform(server.url, server.adminKey);
  const cluster = await system.formSwarm();
  const { host } = at(system.members, 0);
  const input = { name: 'ops', type: 'JSON', url: receiver.url, token: 'secret-token', clusters: [cluster] };
  const { secret, channel } = (await perform('createNotificationChannel', input)).payload;
  await createService(host, { name: 'db', template: { Placement: { Constraints: ['node.role==worker'] } } });
  const start = await receiver.waitFor('problem.started');
  await perform('createSilence', { node: host.hostname, seconds: 86_400, reason: 'new disk' });
  const readSettings = () =>
    system.graphql(
      '{ notificationChannels { id name type minSeverity clusters } silences { id kind subjectId until reason } }',
    );
  const settings = await readSettings();
  expect(settings).toMatchObject({
    notificationChannels: [{ name: 'ops' }],
    silences: [{ reason: 'new disk' }],
  });

  const [data, restored, url] = [
    join(dir, 'data'),
    join(dir, 'restored'),
    await postgres.createDatabase('skep'),
  ];
  await server.stop();
  await runServerCommand('move', '--data', data, '--to', url);
  env.SKEP_DATABASE = url;
  await server.start();
  expect(await readSettings()).toEqual(settings);
  expect(await perform('testNotificationChannel', { id: channel.id })).toMatchObject({ state: 'SUCCEEDED' });
  await runServerCommand('backup', '--data', data, '--database', url, '--to', dir);
  await server.stop();
  const archive = readdirSync(dir).find((name) => name.endsWith('.tar.gz')) ?? '';
  await runServerCommand('restore', '--from', join(dir, archive), '--to', restored);
  Object.assign(env, { SKEP_DATABASE: undefined, SKEP_DATA_DIR: restored });
  await server.start();
  expect(await readSettings()).toEqual(settings);

  await removeServices(host);
  const findEnd = () => receiver.received.find(({ body }) => body.type === 'problem.resolved');
  const end = await until(findEnd, 'the end is sent', 120_000);
  expect(verifyWebhook(secret, end).data.incidentId).toBe(start.body.data.incidentId);
  expect(end.headers.authorization).toBe('Bearer secret-token');
  expect(receiver.received.map(({ body }) => body.type)).toEqual([
    'problem.started',
    'webhook.test',
    'problem.resolved',
  ]);
});
