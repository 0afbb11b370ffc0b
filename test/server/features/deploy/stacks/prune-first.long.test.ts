// A renamed service never starts while its predecessor may still write to their volume.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type StackSystem, service, startStackSystem } from '../../../../support/stack-system.ts';

const top = { volumes: { data: {} } };
const writer = (release: string) => service(release, { volumes: ['data:/data'] });
const options = { top, prune: true, rollbackOnFailure: true };

describe('a pruned service that holds data', () => {
  let lab: StackSystem;
  beforeAll(async () => {
    lab = await startStackSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  });
  afterAll(() => lab?.system.stop());

  it('keeps its successor from starting if it cannot be removed', async () => {
    await lab.deploy('stays', { db: writer('1') }, { top });
    const [engine] = lab.system.machines.world?.engines() ?? [];
    engine?.fault({ match: 'DELETE /services/*', kind: 'status', times: 1 });
    const { targets } = await lab.tryDeploy('stays', { pg: writer('2') }, options);
    expect(targets).toContainEqual(expect.objectContaining({ name: 'stays_pg', state: 'SKIPPED' }));
    expect(await lab.listServices('stays')).toEqual(['stays_db']);
  });

  it('is neither replaced nor restored while its tasks run', async ({ onTestFinished }) => {
    await lab.deploy('slow', { db: writer('1') }, { top });
    const release = lab.system.machines.world?.hold('taskShutdown');
    onTestFinished(() => release?.());
    const operation = await lab.tryDeploy('slow', { pg: writer('2') }, { ...options, deadlineSeconds: 30 });
    expect(operation).toMatchObject({
      state: 'FAILED',
      failure: {
        message: expect.stringContaining('slow_db is removed, but some of its tasks have not ended'),
      },
    });
    expect(operation.warnings).toContainEqual(expect.objectContaining({ code: 'NOT_RESTORED' }));
    expect(await lab.listServices('slow')).toEqual([]);
  });
});
