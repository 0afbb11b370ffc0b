// A real engine rejects a task whose node gets its address in a network late, and Skep resumes the paused update.
import { expect, it, onTestFinished } from 'vitest';
import { findRealEngineBlocker } from '../../../../../lab/machines.ts';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { engines } from '../../../../support/engines.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { service, startStackSystem } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

it.runIf(findRealEngineBlocker() === null)(
  'resumes the update when the next task runs',
  async () => {
    const version = engines.kind === 'real' ? engines.version : '20.10';
    const lab = await startStackSystem({ engines: { kind: 'real', version }, hosts: 2, processes: 'server' });
    onTestFinished(() => lab.system.stop());
    const worker = at(lab.system.members, 1).host;
    await worker.importImage?.();
    const deploy = {
      replicas: 2,
      endpoint_mode: 'dnsrr',
      restart_policy: { delay: '20s' },
      placement: { constraints: ['node.role==worker'] },
    };
    await lab.deploy('shop', { web: service('1', { deploy }) });

    // The manager and its tasks take four of five addresses. That leaves one for the new task, and none for its node.
    await lab.engine.post('/networks/create', {
      Name: 'tiny',
      Driver: 'overlay',
      IPAM: { Config: [{ Subnet: '10.77.0.0/29' }] },
    });
    const filler = await createService(lab.host, {
      name: 'filler',
      replicas: 3,
      endpoint: { Mode: 'dnsrr' },
      template: { Networks: [{ Target: 'tiny' }], Placement: { Constraints: ['node.role==manager'] } },
    });
    const countFillers = async (): Promise<number> =>
      (await listTasks(lab.host)).filter(
        ({ ServiceID, Status }) => ServiceID === filler && Status.State === 'running',
      ).length;
    await until(async () => (await countFillers()) === 3, 'the subnet is nearly full', 60_000);
    const deployment = lab.tryDeploy(
      'shop',
      { web: service('2', { deploy, networks: ['tiny'] }) },
      { top: { networks: { tiny: { external: true } } } },
    );
    await until(
      async () => (await lab.inspect('shop_web')).UpdateStatus?.State === 'paused',
      'the update pauses',
      60_000,
    );

    await callDocker(lab.host, 'DELETE', `/services/${filler}`);
    await until(async () => (await countFillers()) === 0, 'the addresses are free');
    // The managers try again to give a node its address when the node changes.
    await lab.perform('updateNodeLabels', { nodes: [worker.hostname], set: [{ key: 'retry', value: '1' }] });
    expect(await deployment).toMatchObject({
      failure: null,
      state: 'SUCCEEDED',
      warnings: expect.arrayContaining([expect.objectContaining({ code: 'UPDATE_RESUMED' })]),
    });
    expect(await lab.listReleases('shop_web')).toEqual(['2', '2']);
  },
  400_000,
);
