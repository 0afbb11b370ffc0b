// The server is killed right after it changed an account, a key or a webhook, and must report the true
// outcome afterwards.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findAuditFaults, readAudit } from '../../support/audit-log.ts';
import { requestSession, signIn } from '../../support/console-session.ts';
import { runKilledAtFailpoint } from '../../support/kill-at-failpoint.ts';
import { createPerform, type PerformResult } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';

describe('a server that is killed after a change of its own data', () => {
  const env: NodeJS.ProcessEnv = {};
  let system: System;

  beforeAll(async () => {
    const engines = { kind: 'simulated', version: '29.0', speed: 10 } as const;
    system = await startSystem({ processes: 'server', engines, hosts: 0, env });
  });
  afterAll(() => system?.stop());

  const perform = (mutation: string, input: Record<string, unknown>): Promise<PerformResult> =>
    createPerform(system.server.url, system.server.adminKey)(mutation, input);
  const killed = (mutation: string, input: Record<string, unknown>) =>
    runKilledAtFailpoint(system, env, 'operation.observed', mutation, input);

  it('setPassword: the new password is set, and sessions have ended', async () => {
    const [before, after] = ['correct horse battery', 'another long password'];
    await perform('createAccount', { name: 'ann', password: before, role: 'VIEWER' });
    expect(await killed('setPassword', { account: 'ann', password: after })).toMatchObject({
      state: 'SUCCEEDED',
    });
    await signIn(system.server, { name: 'ann', password: after });
    const { code } = await requestSession(system.server, { body: { name: 'ann', password: before } });
    expect(code).toBe('UNAUTHENTICATED');
  });

  it.each([
    ['createApiKey', { name: 'lost', role: 'VIEWER' }],
    ['createSignInLink', {}],
    ['createEnrolment', { name: 'web-1' }],
  ])('%s: a secret that its caller did not receive must be created again', async (mutation, input) => {
    expect(await killed(mutation, input)).toMatchObject({
      state: 'FAILED',
      failure: { code: 'INTERRUPTED', message: expect.stringContaining('before it could return') },
    });
    const { apiKeys } = await system.graphql('{ apiKeys { name revokedAt } }');
    for (const { name, revokedAt } of apiKeys) if (name === 'lost') expect(revokedAt).not.toBeNull();
  });

  it('createWebhook and updateWebhook: the audit log has the old and the new address', async () => {
    const webhook = { name: 'pager', url: 'http://127.0.0.1:9/', alarms: ['NODE_DOWN'] };
    const changesOf = async ({ id }: Record<string, any>) =>
      (await readAudit(system.graphql, { operation: id, phase: ['OUTCOME'] }))[0]?.changes;
    const created = await killed('createWebhook', webhook);
    const { id } = created.targets[0];
    expect(await changesOf(created)).toEqual([{ path: `${id}.host`, old: null, new: '127.0.0.1:9' }]);
    const changed = await killed('updateWebhook', { id, url: 'http://127.0.0.1:19/' });
    expect(await changesOf(changed)).toEqual([
      { path: `${id}.host`, old: '127.0.0.1:9', new: '127.0.0.1:19' },
    ]);
  });

  it('leaves a consistent audit log', async () => {
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
