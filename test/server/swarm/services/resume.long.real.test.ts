// Swarm ignores a write of the same spec while the updater of a paused update is still in its delay.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findRealEngineBlocker } from '../../../../lab/machines.ts';
import { at } from '../../../support/at.ts';
import { engines } from '../../../support/engines.ts';
import { createPerform } from '../../../support/perform.ts';
import { gracefulCommand, listTasks } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';

describe.skipIf(findRealEngineBlocker() !== null)('a paused update on a real engine', () => {
  let system: System;

  beforeAll(async () => {
    system = await startSystem({
      engines: engines.kind === 'real' ? engines : { kind: 'real', version: 'newest' },
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
    });
  });
  afterAll(() => system?.stop());

  it('is resumed by the same update, also within its delay', async () => {
    const perform = createPerform(system.server.url, system.server.adminKey);
    const cluster = await system.formSwarm();
    const { host } = at(system.members, 0);
    await host.importImage?.();
    const common = { cluster, image: 'bb:1', waitSeconds: 100, deadlineSeconds: 45 };
    const created = await perform('createService', {
      ...common,
      name: 'web',
      replicas: 2,
      command: gracefulCommand,
      updateConfig: { parallelism: 1, delaySeconds: 8, monitorSeconds: 3 },
    });
    expect(created.state).toBe('SUCCEEDED');
    const update = { ...common, service: 'web', command: ['sh', '-c', 'exit 1'] };
    const countOldTasks = async (): Promise<number> =>
      (await listTasks(host)).filter(
        (task: any) => task.DesiredState === 'running' && task.Spec.ContainerSpec.Command[2] !== 'exit 1',
      ).length;
    expect((await perform('updateService', update)).failure?.code).toBe('UPDATE_PAUSED');
    expect(await countOldTasks()).toBe(1);
    // Without a change nothing is written, so the update stays paused.
    expect((await perform('updateService', update)).failure?.hint).toContain(
      'skep service update --force web',
    );
    expect(await countOldTasks()).toBe(1);
    // Credentials are always written.
    const auth = Buffer.from(JSON.stringify({ username: 'ci', password: 'unused' })).toString('base64url');
    const credentials = [{ registry: 'docker.io', auth }];
    expect((await perform('updateService', { ...update, credentials })).failure?.code).toBe('UPDATE_PAUSED');
    expect(await countOldTasks()).toBe(0);
  });
});
