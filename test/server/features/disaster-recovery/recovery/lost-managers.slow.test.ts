// What can still be read and exported when the only manager is lost and the server restarts, and by whom.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { queryDatabase } from '../../../../support/database.ts';
import {
  configContent,
  deployShop,
  envValue,
  pasteOrFail,
  readAdvice,
  useOperatorKey,
} from '../../../../support/lost-managers.ts';
import { createManualShell, type ManualShell } from '../../../../support/manual-shell.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService, removeServices } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { waitForProblem } from '../../../../support/wait-for-problem.ts';

describe('all managers are lost, on simulated engines', () => {
  const env: NodeJS.ProcessEnv = {};
  let system: System;
  let shell: ManualShell;
  const createKey = async (input: object): Promise<System['graphql']> => {
    const perform = createPerform(system.server.url, system.server.adminKey);
    return system.as((await perform('createApiKey', { ...input })).payload.key);
  };
  const restartServer = async (): Promise<void> => {
    await system.server.stop();
    await system.server.start();
  };
  const inspect = (name: string): string =>
    `{ service(cluster: "test", id: "${name}", allowStale: true) { stale env { name value } docker tasks { state } } }`;
  const readLogs = (selection: string): string =>
    `{ logs(cluster: "test", ${selection}) { lines { text } } }`;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2, env });
    await system.formSwarm();
    shell = createManualShell(system);
    await deployShop(shell);
    const { host, agent } = at(system.members, 0);
    const labels = { Labels: { 'com.docker.stack.namespace': 'other' } };
    await createService(host, {
      name: 'single',
      container: {
        Env: ['TOKEN=of-single'],
        Mounts: [{ Type: 'volume', Source: 'rows', Target: '/data' }],
        ...labels,
      },
      template: { Placement: { Constraints: ['node.role==manager'] } },
    });
    await until(
      async () => (await system.graphql(inspect('single'))).service?.tasks.length > 0,
      'it is seen',
    );
    await until(
      async () =>
        (
          await system.graphql(
            `{ whatIf(cluster: "test", nodes: ["${host.hostname}"]) { storedData { __typename } } }`,
          )
        ).whatIf.storedData.length > 0,
      'its volume is known',
    );
    expect(await system.graphql('{ cluster(id: "test") { recoveryPlan { observedAt } } }')).toEqual({
      cluster: { recoveryPlan: null },
    });
    // Docker could have chosen this subnet itself.
    expect(await pasteOrFail(shell, 'skep stack export shop')).toContain('subnet: 10.201.0.0/24');
    await agent.stop();
    await restartServer();
    await waitForProblem(system, 'CLUSTER_UNREACHABLE');
  });
  afterAll(() => system?.stop());

  it('shows the last known state only on request, and marks it', async () => {
    await expect(system.graphql('{ stacks(cluster: "test") { name } }')).rejects.toThrow(/no manager/);
    await expect(system.graphql('{ services(cluster: "test") { stale } }')).rejects.toThrow(/no manager/);
    const output = await pasteOrFail(shell, 'skep service ls; skep stack ls; skep service inspect shop_web');
    expect(output.match(/showing the last known state, as of [\d-]+ \d\d:\d\d UTC/g)).toHaveLength(3);
    expect(output).toMatch(/shop_web +replicated +2\/2/);
    expect(output).toContain(`PASSWORD=${envValue}`);
    expect(await pasteOrFail(shell, 'skep service logs shop_web.1')).toContain('hello from web');
  });

  it('stores no readable value, and shows none to a viewer', async () => {
    const rows = await queryDatabase(system.dir, 'SELECT * FROM "LastKnownObject"');
    expect(rows.length).toBeGreaterThan(3);
    const decoded = rows.map((row) => `${JSON.stringify(row)}${Buffer.from(row.contentSealed, 'base64')}`);
    expect(decoded.join()).not.toContain(envValue);
    const viewer = await createKey({ name: 'viewer', role: 'VIEWER' });
    const { service } = await viewer(inspect('shop_web'));
    expect(service).toMatchObject({ stale: true, env: [{ name: 'PASSWORD', value: null }] });
    expect(service.tasks).toEqual([{ state: 'RUNNING' }, { state: 'RUNNING' }]);
    expect(service.docker.Spec.TaskTemplate.ContainerSpec.Env).toEqual(['PASSWORD']);
    await expect(viewer(readLogs('service: "shop_web"'))).rejects.toThrow(/FORBIDDEN/);
    await expect(
      viewer('{ exportStack(cluster: "test", stack: "shop", allowStale: true) { content } }'),
    ).rejects.toThrow(/FORBIDDEN/);
  });

  it('limits a key for a stack to that stack', async () => {
    const limited = await createKey({ name: 'limited', role: 'OPERATOR', stacks: ['shop'] });
    const { services } = await limited(
      '{ services(cluster: "test", allowStale: true) { edges { node { name } } } }',
    );
    expect(services.edges).toEqual([{ node: { name: 'shop_web' } }]);
    expect((await limited(readLogs('stack: "shop"'))).logs.lines).toHaveLength(2);
    await expect(limited(readLogs('service: "single"'))).rejects.toThrow(/there is no service single/);
    await expect(limited(inspect('single'))).rejects.toThrow(/no manager/);
    const other = await createKey({ name: 'other', role: 'OPERATOR', stacks: ['blog'] });
    await expect(other('{ stacks(cluster: "test", allowStale: true) { name } }')).rejects.toThrow(
      /no manager/,
    );
    const exportShop = '{ exportStack(cluster: "test", stack: "shop", allowStale: true) { content } }';
    expect(await other(exportShop)).toEqual({ exportStack: null });
  });

  it('advises both ways out, and exports the stack', async () => {
    const usePlainKey = await useOperatorKey(system, []);
    const plain = await readAdvice(shell, `${usePlainKey} skep cluster advice`);
    expect(plain.findCommand('docker exec')).toMatch(
      / 'docker exec \w{12} cat \/run\/secrets\/token' > shop_token\.secret\)$/,
    );
    const { hostname } = at(system.members, 0).host;
    expect(plain.findCommand('swarm init')).toBe(`skep swarm init --host ${hostname} --name test-2`);
    const rebuild = `skep cluster rebuild test --into test-2 --confirm test --powered-off ${hostname} --secret shop_token=shop_token.secret`;
    expect(plain.output.match(/skep cluster rebuild .*/g)).toEqual([
      `${rebuild} --place single=HOST`,
      `${rebuild} --start-empty single`,
    ]);
    const script = `${usePlainKey} mkdir plain; cd plain; ${plain.findCommand('stack export')}; cat shop/stack.yml`;
    expect(await pasteOrFail(shell, script)).toContain(`PASSWORD: ${envValue}`);

    const useKey = await useOperatorKey(system, ['config:reveal']);
    const { output, findCommand } = await readAdvice(shell, `${useKey} skep cluster advice`);
    // A manager that is merely silent may still have the only copy of its volumes.
    expect(output).not.toContain('erase');
    expect(output).toContain('Keep its disk');
    expect(output).toContain(`${at(system.members, 0).host.address} for`);
    expect(output).toMatch(/new swarm:\n +Values of secrets.*: shop_token\n +Volumes .*: rows on \S+\n$/);
    const files = await pasteOrFail(
      shell,
      `${useKey} ${findCommand('stack export')}; cat shop/stack.yml shop/configs/*`,
    );
    expect(files).toContain(`PASSWORD: ${envValue}`);
    expect(files).toContain(configContent);
    expect(files).toContain('subnet: 10.201.0.0/24');
    expect(await pasteOrFail(shell, 'cat services.json')).toContain('TOKEN=of-single');
    expect(files.match(/Warning: .*/g)).toEqual(Array(2).fill(expect.stringContaining('last known state')));
  });

  it('lists what the exported stacks lack apart from what a rebuild lacks', async () => {
    const viewer = await createKey({ name: 'planner', role: 'VIEWER' });
    const { cluster } = await viewer(
      '{ cluster(id: "test") { recoveryPlan { losses { kind names } rebuildLosses { kind names } } } }',
    );
    const localData = { kind: 'LOCAL_DATA', names: [`rows on ${at(system.members, 0).host.hostname}`] };
    const secret = { kind: 'SECRET', names: ['shop_token'] };
    expect(cluster.recoveryPlan).toEqual({
      losses: [
        secret,
        { kind: 'CONFIG', names: [expect.stringMatching(/^shop_settings/)] },
        { kind: 'SERVICE', names: ['single'] },
        localData,
      ],
      rebuildLosses: [secret, localData],
    });
  });

  it('stores no values without versions, and forgets removed services', async () => {
    const { host, agent } = at(system.members, 0);
    env.SKEP_MAX_VERSIONS = '0';
    await restartServer();
    expect(await queryDatabase(system.dir, 'SELECT * FROM "LastKnownObject"')).toEqual([]);
    await agent.start();
    await until(
      async () => !(await system.graphql(inspect('shop_web'))).service.stale,
      'the cluster is read',
    );
    await until(
      async () => (await queryDatabase(system.dir, 'SELECT * FROM "LastKnownObject"')).length >= 4,
      'saved',
    );
    await agent.stop();
    await restartServer();
    const { service } = await system.graphql(inspect('shop_web'));
    expect(service.env).toEqual([{ name: 'PASSWORD', value: null }]);
    const exportShop = '{ exportStack(cluster: "test", stack: "shop", allowStale: true) { content } }';
    await expect(system.graphql(exportShop)).rejects.toThrow(/SKEP_MAX_VERSIONS=0/);
    // Changing the setting does not bring the values back.
    env.SKEP_MAX_VERSIONS = '20';
    await restartServer();
    await expect(system.graphql(exportShop)).rejects.toThrow(/SKEP_MAX_VERSIONS=0/);

    await agent.start();
    await removeServices(host);
    await until(
      async () => (await queryDatabase(system.dir, 'SELECT * FROM "LastKnownObject"')).length === 2,
      'only the time and the networks are left',
    );
  });

  it('does not call the quorum of a dissolved cluster fine', async () => {
    await pasteOrFail(shell, 'skep cluster dissolve test --confirm test');
    const { output } = await readAdvice(shell, 'skep cluster advice test');
    expect(output).toContain('Cluster test was shut down');
  });
});
