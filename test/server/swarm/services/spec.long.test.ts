// An update writes the engine's current spec with the requested changes and Docker's defaults.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { readOperation, waitForOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { gracefulCommand } from '../../../support/services.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe('the specification of a service, on SIMULATED engines 29.0', () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let engine: EngineApi;

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '29.0', speed: 10 },
      hosts: 1,
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    engine = createEngineApi(at(system.members, 0).host);
  });
  afterAll(() => system?.stop());

  const create = async (name: string, more: object = {}): Promise<void> => {
    const input = { cluster, name, image: 'bb:1', command: gracefulCommand, replicas: 0, ...more };
    expect(await perform('createService', input)).toMatchObject({ state: 'SUCCEEDED' });
  };
  const update = async (service: string, more: object): Promise<void> => {
    expect(await perform('updateService', { cluster, service, ...more })).toMatchObject({
      state: 'SUCCEEDED',
      failure: null,
    });
  };
  const specOf = async (name: string): Promise<Record<string, any>> =>
    (await engine.get(`/services/${name}`)).Spec;
  /** What the docker command line writes (docker/cli cli/command/service/opts.go). */
  const policy = {
    Parallelism: 1,
    FailureAction: 'pause',
    Monitor: 5e9,
    MaxFailureRatio: 0,
    Order: 'stop-first',
  };

  it("setting one field of an update policy leaves the others at docker's defaults: one task at a time", async () => {
    await create('policies', {
      updateConfig: { delaySeconds: 1 },
      rollbackConfig: { monitorSeconds: 6 },
      restartPolicy: { delaySeconds: 1 },
    });
    expect(await specOf('policies')).toMatchObject({
      UpdateConfig: { ...policy, Delay: 1e9 },
      RollbackConfig: { ...policy, Monitor: 6e9 },
      TaskTemplate: { RestartPolicy: { Condition: 'any', Delay: 1e9, MaxAttempts: 0 } },
    });
    await create('plain');
    await update('plain', { updateConfig: { failureAction: 'ROLLBACK' }, restartPolicy: { maxAttempts: 3 } });
    const { UpdateConfig, RollbackConfig, TaskTemplate } = await specOf('plain');
    expect(UpdateConfig).toEqual({ ...policy, FailureAction: 'rollback' });
    expect(RollbackConfig).toBeUndefined();
    expect(TaskTemplate.RestartPolicy).toEqual({ Condition: 'any', Delay: 5e9, MaxAttempts: 3 });
    await update('plain', { updateConfig: { parallelism: 0 } });
    await update('plain', { updateConfig: { order: 'START_FIRST' } });
    expect((await specOf('plain')).UpdateConfig).toEqual({
      ...policy,
      Parallelism: 0,
      FailureAction: 'rollback',
      Order: 'start-first',
    });
  });

  it('an update keeps what Skep does not know: aliases, options, and fields newer than Skep', async () => {
    const networkOf = async (name: string): Promise<string> => {
      expect(await perform('createNetwork', { cluster, name })).toMatchObject({ state: 'SUCCEEDED' });
      return (await engine.get(`/networks/${name}`)).Id;
    };
    const shop = await networkOf('shop');
    const back = await networkOf('back');
    const Resources = { Limits: { MemoryBytes: 5e7, Pids: 9 }, SwapBytes: 1e8, MemorySwappiness: 10 };
    const attached = { Target: shop, Aliases: ['db'], DriverOpts: { a: 'b' } };
    const mount = {
      Type: 'volume',
      Source: 'data',
      Target: '/data',
      VolumeOptions: { NoCopy: true, Labels: { a: 'b' } },
    };
    const spec = {
      Name: 'stack_db',
      Labels: { 'com.docker.stack.namespace': 'stack' },
      TaskTemplate: {
        ContainerSpec: { Image: 'bb:1', Command: gracefulCommand, Mounts: [mount], Hosts: ['10.0.0.1 old'] },
        Resources,
        Networks: [attached],
      },
      Mode: { Replicated: { Replicas: 0 } },
      EndpointSpec: {
        Mode: 'vip',
        Ports: [{ Name: 'sql', Protocol: 'tcp', TargetPort: 5432, PublishMode: 'host' }],
      },
    };
    expect(await engine.post('/services/create', spec)).toMatchObject({ status: 201 });
    await update('stack_db', { containerLabels: [{ key: 'build', value: '2' }] });
    await update('stack_db', {
      networks: ['shop', 'back'],
      mounts: [
        { type: 'VOLUME', source: 'data', target: '/data' },
        { type: 'TMPFS', target: '/tmp' },
      ],
      ports: [{ target: 5432, mode: 'HOST' }],
      resources: { memoryReservationBytes: 4e7 },
    });
    const { TaskTemplate, ...rest } = await specOf('stack_db');
    expect(rest).toMatchObject({ Labels: spec.Labels, EndpointSpec: spec.EndpointSpec });
    expect(TaskTemplate).toMatchObject({
      ContainerSpec: { Mounts: [mount, { Type: 'tmpfs', Target: '/tmp' }], Hosts: ['10.0.0.1 old'] },
      Resources: { ...Resources, Reservations: { MemoryBytes: 4e7 } },
      Networks: [attached, { Target: back }],
    });
  });

  it('a rollback reports its target, and is refused if that needs something that was removed', async () => {
    const make = async (mutation: string, name: string, more: object = {}): Promise<void> => {
      expect(await perform(mutation, { cluster, name, ...more })).toMatchObject({ state: 'SUCCEEDED' });
    };
    await make('createNetwork', 'old-net');
    await make('createNetwork', 'new-net');
    await make('createSecret', 'key-1', { value: 'a' });
    await make('createSecret', 'key-2', { value: 'b' });
    await create('db', {
      networks: ['old-net'],
      secrets: [{ ref: 'key-1' }],
      env: [{ name: 'A', value: '1' }],
    });
    await update('db', {
      networks: ['new-net'],
      secrets: [{ ref: 'key-2' }],
      image: 'bb:2',
      env: [{ name: 'A', value: 'hush' }],
    });
    const back = { cluster, service: 'db' };
    const planned = await perform('rollbackService', { ...back, dryRun: true });
    expect(planned).toMatchObject({ state: 'SUCCEEDED', warnings: [{ code: 'ROLLBACK_CHANGES' }] });
    const [{ message }] = planned.warnings;
    expect(message).toContain('image bb:2 → bb:1');
    expect(message).toContain('networks without new-net, with old-net');
    expect(message).toContain('secrets without key-2, with key-1');
    expect(message).toContain('other values of environment variables');
    expect(message).not.toContain('hush');
    for (const [mutation, name] of [
      ['removeNetwork', { network: 'old-net' }],
      ['removeSecret', { secret: 'key-1' }],
    ] as const)
      expect(await perform(mutation, { cluster, ...name })).toMatchObject({
        state: 'SUCCEEDED',
        warnings: [{ code: 'ROLLBACK_NEEDS_IT', message: expect.stringContaining('db') }],
      });
    for (const dryRun of [true, false]) {
      const refused = await perform('rollbackService', { ...back, dryRun });
      expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'NO_PREVIOUS_SPEC' } });
      expect(refused.failure.message).toContain('secret key-1');
    }
    const storedFiles = readdirSync(system.dir, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    expect(storedFiles.filter((file) => readFileSync(file).includes('hush'))).toEqual([]);
  });

  it('an update reports what replacing a list removes', async () => {
    await create('labelled', {
      labels: [
        { key: 'com.docker.stack.namespace', value: 'shop' },
        { key: 'tier', value: 'a' },
      ],
      env: [
        { name: 'KEEP', value: '1' },
        { name: 'LOSE', value: '2' },
      ],
    });
    const change = {
      cluster,
      service: 'labelled',
      labels: [{ key: 'tier', value: 'b' }],
      env: [{ name: 'KEEP', value: '3' }],
    };
    const { warnings } = await perform('updateService', { ...change, dryRun: true });
    expect(warnings).toMatchObject([{ code: 'REMOVES_FROM_LIST' }]);
    expect(warnings[0].message).toContain('labels com.docker.stack.namespace=shop');
    expect(warnings[0].message).toContain('environment variables LOSE');
    expect(warnings[0].message).not.toContain('KEEP');
    expect(await perform('updateService', change)).toMatchObject({ state: 'SUCCEEDED', warnings });
    expect(await perform('updateService', { ...change, dryRun: true })).toMatchObject({ warnings: [] });
  });

  it('a rollback ends the update that it rolls back; other waiting changes report how to end it', async () => {
    await create('held', { replicas: 1, updateConfig: { monitorSeconds: 0.1 } });
    const args = { cluster, service: 'held' };
    // It runs, and is watched for long.
    const watched = { ...args, args: ['x'], updateConfig: { monitorSeconds: 10_000 } };
    const updating = await perform('updateService', { ...watched, waitSeconds: 0 });
    await until(async () => {
      const { state, steps } = await readOperation(system.graphql, updating.id);
      return state === 'RUNNING' && steps.some(({ name }: any) => name === 'converge');
    }, 'the update is being watched');
    const { id } = await perform('scaleService', {
      cluster,
      services: [{ service: 'held', replicas: 2 }],
      waitSeconds: 1,
    });
    const scaled = await waitForOperation(system.graphql, id);
    expect(scaled).toMatchObject({ state: 'REFUSED', failure: { code: 'BUSY' } });
    expect(scaled.failure.message).toContain('updateService of held');
    expect(scaled.failure.hint).toContain(`skep op cancel ${updating.id}`);
    expect(await perform('rollbackService', args)).toMatchObject({ state: 'SUCCEEDED' });
    const { operation } = await system.graphql('query($id: ID!) { operation(id: $id) { state } }', {
      id: updating.id,
    });
    expect(operation).toEqual({ state: 'CANCELLED' });
    expect((await specOf('held')).TaskTemplate.ContainerSpec.Args).toBeUndefined();
  });

  it('what the managers would refuse is refused in advance, also in dry runs', async () => {
    await create('taken', { ports: [{ target: 80, published: 8080 }] });
    const port = { target: 80, published: 8081 };
    for (const [more, text] of [
      [{ networks: ['nosuch'] }, 'no network nosuch'],
      [{ secrets: [{ ref: 'nosuch' }] }, 'no secret nosuch'],
      [{ configs: [{ ref: 'nosuch' }] }, 'no config nosuch'],
      [{ image: 'bb:feature/x' }, 'a tag has'],
      [{ image: 'BB:1' }, 'lower case'],
      [{ image: 'registry.EXAMPLE:5000/team/App:V1' }, 'registry.EXAMPLE:5000/team/app'],
      [{ name: 'TAKEN' }, 'has a service taken'],
      [{ ports: [port, port] }, '8081/tcp is published twice'],
      [{ ports: [{ target: 90, published: 8080 }] }, 'taken by service taken'],
      [{ ports: [port], endpointMode: 'DNSRR' }, 'publish them in host mode'],
      [{ mounts: ['a', 'b'].map((source) => ({ type: 'VOLUME', source, target: '/x' })) }, 'same target: /x'],
    ] as const)
      for (const dryRun of [true, false]) {
        const input = { cluster, name: 'fresh', image: 'bb:1', replicas: 0, ...more, dryRun };
        const refused = await perform('createService', input);
        expect({ more, dryRun, state: refused.state }).toEqual({ more, dryRun, state: 'REFUSED' });
        expect(refused.failure.message).toContain(text);
      }
    const { payload } = await perform('createApiKey', {
      name: 'may',
      role: 'ADMIN',
      permissions: ['service:privileged'],
    });
    const mounts = [{ type: 'BIND', source: '/srv', target: '/srv' }];
    const reaching = { cluster, name: 'reaching', image: 'bb:1', mounts };
    const { failure } = await createPerform(system.server.url, payload.key)('createService', reaching);
    expect(failure).toMatchObject({
      code: 'NOT_ALLOWED',
      message: expect.stringMatching(/not allow services:privileged$/),
    });
    const change = { cluster, service: 'taken', dryRun: true };
    expect(await perform('updateService', { ...change, networks: ['nosuch'] })).toMatchObject({
      state: 'REFUSED',
    });
    expect(
      await perform('updateService', { ...change, ports: [{ target: 81, published: 8080 }] }),
    ).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('the CLI writes what docker writes, and warns about options that do nothing or too much', async () => {
    const skep = createAdminCli(system);
    const type = async (line: string) => {
      const typed = await skep(line);
      expect({ line, ...typed, out: '' }).toEqual({ line, code: 0, out: '', err: expect.any(String) });
      return typed;
    };
    const image = `bb@sha256:${'a'.repeat(64)}`;
    const flags = '-e ONLY -e PATH -e GIVEN=1 --placement-pref spread=node.id --replicas 0';
    const { err } = await type(`service create --name typed ${flags} ${image}`);
    expect(err).toContain('ignores the placement preference node.id');
    const { TaskTemplate } = await specOf('typed');
    expect(TaskTemplate.ContainerSpec.Env).toEqual(['ONLY', `PATH=${process.env.PATH}`, 'GIVEN=1']);
    expect(TaskTemplate.Placement.Preferences).toEqual([{ Spread: { SpreadDescriptor: 'node.id' } }]);
    expect((await type('service ls')).out).toContain(image);
    expect((await type('service scale typed=1000000 --dry-run')).err).toContain('1000000 per node');

    // Docker chooses the first port; that of a node is shown with its task.
    const ports = '-p 80 -p 7000-7002:7000-7002 -p mode=host,target=9100,published=9100';
    await type(`service create -d --name door --replicas 0 --replicas-max-per-node 2 ${ports} bb:1`);
    await type("service create -d --name job --mode replicated-job --replicas 2 bb:1 sh -c 'exit 0'");
    const shown = async (name: string) =>
      (await type(`service ls --filter name=${name} --format '{{.Replicas}} {{.Ports}}'`)).out.trim();
    expect(await shown('door')).toBe('0/0 (max 2 per node) *:7000-7002->7000-7002/tcp, *:30000->80/tcp');
    await type(
      'service create --name near -p mode=host,target=81 -p mode=host,target=82,published=9200 bb:1 sleep 9999',
    );
    expect((await type("service ps --format '{{.Ports}}' near")).out.trim()).toMatch(
      /^\*:3\d{4}->81\/tcp,\*:9200->82\/tcp$/,
    );
    await until(async () => (await shown('job')) === '0/0 (2/2 completed)', 'the job is done');
    expect(await skep('service ps --filter desired-state=runing job')).toMatchObject({ code: 2 });
  });
});
