// Host access is refused before any change on every route, in dry runs too, and also where the agent is an older one.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { extractReleaseProgram } from '../../../support/releases.ts';
import { createService } from '../../../support/services.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';

const container = (ContainerSpec: object): object => ({ TaskTemplate: { ContainerSpec } });
const volume = (Options: object): object =>
  container({
    Mounts: [{ Type: 'volume', Source: 'v', Target: '/x', VolumeOptions: { DriverConfig: { Options } } }],
  });
const stackWith = (options: object): object[] => [
  {
    name: 'stack.yml',
    content: JSON.stringify({
      services: {
        a: { image: 'bb:1', deploy: { replicas: 0 } },
        b: { image: 'bb:1', deploy: { replicas: 0 }, volumes: ['data:/data'] },
      },
      volumes: { data: { driver_opts: options } },
    }),
  },
];

describe.each(['this version', '8663e03'])('host access with an agent of %s', (version) => {
  let dir: string;
  let system: System;
  let engine: EngineApi;
  let cluster: string;
  let operator: Perform;
  let admin: Perform;

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'skep-'));
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
      ...(version !== 'this version' && { agentEntry: extractReleaseProgram(version, 'agent.cjs', dir) }),
    });
    cluster = await system.formSwarm();
    engine = createEngineApi(at(system.members, 0).host);
    admin = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await admin('createApiKey', {
      name: 'operator',
      role: 'OPERATOR',
      permissions: ['network:write', 'fleet:apply'],
    });
    operator = createPerform(system.server.url, payload.key);
    await createExternal('plain');
  });
  afterAll(async () => {
    await system?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  const createExternal = (name: string, fields: object = {}): Promise<string> =>
    createService(at(system.members, 0).host, { name, replicas: 0, container: fields });
  const snapshot = async (): Promise<unknown> => [
    (await engine.get('/services')).map(({ Spec }: any) => Spec),
    (await engine.get('/networks')).map(({ Name }: any) => Name),
  ];

  /** The operator lacks the permission. The admin has it, but the agent does not allow it. */
  const expectRefused = async (mutation: string, input: object): Promise<void> => {
    const before = await snapshot();
    for (const [perform, code] of [
      [operator, 'FORBIDDEN'],
      [admin, 'NOT_ALLOWED'],
    ] as const)
      for (const dryRun of [true, false])
        expect(await perform(mutation, { ...input, dryRun })).toMatchObject({
          state: 'REFUSED',
          failure: { code },
        });
    expect(await snapshot()).toEqual(before);
  };

  it.each([
    container({ Mounts: [{ Source: '/', Target: '/x' }] }),
    container({ mounts: [{ Type: 'BIND', Source: '/var/run/docker.sock', Target: '/x' }] }),
    { TaskTemplate: { networks: [{ Target: 'host' }] } },
    { Networks: [{ Target: 'host' }] },
    volume({ type: 'proc', device: 'proc' }),
    volume({ type: 'none', o: '{{"bi"}}nd', device: '{{"/"}}' }),
    { Future: true },
  ])('refuses the spec %j', async (spec) => {
    await expectRefused('createService', { cluster, name: 'never', image: 'bb:1', spec, detach: true });
    await expectRefused('updateService', { cluster, service: 'plain', spec, detach: true });
  });

  it('refuses other arguments for a privileged service, and a rollback to one', async () => {
    const id = await createExternal('reaching', { Mounts: [{ Type: 'bind', Source: '/srv', Target: '/x' }] });
    const spec = { taskTemplate: { containerSpec: { args: ['x'] } } };
    await expectRefused('updateService', { cluster, service: id, spec });
    const { Spec, Version } = await engine.get(`/services/${id}`);
    delete Spec.TaskTemplate.ContainerSpec.Mounts;
    await engine.post(`/services/${id}/update?version=${Version.Index}`, Spec);
    await expectRefused('rollbackService', { cluster, service: id });
  });

  it('needs no host access for time zone binds, restarts and temporary constraints, or names the update', async () => {
    const Mounts = [{ Type: 'bind', Source: '/var/run/docker.sock', Target: '/x' }];
    const service = await createExternal('proxy', { Mounts });
    const content = 'services: { a: { image: "bb:1", volumes: ["/etc/localtime:/etc/localtime:ro"] } }';
    for (const [mutation, input] of [
      ['deployStack', { stack: 'zoned', files: [{ name: 'stack.yml', content }] }],
      ['updateService', { service, forceUpdate: true }],
      ['updateService', { service, constraints: ['node.ID!=abc'] }],
    ] as const) {
      const { failure } = await operator(mutation, { cluster, detach: true, ...input });
      if (version === 'this version') expect(failure).toBeNull();
      else {
        await expectRefused(mutation, { cluster, ...input });
        expect(failure.hint).toMatch(/^to update the agents, .*: skep host add --hosts 1$/);
      }
    }
    for (const change of [{ image: 'bb:2' }, { setEnv: [{ name: 'A', value: '1' }] }])
      await expectRefused('updateService', { cluster, service, forceUpdate: true, ...change });
    if (version === 'this version')
      expect((await createAdminCli(system)('service update --force --detach proxy')).code).toBe(0);
  });

  it('refuses a stack with a volume that binds a folder before it deploys any part', async () => {
    const files = stackWith({ type: 'none', o: 'bind', device: '/srv' });
    await expectRefused('deployStack', { cluster, stack: 'shop', files });
  });

  it('refuses the rollback of a stack to a privileged spec', async () => {
    const deployment = { cluster, stack: 'earlier', files: stackWith({ size: '1G' }), detach: true };
    await admin('deployStack', deployment);
    const { ID, Spec, Version } = await engine.get('/services/earlier_a');
    Spec.TaskTemplate.ContainerSpec.CapabilityAdd = ['CAP_NET_ADMIN'];
    await engine.post(`/services/${ID}/update?version=${Version.Index}`, Spec);
    expect(await operator('deployStack', deployment)).toMatchObject({ state: 'SUCCEEDED' });
    await expectRefused('rollbackStack', { cluster, stack: 'earlier' });
  });

  it('refuses a fleet document before it creates the networks of its services', async () => {
    const { cluster: found } = await system.graphql(
      'query($cluster: ID!) { cluster(id: $cluster) { name } }',
      {
        cluster,
      },
    );
    const document = JSON.stringify({
      skepFleet: 1,
      cluster: found.name,
      nodes: [{ match: { name: '*' }, role: 'manager' }],
      networks: [{ name: 'backend' }],
      services: [{ name: 'never', image: 'bb:1', networks: ['backend'], capabilitiesAdd: ['NET_ADMIN'] }],
    });
    await expectRefused('applyFleet', { document });
  });

  it('refuses an unknown field of a network', async () => {
    await expectRefused('createNetwork', { cluster, name: 'never', spec: { Future: true } });
  });

  it('rejects colliding keys and an environment in any spelling', async () => {
    for (const [fields, text] of [
      [{ Mounts: [], mounts: [] }, 'given twice'],
      [{ env: ['A=1'] }, 'use env'],
    ] as const)
      expect(
        await operator.error('updateService', { cluster, service: 'plain', spec: container(fields) }),
      ).toMatchObject({
        code: 'BAD_USER_INPUT',
        message: expect.stringContaining(text),
      });
  });

  it('sends the normalized spec, with a Placement', async () => {
    const spec = { tasktemplate: { containerspec: { mounts: [{ type: 'TMPFS', target: '/x' }] } } };
    await operator('createService', { cluster, name: 'loose', image: 'bb:1', spec, detach: true });
    const { TaskTemplate } = (await engine.get('/services/loose')).Spec;
    expect(TaskTemplate.ContainerSpec.Mounts).toEqual([{ Type: 'tmpfs', Target: '/x' }]);
    expect(TaskTemplate.Placement).toEqual({});
  });

  it('shows a volume that gives host access in Service.privileged', async () => {
    const VolumeOptions = { DriverConfig: { Options: { type: 'proc', device: 'proc' } } };
    const id = await createExternal('proc', {
      Mounts: [{ Type: 'volume', Source: 'v', Target: '/x', VolumeOptions }],
    });
    const { service } = await system.graphql(
      'query($id: ID!, $cluster: ID!) { service(id: $id, cluster: $cluster) { privileged } }',
      { id, cluster },
    );
    expect(service.privileged).toEqual([expect.stringContaining('a volume')]);
  });

  if (version !== 'this version') return;

  it('deploys a CIFS share for an operator', async () => {
    const files = stackWith({ type: 'cifs', o: 'username=u', device: '//files.example/share' });
    expect(await operator('deployStack', { cluster, stack: 'share', files, detach: true })).toMatchObject({
      state: 'SUCCEEDED',
    });
  });

  it('keeps an unknown field that the engine stores', async () => {
    await createExternal('newer', { Future: 1 });
    expect(await operator('updateService', { cluster, service: 'newer', args: ['x'] })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect((await engine.get('/services/newer')).Spec.TaskTemplate.ContainerSpec).toMatchObject({
      Future: 1,
      Args: ['x'],
    });
  });

  it('refuses --mount with an empty type, as docker does', async () => {
    const typed = await createAdminCli(system)(
      'service create -d --name never --mount type=,src=/etc,dst=/x bb:1',
    );
    expect(typed).toMatchObject({ code: 2, err: expect.stringContaining('type is required') });
  });
});
