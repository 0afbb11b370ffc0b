// Tests the maintenance of the only manager, with the Skep server on its machine.
import { describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DrainFixture, localVolume, startDrainFixture } from '../../../../support/drain-fixture.ts';
import { enginesLabel } from '../../../../support/engines.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { until } from '../../../../support/until.ts';
import { startHookServer } from './hook-server.ts';

const all = { selector: { all: true }, graceful: true, managersFirst: true };
const accepted = { ...all, override: ['MANAGER_OUTAGE'], reason: 'kernel update' };
const neverRestarted = { container: localVolume, restart: 'none', labels: { 'skep.kind': 'server' } };

const bootEnv = { SKEP_AGENT_BOOT_ID: 'boot' };

const startLab = async (
  hosts: number,
  managers: number,
  env: NodeJS.ProcessEnv = {},
): Promise<DrainFixture> => {
  const lab = await startDrainFixture({
    hosts,
    managers,
    env,
    agentEnv: ({ index }) => (index === 1 ? bootEnv : {}),
  });
  onTestFinished(() => lab.system.stop());
  env.SKEP_OWN_HOST = at(lab.system.members, 0).hostId;
  await lab.system.server.stop();
  await lab.system.server.start();
  await waitForAgents(lab.system.graphql);
  return lab;
};

const restartWithServer = async ({ system }: DrainFixture): Promise<void> => {
  const { host, agent } = at(system.members, 0);
  await system.server.stop();
  await agent.stop();
  await host.stop();
  bootEnv.SKEP_AGENT_BOOT_ID += '+';
  await host.start();
  await system.server.start();
  await agent.start();
};

describe(`a manager outage, on ${enginesLabel}`, () => {
  it('needs the override, takes the manager first and alone, and checks the services of other nodes', async () => {
    const lab = await startLab(2, 1);
    await lab.create('app', [1], { update: { Parallelism: 0 } });
    expect(await lab.perform('rollMaintenance', all)).toMatchObject({
      failure: { code: 'WOULD_LOSE_QUORUM', hint: expect.stringContaining('MANAGER_OUTAGE') },
      guards: [{ guard: 'MANAGER_OUTAGE', message: expect.stringMatching(/no quorum.*Skep server/) }],
    });
    const id = await lab.start('rollMaintenance', { ...accepted, proceed: 'RESTART', maxUnavailable: 2 });
    await lab.waitForStep(id, 'go-ahead');
    await lab.waitForStep(id, 'await turn', 'goes alone');
    expect(await lab.getAvailabilities()).toEqual(['drain', 'active']);
    const constrain = (Constraints: string[]) =>
      lab.updateWithDocker('app', ({ TaskTemplate }) =>
        Object.assign(TaskTemplate, { Placement: { Constraints } }),
      );
    await constrain(['node.labels.missing==yes']);
    await restartWithServer(lab);
    await lab.waitForStep(id, 'await services', 'app runs 0 of 1');
    await constrain([]);
    expect((await lab.waitForStep(id, 'go-ahead', at(lab.system.members, 1).host.hostname)).target).toBe(
      lab.ids[1],
    );
  });

  it('does not drain a single node, and does not repeat the hook that restarted the server', async () => {
    const hook = await startHookServer();
    onTestFinished(() => hook.stop());
    hook.respondWith('never');
    const lab = await startLab(1, 1, { SKEP_MAINTENANCE_HOOKS: `reboot=${hook.url}` });
    await lab.create('db', [0], neverRestarted);
    const id = await lab.start('rollMaintenance', { ...accepted, proceed: 'HOOK', hook: 'reboot' });
    await until(() => hook.calls.length > 0, 'the hook is called');
    hook.respondWith(500);
    expect(await lab.getAvailabilities()).toEqual(['active']);
    expect(await lab.getNodes('db')).toEqual([0]);
    await restartWithServer(lab);
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(hook.calls).toHaveLength(1);
    expect(await lab.getNodes('db')).toEqual([0]);
  });

  it('takes one of two managers, and restarts a pinned server that Swarm does not replace', async () => {
    const lab = await startLab(2, 2);
    await lab.create('db', [0], { ...neverRestarted, labels: {} });
    const input = { ...accepted, selector: undefined, nodes: [lab.ids[0]], proceed: 'RESTART' };
    expect((await lab.perform('rollMaintenance', { ...input, dryRun: true })).failure).toMatchObject({
      code: 'WORKLOAD_INCOMPLETE',
      message: expect.stringContaining('skep.kind=server'),
    });
    await lab.updateWithDocker('db', (spec) => Object.assign(spec, { Labels: neverRestarted.labels }));
    const id = await lab.start('rollMaintenance', input);
    await lab.waitForStep(id, 'go-ahead');
    await restartWithServer(lab);
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await lab.getNodes('db')).toEqual([0]);
    expect((await lab.inspect('db')).Spec.TaskTemplate.Placement.Constraints ?? []).toEqual([]);
  });
});
