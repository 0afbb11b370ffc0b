// What a real engine does with a volume that binds an approved folder.
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findRealEngineBlocker } from '../../../../../lab/machines.ts';
import { engines } from '../../../../support/engines.ts';
import { job, type StackSystem, startStackSystem } from '../../../../support/stack-system.ts';

describe.skipIf(findRealEngineBlocker() !== null)('a volume that binds an approved folder', () => {
  let lab: StackSystem;
  let key: string;

  beforeAll(async () => {
    lab = await startStackSystem({
      engines: engines.kind === 'real' ? engines : { kind: 'real', version: 'newest' },
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
    });
    const grants = [{ role: 'OPERATOR', stacks: ['shop-*'] }];
    ({ key } = (await lab.perform('createApiKey', { name: 'team', grants })).payload);
  });
  afterAll(() => lab?.system.stop());

  const approveFolder = async (stack: string, readOnly: boolean): Promise<string> => {
    const name = join(lab.system.dir, stack);
    mkdirSync(name);
    const resources = [{ kind: 'HOST_PATH', name, readOnly, grantees: ['team'] }];
    expect(await lab.perform('approveStack', { cluster: lab.cluster, stack, resources })).toMatchObject({
      state: 'SUCCEEDED',
    });
    return name;
  };
  const run = (stack: string, script: string, data: object) =>
    lab.tryDeploy(
      stack,
      { task: job(script, { volumes: ['data:/data'] }) },
      { top: { volumes: { data } } },
      key,
    );

  it('is written by a team, which cannot mount it again without its options', async () => {
    const device = await approveFolder('shop-rw', false);
    const driver_opts = { type: '', o: 'rbind', device: `${device}/` };
    expect(await run('shop-rw', 'touch /data/first', { driver_opts })).toMatchObject({ failure: null });
    expect(await lab.perform('removeStack', { cluster: lab.cluster, stack: 'shop-rw' }, key)).toMatchObject({
      failure: null,
    });
    expect((await run('shop-rw', 'touch /data/second', {})).failure?.message).toContain(
      'binds a host folder',
    );
    expect(await run('shop-rw', 'touch /data/third', { driver_opts })).toMatchObject({ failure: null });
    expect(readdirSync(device).sort()).toEqual(['first', 'third']);
  });

  it('cannot be written with bind,ro', async () => {
    const device = await approveFolder('shop-ro', true);
    const driver_opts = { type: 'bind', o: 'bind,ro', device };
    expect(await run('shop-ro', '! touch /data/first', { driver_opts })).toMatchObject({ failure: null });
    expect(readdirSync(device)).toEqual([]);
  });
});
