// deployStack and removeStack: a stack file becomes a running stack, which docker recognizes as its own.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postGraphQL } from '../../../../../lab/client.ts';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createEngineApi, type EngineApi } from '../../../../support/engine-api.ts';
import { type EngineInterceptor, startEngineInterceptor } from '../../../../support/engine-interceptor.ts';
import { startInProcessServer } from '../../../../support/in-process.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

const command = JSON.stringify(gracefulCommand);
const file = (more = '', of = ''): string => `
services:
  web:
    image: bb:1
    entrypoint: ${command}
    environment: {TOKEN: $TOKEN}
    secrets: [key]
    deploy: {replicas: 2, update_config: {monitor: 10ms}${more}}
  db: {image: bb:1, entrypoint: ${command}, deploy: {replicas: 1}, networks: [back], volumes: ["data:/data"]}
${of}
networks: {back: {labels: {team: a}}}
secrets: {key: {file: ./key.txt}}
volumes: {data: }
`;

describe('a stack', () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let engine: EngineApi;
  let interceptor: EngineInterceptor;

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '29.0', speed: 10 },
      hosts: 1,
      // A queued deployment waits for a whole other one, which can take more than ten seconds.
      launch: (options) => startInProcessServer({ ...options, hasRealTimeouts: true }),
      resolveAgentUrl: async (url, host) => {
        interceptor = await startEngineInterceptor(host);
        return url;
      },
      agentEnv: () => ({ SKEP_AGENT_DOCKER_SOCKET: interceptor.path }),
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    engine = createEngineApi(at(system.members, 0).host);
  });
  afterAll(async () => {
    await system?.stop();
    interceptor?.close();
  });

  const source = (content: string, key = 'secret-of-the-file') => ({
    cluster,
    stack: 'shop',
    files: [{ name: 'stack.yml', content }],
    attachments: [{ path: 'key.txt', content: key }],
    variables: [{ name: 'TOKEN', value: 'value-of-the-shell' }],
    folder: '/home/op/shop',
  });
  const deploy = (content: string, more = {}) => perform('deployStack', { ...source(content), ...more });
  const request = async (query: string, variables = {}): Promise<any> => {
    const { data, errors } = (await postGraphQL(system.server.url, system.server.adminKey, query, variables))
      .body;
    expect(errors).toBeUndefined();
    return data;
  };
  const plan = async (content: string, more = {}): Promise<any> => {
    const query =
      'query($input: PlanStackInput!) { planStack(input: $input) { steps { kind name action file line restarts problems waits changes { path old new } } warnings { line path message } } }';
    return (await request(query, { input: { ...source(content), ...more } })).planStack;
  };
  const taskIds = async (): Promise<string[]> => (await engine.get('/tasks')).map(({ ID }: any) => ID).sort();

  it('is planned, and nothing changes', async () => {
    const { steps } = await plan(file());
    expect(steps.map(({ kind, name, action, line }: any) => [kind, name, action, line])).toEqual([
      ['NETWORK', 'shop_back', 'CREATE', 11],
      ['NETWORK', 'shop_default', 'CREATE', 11],
      ['SECRET', 'shop_key', 'CREATE', 12],
      ['SERVICE', 'shop_db', 'CREATE', 9],
      ['SERVICE', 'shop_web', 'CREATE', 3],
    ]);
    expect(await engine.get('/services')).toEqual([]);
  });

  it('runs when the operation ends, with docker’s names and labels, and no value is stored', async () => {
    const operation = await deploy(file());
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    const web = await engine.get('/services/shop_web');
    expect(web.Spec.Labels).toEqual({
      'com.docker.stack.namespace': 'shop',
      'com.docker.stack.image': 'bb:1',
    });
    expect(web.Spec.TaskTemplate.ContainerSpec.Env).toEqual(['TOKEN=value-of-the-shell']);
    expect((await engine.get('/networks/shop_back')).Labels).toMatchObject({ team: 'a' });
    expect(JSON.stringify(operation)).not.toMatch(/value-of-the-shell|secret-of-the-file/);
    const { stacks } = await request(`{ stacks(cluster: "${cluster}") { name services { name stack } } }`);
    expect(stacks).toEqual([
      {
        name: 'shop',
        services: [
          { name: 'shop_db', stack: 'shop' },
          { name: 'shop_web', stack: 'shop' },
        ],
      },
    ]);
  });

  it('stays as it is when it is deployed again unchanged', async () => {
    const before = await taskIds();
    expect((await plan(file())).steps.map(({ action }: any) => action)).toEqual(Array(5).fill('KEEP'));
    // The tasks have been up for the monitor time, so no time has to pass.
    expect(await system.withFrozenClock(() => deploy(file()))).toMatchObject({ state: 'SUCCEEDED' });
    expect(await taskIds()).toEqual(before);
  });

  it('is changed where the file differs, and the plan shows that with the line', async () => {
    const changed = file(', labels: {a: b}')
      .replace('TOKEN: $TOKEN', 'TOKEN: other')
      .replace('replicas: 2', 'replicas: 3');
    const { steps } = await plan(changed);
    expect(steps.find(({ name }: any) => name === 'shop_web')).toMatchObject({
      action: 'UPDATE',
      line: 3,
      restarts: 2,
      changes: [
        { path: 'Labels.a', old: null, new: 'b' },
        { path: 'Replicas', old: 2, new: 3 },
        { path: 'Env.TOKEN', old: 'hidden', new: 'hidden' },
      ],
    });
    const elsewhere = file(', placement: {constraints: [node.labels.disk==ssd]}');
    const moved = (await plan(elsewhere)).steps.find(({ name }: any) => name === 'shop_web');
    expect(moved).toMatchObject({ restarts: 2, waits: expect.stringContaining('lacks disk=ssd') });
    expect(await deploy(changed)).toMatchObject({ state: 'SUCCEEDED' });
    expect((await engine.get('/services/shop_web')).Spec.Mode.Replicated.Replicas).toBe(3);
  });

  it('keeps the tasks of a service with a short restart policy when only their number changes', async () => {
    const content = `services: {web: {image: "bb:1", entrypoint: ${command}, deploy: {replicas: 1, restart_policy: {condition: any}}}}`;
    const stack = 'short';
    const policies = [];
    for (const text of [content, content.replace('replicas: 1', 'replicas: 2')]) {
      expect(await deploy(text, { stack })).toMatchObject({ state: 'SUCCEEDED' });
      policies.push((await engine.get('/services/short_web')).Spec.TaskTemplate.RestartPolicy);
    }
    expect(policies).toEqual([{ Condition: 'any' }, { Condition: 'any' }]);
    expect(await perform('removeStack', { cluster, stack })).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('reports what docker does not change in existing networks and volumes', async () => {
    at(system.machines.world?.engines() ?? [], 0).disk.volumes.set('shop_data', { bytes: 0 });
    const other = file()
      .replace('{labels: {team: a}}', '{attachable: true, ipam: {config: [{subnet: 10.7.0.0/24}]}}')
      .replace('data: }', 'data: {driver_opts: {type: tmpfs}}}');
    const warnings = (await plan(other, { resolveImage: 'NEVER' })).warnings.map(
      ({ line, message }: any) => `${line}: ${message}`,
    );
    expect(warnings).toEqual([
      expect.stringMatching(/^11: the network shop_back exists, .*\(attachable, subnet\)/),
      expect.stringMatching(/^9: the volume shop_data exists on \S+ with another driver or other options/),
    ]);
    expect((await plan(file().replace('{replicas: 1}', '{}'), { resolveImage: 'NEVER' })).warnings).toEqual(
      [],
    );
    const unsaid = await plan(file().replace('replicas: 2, ', ''), { resolveImage: 'NEVER' });
    expect(unsaid.warnings.map(({ message }: any) => message)).toEqual([
      expect.stringMatching(/^is not set, so docker scales shop_web from \d to 1/),
    ]);
    const local = file('', '  new: {image: x, networks: [lan]}').replace(
      'networks: {back',
      'networks: {lan: {driver: bridge}, back',
    );
    const { steps } = await plan(local);
    expect(steps.flatMap(({ problems }: any) => problems)).toEqual([
      expect.stringContaining('services cannot use a network with the driver bridge'),
    ]);
  });

  it('is refused with the line, and nothing is changed', async () => {
    const error = await perform.error(
      'deployStack',
      source(file('', '  bad: {image: x, networks: [nowhere]}')),
    );
    expect(error).toMatchObject({
      code: 'BAD_USER_INPUT',
      message: expect.stringContaining('stack.yml:10: services.bad.networks: undefined network "nowhere"'),
      stackErrors: [
        {
          file: 'stack.yml',
          line: 10,
          path: 'services.bad.networks',
          message: expect.stringMatching(/^undefined network "nowhere"/),
        },
      ],
    });
    const socket = '/var/run/docker.sock:/var/run/docker.sock';
    expect(await deploy(file('', `  bad: {image: x, volumes: ["${socket}"]}`))).toMatchObject({
      state: 'REFUSED',
      failure: {
        code: 'NOT_ALLOWED',
        message: expect.stringMatching(/^stack.yml:10: .* a bind mount of .* not allow services:engine$/),
      },
    });
    const external = file('', '  bad: {image: x, secrets: [ext]}').replace(
      'secrets: {key:',
      'secrets: {ext: {external: true}, key:',
    );
    expect(await deploy(external)).toMatchObject({
      state: 'REFUSED',
      failure: {
        message: expect.stringContaining(
          'stack.yml:12: the secret ext is external, and the cluster has none',
        ),
      },
    });
    expect(await engine.get('/services')).toHaveLength(2);
  });

  it('is refused at once for a long name with a dot, as a service and a network are', async () => {
    const name = `${'nightlybuildofthewebshop'.repeat(2)}.v2`;
    const long = [
      ['deployStack', { ...source(file()), stack: name }],
      ['createService', { cluster, name, image: 'bb:1' }],
      ['createNetwork', { cluster, name }],
    ] as const;
    for (const [mutation, input] of long)
      expect(await perform.error(mutation, input)).toMatchObject({
        code: 'BAD_USER_INPUT',
        message: expect.stringContaining('must have only letters and digits'),
      });
  });

  it('gives a secret with another value a new name, and removes the old one when no service needs it', async () => {
    const names = async (): Promise<string[]> =>
      (await engine.get('/secrets')).map(({ Spec }: any) => Spec.Name).sort();
    const stepsOf = async (key: string) =>
      (await plan(file(), { attachments: [{ path: 'key.txt', content: key }] })).steps
        .filter(({ kind, action }: any) => kind === 'SECRET' || action !== 'KEEP')
        .map(({ action, name, changes }: any) => [action, name, changes[0]?.path ?? null]);
    expect(await deploy(file())).toMatchObject({ state: 'SUCCEEDED' });
    expect(await stepsOf('second')).toEqual([
      ['CREATE', 'shop_key-v2', 'Name'],
      ['UPDATE', 'shop_web', 'Secrets'],
    ]);
    expect(await perform('deployStack', source(file(), 'second'))).toMatchObject({ state: 'SUCCEEDED' });
    // The previous specification of the service uses it.
    expect(await names()).toEqual(['shop_key', 'shop_key-v2']);
    const { Labels } = (await engine.get('/secrets/shop_key-v2')).Spec;
    expect(Labels).toEqual({ 'com.docker.stack.namespace': 'shop', 'skep.rotation-of': 'shop_key' });
    const tasks = await taskIds();
    expect(await perform('deployStack', source(file(), 'second'))).toMatchObject({ state: 'SUCCEEDED' });
    expect(await taskIds()).toEqual(tasks);
    expect((await stepsOf('third')).map(([action, name]: any) => [action, name])).toEqual([
      ['CREATE', 'shop_key-v3'],
      ['UPDATE', 'shop_web'],
      ['REMOVE', 'shop_key'],
    ]);
    expect(await perform('deployStack', source(file(), 'third'))).toMatchObject({ state: 'SUCCEEDED' });
    expect(await names()).toEqual(['shop_key-v2', 'shop_key-v3']);
    expect(await deploy(file())).toMatchObject({ state: 'SUCCEEDED' });
    expect(await names()).toEqual(['shop_key', 'shop_key-v3']);
  });

  it('is restored when a service does not start, with the values of its environment', async () => {
    const before = (await engine.get('/services/shop_web')).Spec;
    const broken = file('', `  new: {image: bb:1, entrypoint: ${command}, networks: [more]}`)
      .replace('networks: {back', 'networks: {more: {}, back')
      .replace('TOKEN: $TOKEN', 'TOKEN: other')
      .replace('db: {image: bb:1', 'db: {image: nosuch:1');
    const operation = await deploy(broken, { rollbackOnFailure: true, resolveImage: 'NEVER' });
    expect(operation.state).toBe('FAILED');
    const states = Object.fromEntries(
      operation.targets.map(({ name, state, failure }: any) => [name, [state, failure?.code]]),
    );
    expect(states).toMatchObject({
      shop_db: ['FAILED', 'UPDATE_PAUSED'],
      shop_web: ['SKIPPED', 'ROLLED_BACK'],
      shop_new: ['SKIPPED', 'ROLLED_BACK'],
      shop_more: ['SKIPPED', 'ROLLED_BACK'],
    });
    expect(operation.warnings.filter(({ code }: any) => code === 'NOT_RESTORED')).toEqual([]);
    const after = (await engine.get('/services/shop_web')).Spec;
    expect(after.TaskTemplate.ContainerSpec).toEqual(before.TaskTemplate.ContainerSpec);
    expect((await engine.get('/services')).map(({ Spec }: any) => Spec.Name).sort()).toEqual([
      'shop_db',
      'shop_web',
    ]);
    expect((await engine.get('/networks')).map(({ Name }: any) => Name)).not.toContain('shop_more');
  });

  it('rolls back its last deployment, once', async () => {
    const before = (await engine.get('/services/shop_web')).Spec;
    const changed = file('', `  new: {image: bb:1, entrypoint: ${command}}`).replace('$TOKEN', 'other');
    const input = { cluster, stack: 'shop' };
    const id = await system.withFrozenClock(async () => {
      const { id } = await deploy(changed, { waitSeconds: 0 });
      // Not the deployment before it, while this one lasts.
      expect(await perform('rollbackStack', input)).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'BUSY', message: 'shop is still being deployed' },
      });
      return id;
    });
    await until(
      async () => (await request(`{ operation(id: "${id}") { state } }`)).operation.state === 'SUCCEEDED',
      'it is deployed',
    );
    expect(await perform('undoOperation', { id, dryRun: true })).toMatchObject({
      payload: { restored: [expect.stringMatching(/^shop returns to version \d+$/)] },
    });
    expect(await perform('rollbackStack', input)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    const { Spec, PreviousSpec } = await engine.get('/services/shop_web');
    expect(Spec.TaskTemplate.ContainerSpec.Env).toEqual(before.TaskTemplate.ContainerSpec.Env);
    expect(PreviousSpec.TaskTemplate.ContainerSpec.Env).toEqual(['TOKEN=other']);
    expect(await engine.get('/services')).toHaveLength(2);
    expect(await perform('rollbackStack', input)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NO_PREVIOUS_SPEC' },
    });
  });

  it('is deployed sequentially, and the second deployment starts from the result of the first', async () => {
    const one = source(file('', `  one: {image: bb:1, entrypoint: ${command}}`), 'fourth');
    const two = source(file('', `  two: {image: bb:1, entrypoint: ${command}}`), 'fifth');
    const [first, second] = await Promise.all([
      perform('deployStack', { ...one, waitSeconds: 120 }),
      perform('deployStack', { ...two, prune: true, waitSeconds: 120 }),
    ]);
    for (const each of [first, second]) expect(each).toMatchObject({ state: 'SUCCEEDED', failure: null });
    const [earlier, later] = [first, second].sort((a, b) => (a.endedAt < b.endedAt ? -1 : 1));
    const firstSent = later?.steps.map(({ startedAt }: any) => startedAt).sort()[0];
    expect(firstSent >= earlier?.endedAt).toBe(true);
    const { Secrets } = (await engine.get('/services/shop_web')).Spec.TaskTemplate.ContainerSpec;
    expect(Secrets[0].SecretName).toBe(later?.targets.find(({ kind }: any) => kind === 'SECRET').name);
    expect(await perform('deployStack', { ...source(file()), prune: true })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(await engine.get('/services')).toHaveLength(2);
  });

  it('moves a port to another service, and to a new one in the place of an old one', async () => {
    const ported = (name: string, more = ''): string =>
      `services:\n  ${name}: {image: bb:1, entrypoint: ${command}, ports: ["8090:80"], deploy: {update_config: {monitor: 10ms}}}\n${more}`;
    const other = `  b: {image: bb:1, entrypoint: ${command}, deploy: {update_config: {monitor: 10ms}}}\n`;
    const at = (content: string) => ({ ...source(content), stack: 'ports', prune: true });
    expect(await perform('deployStack', at(ported('a', other)))).toMatchObject({ state: 'SUCCEEDED' });
    const swapped = ported('b', other.replace('  b:', '  a:'));
    expect(await perform('deployStack', at(swapped))).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await perform('deployStack', at(ported('c')))).toMatchObject({
      state: 'SUCCEEDED',
      failure: null,
    });
    expect(await perform('removeStack', { cluster, stack: 'ports' })).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('reports concurrent changes by others to its services, and claims none of them', async () => {
    const service = (value: string): string =>
      `{image: bb:1, entrypoint: ${command}, environment: {V: ${value}}, deploy: {replicas: 1, update_config: {monitor: 10ms}}}`;
    const busy = (value: string) => ({
      ...source(
        `services:\n  early: ${service(value)}\n  late: ${service(value)}\n  gone: ${service('1')}\n  kept: ${service('1')}\n`,
      ),
      stack: 'busy',
      resolveImage: 'NEVER',
    });
    const envOf = async (name: string) =>
      (await engine.get(`/services/busy_${name}`)).Spec.TaskTemplate.ContainerSpec.Env[0];
    const scale = async (name: string, Replicas: number) => {
      const { ID, Version, Spec } = await engine.get(`/services/busy_${name}`);
      const spec = { ...Spec, Mode: { Replicated: { Replicas } } };
      const { status } = await engine.post(`/services/${ID}/update?version=${Version.Index}`, spec);
      expect(status).toBe(200);
    };
    expect(await perform('deployStack', busy('1'))).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    const { ID } = await engine.get('/services/busy_late');
    interceptor.before(new RegExp(`POST .*/services/${ID}/update`), async () => {
      await until(async () => (await envOf('early')) === 'V=2', 'the other one is written');
      for (const name of ['early', 'late', 'kept']) await scale(name, 2);
      await callDocker(at(system.members, 0).host, 'DELETE', '/services/busy_gone');
    });
    const operation = await perform('deployStack', busy('2'));
    const warnings = operation.warnings.map(({ code, message }: any) => `${code}: ${message}`).sort();
    expect(warnings).toEqual([
      'CHANGED_BY_OTHERS: busy_early was changed during this deployment, and differs from the files now: Replicas 1 → 2',
      'CHANGED_BY_OTHERS: busy_kept was changed during this deployment, and differs from the files now: Replicas 1 → 2',
      'CHANGED_BY_OTHERS: busy_late was changed during this deployment, which replaced that change: Replicas 1 → 2',
    ]);
    const failed = operation.targets.filter(({ state }: any) => state === 'FAILED');
    expect(failed.map(({ name, failure }: any) => [name, failure.code])).toEqual([
      ['busy_gone', 'SERVICE_NOT_FOUND'],
    ]);
    expect(await perform('rollbackStack', { cluster, stack: 'busy' })).toMatchObject({
      state: 'REFUSED',
      guards: ['early', 'gone', 'kept'].map((name) => ({
        guard: 'CHANGED_SINCE',
        message: expect.stringMatching(`^busy_${name} `),
      })),
    });
    expect(await perform('removeStack', { cluster, stack: 'busy' })).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('is refused where an update would never end, because new tasks start first and need the port of the old ones', async () => {
    const ported = (order: string, more = ''): string =>
      `services:\n  a: {image: bb:1, entrypoint: ${command}, ${more}ports: [{target: 80, published: 8091, mode: host}], deploy: {update_config: {monitor: 10ms, order: ${order}}}}\n`;
    const held = (content: string) => ({ ...source(content), stack: 'held' });
    expect(await perform('deployStack', held(ported('start-first')))).toMatchObject({ state: 'SUCCEEDED' });
    expect(await perform('deployStack', held(ported('start-first', 'user: b, ')))).toMatchObject({
      state: 'REFUSED',
      failure: { message: expect.stringMatching(/^stack.yml:2: .*the update would never end/) },
    });
    expect(await perform('deployStack', held(ported('stop-first', 'user: b, ')))).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(await perform('removeStack', { cluster, stack: 'held' })).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('names the line that failed, and reports what is done', async () => {
    const broken = file('', `  bad: {image: nosuch:1}\n  more: {image: bb:1, entrypoint: ${command}}`);
    const operation = await deploy(broken, { resolveImage: 'NEVER' });
    expect(operation.failure).toMatchObject({
      code: 'PARTIAL',
      message: expect.stringMatching(/^1 of \d targets failed: stack.yml:10: .*nosuch:1/),
    });
    const states = new Map(operation.targets.map(({ name, state }: any) => [name, state]));
    expect([states.get('shop_bad'), states.get('shop_more')]).toEqual(['FAILED', 'SUCCEEDED']);
    expect(await deploy(file(), { prune: true })).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('resumes a paused update when it is deployed again', async () => {
    const broken = file().replace('db: {image: bb:1', 'db: {image: nosuch:1');
    const failed = await deploy(broken, { resolveImage: 'NEVER' });
    const { id, failure } = failed.targets.find(({ name }: any) => name === 'shop_db');
    expect(failure.code).toBe('UPDATE_PAUSED');
    const { steps } = await deploy(broken, { resolveImage: 'NEVER', detach: true });
    const sent = steps.filter(({ name, state }: any) => name === 'send' && state === 'SUCCEEDED');
    expect(sent.map(({ target }: any) => target)).toEqual([id]);
    expect(await deploy(file())).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('reports which nodes cannot run it', async () => {
    const { steps } = await plan(file(', placement: {constraints: [node.labels.disk == ssd]}'));
    expect(steps.find(({ name }: any) => name === 'shop_web').waits).toContain('0 of 1 nodes can run it');
  });

  it('loses what the file no longer has only with prune', async () => {
    const less = file().replace(/^ {2}db:.*$/m, '');
    expect(await deploy(less)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await engine.get('/services')).toHaveLength(2);
    expect(await deploy(less, { prune: true })).toMatchObject({ state: 'SUCCEEDED' });
    expect(await engine.get('/services')).toHaveLength(1);
  });

  it('runs the registry’s current image, the same on all nodes', async () => {
    const pinned = file().replace('image: bb:1', 'image: known:1');
    const credentials = [{ registry: 'docker.io', auth: 'c2VjcmV0LWxvZ2lu' }];
    const operation = await deploy(pinned, { detach: true, credentials });
    expect(operation).toMatchObject({ state: 'SUCCEEDED' });
    expect(JSON.stringify(operation)).not.toContain('c2VjcmV0LWxvZ2lu');
    const { TaskTemplate, Labels } = (await engine.get('/services/shop_web')).Spec;
    expect(TaskTemplate.ContainerSpec.Image).toBe(`known:1@sha256:${'ab'.repeat(32)}`);
    expect(TaskTemplate.Placement.Platforms).toEqual([{ Architecture: 'amd64', OS: 'linux' }]);
    expect(Labels['com.docker.stack.image']).toBe('known:1');
    // Without asking, the digest stays.
    expect(
      (await plan(pinned, { resolveImage: 'NEVER' })).steps.map(({ action }: any) => action),
    ).not.toContain('UPDATE');
  });

  it('is removed completely', async () => {
    expect(await perform('removeStack', { cluster, stack: 'shop' })).toMatchObject({ state: 'SUCCEEDED' });
    expect(await engine.get('/services')).toEqual([]);
    expect(await engine.get('/secrets')).toEqual([]);
    expect((await engine.get('/networks')).map(({ Name }: any) => Name)).not.toContain('shop_back');
    expect(await perform('removeStack', { cluster, stack: 'shop' })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NOT_FOUND', message: 'nothing found in stack shop' },
    });
  });
});
