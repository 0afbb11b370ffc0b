// Rebalancing spreads uneven services without going below their replica count, and leaves their specs as they were.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { at } from '../../../../support/at.ts';
import { callDocker, changeNode, listNodes } from '../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { startOperation, waitForOperation } from '../../../../support/operations.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { removeServices } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { createUnevenServices, readSpec, readSpread, watchRunningTasks } from './fixture.ts';

describe(`rebalanceCluster, ${enginesLabel}`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let manager: LabHost;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    manager = at(system.members, 0).host;
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  });
  afterEach(() => removeServices(manager));
  afterAll(() => system?.stop());

  const rebalance = (input: object = {}) =>
    perform('rebalanceCluster', { cluster, waitSeconds: 120, ...input });

  it('spreads a service with one extra replica at a time, and then has nothing to do', async () => {
    await createUnevenServices(manager, [{ name: 'web', replicas: 4 }]);
    const spec = await readSpec(manager, 'web');
    const skep = createAdminCli(system);

    const dryRun = await skep('cluster rebalance --dry-run');
    expect(dryRun.code).toBe(0);
    expect(dryRun.err).toContain(
      `web (${manager.hostname}: 4) runs 5 replicas instead of 4 while 2 tasks move`,
    );
    expect(await readSpread(manager, 'web')).toEqual([4]);

    const { result, min, max } = await watchRunningTasks(manager, 'web', () => skep('cluster rebalance'));
    expect(result).toMatchObject({ code: 0, out: 'web\n' });
    expect(min).toBe(4);
    expect(max).toBeLessThanOrEqual(5);
    expect(await readSpread(manager, 'web')).toEqual([2, 1, 1]);
    expect(await readSpec(manager, 'web')).toMatchObject({ ...spec, Labels: {} });
    expect((await readSpec(manager, 'web')).Labels).toEqual({});
    expect(await rebalance()).toMatchObject({ state: 'SUCCEEDED', targets: [], warnings: [] });
  });

  it('skips local data, slot numbers, single replicas, and services that were not named', async () => {
    await createUnevenServices(manager, [
      {
        name: 'db',
        replicas: 2,
        container: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
      },
      { name: 'slots', replicas: 2, container: { Hostname: 'node-{{ .Task.Slot }}' } },
      { name: 'single' },
      { name: 'other', replicas: 2 },
    ]);
    const readVersions = async () =>
      (await callDocker<{ Version: object }[]>(manager, 'GET', '/services')).map(({ Version }) => Version);
    const versions = await readVersions();
    const { state, targets, warnings } = await rebalance({ services: ['db', 'slots', 'single'] });
    expect({ state, targets }).toEqual({ state: 'SUCCEEDED', targets: [] });
    expect(warnings.map(({ message }: { message: string }) => message).sort()).toEqual([
      `db stays uneven: it has local data (volume data on ${manager.hostname})`,
      'slots stays uneven: its tasks depend on their slot numbers, which would change',
    ]);
    expect(await readVersions()).toEqual(versions);
  });

  it('leaves a service alone that is even by its placement preference', async () => {
    for (const { ID, Spec } of await listNodes(manager))
      await changeNode(manager, ID, () => ({ Labels: { zone: Spec.Role } }));
    const template = { Placement: { Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }] } };
    await createUnevenServices(manager, [{ name: 'zones', replicas: 6, template }]);
    const { warnings } = await rebalance({ dryRun: true });
    // An even spread over the nodes would take four moves.
    expect(warnings).toMatchObject([{ message: expect.stringContaining('while 3 tasks move') }]);
  });

  it('removes the extra replica when it is cancelled', async () => {
    await createUnevenServices(manager, [
      { name: 'web', replicas: 3, updateConfig: { Parallelism: 1, Monitor: 3600e9 } },
    ]);
    const { id } = await startOperation(system.graphql, 'rebalanceCluster', {
      cluster,
      deadlineSeconds: 7200,
    });
    await until(
      async () => (await readSpec(manager, 'web')).Mode.Replicated.Replicas === 4,
      'the extra replica',
    );
    const { result, min } = await watchRunningTasks(manager, 'web', async () => {
      await perform('cancelOperation', { id });
      return waitForOperation(system.graphql, id);
    });
    expect({ state: result.state, min }).toEqual({ state: 'CANCELLED', min: 3 });
    const { Mode, Labels } = await readSpec(manager, 'web');
    expect({ Mode, Labels }).toEqual({ Mode: { Replicated: { Replicas: 3 } }, Labels: {} });
  });

  it.skipIf(engines.kind !== 'real').each([
    { crash: 'exit 3', deadlineSeconds: 600, cause: /\b3\b/ },
    { crash: '{ sleep 3; exit 3; }', deadlineSeconds: 8, cause: /back at 3 replicas/ },
  ])(
    'keeps the healthy tasks if the new one crashes on the other nodes with $crash',
    async ({ crash, deadlineSeconds, cause }) => {
      const command = [
        'sh',
        '-c',
        `[ $NODE = ${manager.hostname} ] || ${crash}; trap "exit 0" TERM; sleep 86400 & wait`,
      ];
      await createUnevenServices(manager, [
        {
          name: 'picky',
          replicas: 3,
          updateConfig: { Monitor: 5e9 },
          command,
          container: { Env: ['NODE={{.Node.Hostname}}'] },
        },
      ]);
      const { id } = await startOperation(system.graphql, 'rebalanceCluster', { cluster, deadlineSeconds });
      const { result, min } = await watchRunningTasks(manager, 'picky', () =>
        waitForOperation(system.graphql, id, 180_000),
      );
      expect(result.failure).toMatchObject({
        code: 'REPLACEMENT_FAILED',
        message: expect.stringMatching(cause),
      });
      expect(min).toBe(3);
      expect(await readSpread(manager, 'picky')).toEqual([3]);
      expect((await readSpec(manager, 'picky')).Mode).toEqual({ Replicated: { Replicas: 3 } });
    },
  );
});
