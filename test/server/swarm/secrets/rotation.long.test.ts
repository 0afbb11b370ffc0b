// Tests rotation through the API: a new version is created under another name, and services switch to it with
// unchanged file paths.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callDocker, docker } from '../../../support/docker.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { gracefulCommand } from '../../../support/services.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const kinds = [
  {
    singular: 'secret',
    all: 'secrets',
    list: 'Secrets',
    kind: 'SECRET',
    path: '/run/secrets/pw',
    file: 'pw',
  },
  { singular: 'config', all: 'configs', list: 'Configs', kind: 'CONFIG', path: '/etc/pw', file: '/etc/pw' },
] as const;
type Kind = (typeof kinds)[number];
const mutationOf = (verb: string, { singular }: Kind): string =>
  `${verb}${singular.charAt(0).toUpperCase()}${singular.slice(1)}`;

describe(`rotation, on ${enginesLabel}`, () => {
  let system: System;
  let perform: Perform;
  let api: EngineApi;
  let member: Member;
  let cluster: string;

  beforeAll(async () => {
    const allow = 'default,services:privileged,services';
    system = await startSystem({ engines, hosts: 1, agentEnv: () => ({ SKEP_AGENT_ALLOW: allow }) });
    cluster = await system.formSwarm();
    const [first] = system.members;
    if (!first) throw new Error('a host is needed');
    member = first;
    api = createEngineApi(first.host);
    await first.host.importImage?.();
    perform = createPerform(system.server.url, system.server.adminKey);
  });
  afterAll(() => system?.stop());

  const keyOf = async (role: string, permissions: string[] = []): Promise<Perform> => {
    const { payload } = await perform('createApiKey', { name: `${role}-${permissions}`, role, permissions });
    return createPerform(system.server.url, payload.key);
  };
  const listed = async ({ all }: Kind, text: string): Promise<any[]> => {
    const response = await system.graphql(
      `query($cluster: ID, $text: String) { ${all}(cluster: $cluster, text: $text) { edges { node { id name rotationOf labels { key value } services { name files } } } } }`,
      { cluster, text },
    );
    return response[all].edges.map(({ node }: any) => node);
  };
  const make = async (kind: Kind, name: string, services: Record<string, object>): Promise<string> => {
    const created = await perform(mutationOf('create', kind), {
      cluster,
      name,
      value: 'first',
      labels: [{ key: 'team', value: 'web' }],
    });
    expect(created).toMatchObject({ state: 'SUCCEEDED' });
    for (const [service, more] of Object.entries(services)) {
      const files = [{ ref: name, fileName: kind.file, uid: '7', gid: '8', mode: 0o440 }];
      const input = {
        cluster,
        name: service,
        image: 'bb:1',
        command: gracefulCommand,
        endpointMode: 'DNSRR',
        restartPolicy: { condition: 'ANY', delaySeconds: 0.1 },
        updateConfig: { failureAction: 'ROLLBACK', monitorSeconds: 1 },
        [kind.all]: files,
        ...more,
      };
      expect(await perform('createService', input)).toMatchObject({ state: 'SUCCEEDED' });
    }
    return created.targets[0].id;
  };
  const removeAll = async (...services: string[]): Promise<void> => {
    for (const service of services)
      expect(await perform('removeService', { cluster, service })).toMatchObject({ state: 'SUCCEEDED' });
  };
  const filesOf = async (service: string, { list }: Kind): Promise<any[]> =>
    (await api.get(`/services/${service}`)).Spec.TaskTemplate.ContainerSpec[list];
  /** What the container of its only running task reads there. */
  const reads = async (service: string, path: string): Promise<string> => {
    const filters = encodeURIComponent(
      JSON.stringify({ label: [`com.docker.swarm.service.name=${service}`], status: ['running'] }),
    );
    const containers = await callDocker<{ Id: string }[]>(
      member.host,
      'GET',
      `/containers/json?filters=${filters}`,
    );
    const [container] = containers;
    if (!container) throw new Error(`no container of ${service}`);
    return (await docker(member.host, 'exec', container.Id, 'cat', path)).trim();
  };

  describe.each(kinds)('of a $singular', (kind) => {
    const { singular } = kind;
    const rotate = mutationOf('rotate', kind);
    const input = { value: 'second' };

    it('is refused if it could not complete, or the caller lacks permission', async () => {
      const old = await make(kind, `${singular}.r`, {
        [`user${singular}`]: {},
        [`other${singular}`]: { [kind.all]: null },
      });
      const typedName = { cluster, [singular]: `${singular}.r`, ...input };
      const half = await keyOf('VIEWER', [`${singular}:write`]);
      for (const dryRun of [true, false]) {
        for (const [more, code, words] of [
          [{ [singular]: 'nosuch' }, 'NOT_FOUND', 'nosuch'],
          [{ name: `${singular}.r` }, 'NAME_TAKEN', `${singular}.r`],
          [{ services: ['nosuch'] }, 'NOT_FOUND', 'nosuch'],
          [{ services: [`other${singular}`] }, 'INVALID_ARGUMENT', `other${singular} does not use`],
          [{ services: [], removeOld: true }, 'IN_USE', `user${singular}`],
        ] as const) {
          const refused = await perform(rotate, { ...typedName, dryRun, ...more });
          expect(refused).toMatchObject({ state: 'REFUSED', failure: { code } });
          expect(refused.failure.message).toContain(words);
        }
        expect(await half(rotate, { ...typedName, dryRun })).toMatchObject({
          state: 'REFUSED',
          failure: { code: 'FORBIDDEN', message: expect.stringContaining('service:write') },
        });
      }
      const long = 'x'.repeat(63);
      await perform(mutationOf('create', kind), { cluster, name: long, value: 'v' });
      expect(await perform.error(rotate, { ...typedName, [singular]: long })).toMatchObject({
        code: 'BAD_USER_INPUT',
        message: expect.stringContaining('longer than 64'),
      });
      expect(await perform.error(rotate, { ...typedName, value: '' })).toMatchObject({
        code: 'BAD_USER_INPUT',
      });
      expect(await listed(kind, `${singular}.r`)).toMatchObject([
        { id: old, services: [{ name: `user${singular}` }] },
      ]);
      await removeAll(`user${singular}`, `other${singular}`);
    });

    it('switches all services that use it, one at a time, and removes the old one on request', async () => {
      const name = `${singular}-password`;
      const old = await make(kind, name, { [`b${singular}`]: {}, [`a${singular}`]: {} });
      const typedName = { cluster, [singular]: name, ...input, removeOld: true };
      const shown = await perform(rotate, { ...typedName, dryRun: true });
      expect(shown.targets.map((target: any) => target.name)).toEqual([
        `${name}-v2`,
        `a${singular}`,
        `b${singular}`,
        name,
      ]);
      const done = await perform(rotate, { ...typedName, waitSeconds: 100 });
      expect(done).toMatchObject({ state: 'SUCCEEDED', failure: null, warnings: [] });
      expect(done.targets).toMatchObject([
        { kind: kind.kind, name: `${name}-v2`, state: 'SUCCEEDED' },
        { kind: 'SERVICE', name: `a${singular}`, state: 'SUCCEEDED' },
        { kind: 'SERVICE', name: `b${singular}`, state: 'SUCCEEDED' },
        { kind: kind.kind, id: old, name, state: 'SUCCEEDED' },
      ]);
      const [created] = done.targets;
      const File = { Name: kind.file, UID: '7', GID: '8', Mode: 0o440 };
      const word = kind.singular === 'secret' ? 'Secret' : 'Config';
      for (const service of [`a${singular}`, `b${singular}`])
        expect(await filesOf(service, kind)).toEqual([
          { File, [`${word}ID`]: created.id, [`${word}Name`]: `${name}-v2` },
        ]);
      const begun = done.steps.filter((step: any) => step.name === 'update' || step.name === 'converge');
      expect(begun.map((step: any) => step.name)).toEqual(['update', 'converge', 'update', 'converge']);
      expect(await listed(kind, name)).toEqual([
        {
          id: created.id,
          name: `${name}-v2`,
          rotationOf: name,
          labels: expect.arrayContaining([
            { key: 'team', value: 'web' },
            { key: 'skep.rotation-of', value: name },
          ]),
          services: [
            { name: `a${singular}`, files: [kind.file] },
            { name: `b${singular}`, files: [kind.file] },
          ],
        },
      ]);
      if (engines.kind === 'real') expect(await reads(`a${singular}`, kind.path)).toBe('second');
    });

    it('switches only the named services, reports the others, and increments the version', async () => {
      const name = `${singular}-password-v2`;
      const shown = await perform(rotate, {
        cluster,
        [singular]: name,
        value: 'third',
        services: [`b${singular}`],
      });
      expect(shown).toMatchObject({
        state: 'SUCCEEDED',
        warnings: [{ code: 'STILL_USED', message: expect.stringContaining(`a${singular}`) }],
        targets: [{ name: `${singular}-password-v3` }, { name: `b${singular}` }],
      });
      expect(await listed(kind, `${singular}-password`)).toMatchObject([
        { name, services: [{ name: `a${singular}` }] },
        { name: `${singular}-password-v3`, rotationOf: name, services: [{ name: `b${singular}` }] },
      ]);
      if (engines.kind === 'real')
        expect([await reads(`a${singular}`, kind.path), await reads(`b${singular}`, kind.path)]).toEqual([
          'second',
          'third',
        ]);
    });

    it('warns that a version reaches no service once its services have moved on, also twice', async () => {
      const name = `${singular}-password-v2`;
      await removeAll(`a${singular}`);
      const again = { cluster, [singular]: name, value: 'fourth', dryRun: true };
      await perform(rotate, { cluster, [singular]: `${singular}-password-v3`, value: 'fourth' });
      expect((await perform(rotate, again)).warnings).toMatchObject([
        { code: 'ALREADY_ROTATED', message: expect.stringContaining(`rotated to ${singular}-password-v4`) },
      ]);
      await removeAll(`b${singular}`);
      expect((await perform(rotate, again)).warnings).toEqual([]);
    });

    it('stops at a service that fails with the new value, and restores its old one', async () => {
      const name = `${singular}.spoilt`;
      const command = ['sh', '-c', `grep -q spoilt ${kind.path} && exit 1; ${gracefulCommand[2]}`];
      const old = await make(kind, name, {
        [`one${singular}`]: {},
        [`two${singular}`]: { command },
        [`xyz${singular}`]: {},
      });
      const failed = await perform(rotate, {
        cluster,
        [singular]: old,
        value: 'spoilt',
        removeOld: true,
        waitSeconds: 100,
      });
      expect(failed).toMatchObject({ state: 'FAILED', failure: { code: 'PARTIAL' } });
      expect(failed.targets).toMatchObject([
        { name: `${name}-v2`, state: 'SUCCEEDED' },
        { name: `one${singular}`, state: 'SUCCEEDED' },
        { name: `two${singular}`, state: 'FAILED', failure: { code: 'ROLLED_BACK' } },
        { name: `xyz${singular}`, state: 'SKIPPED', failure: { code: 'NOT_BEGUN' } },
        { name, state: 'SKIPPED', failure: { code: 'NOT_BEGUN', message: expect.stringContaining('kept') } },
      ]);
      expect(failed.failure.message).toContain(
        `${name} is used by two${singular}, xyz${singular}, ${name}-v2 is used by one${singular}`,
      );
      expect(await listed(kind, name)).toMatchObject([
        { id: old, services: [{ name: `two${singular}` }, { name: `xyz${singular}` }] },
        { name: `${name}-v2`, services: [{ name: `one${singular}` }] },
      ]);
      if (engines.kind === 'real')
        await until(async () => (await reads(`two${singular}`, kind.path)) === 'first', 'it runs as before');
      await removeAll(`one${singular}`, `two${singular}`, `xyz${singular}`);
    });

    it('that a privileged service uses needs the permission to change that service', async () => {
      const mounts = [{ type: 'BIND', source: '/srv', target: '/srv' }];
      await make(kind, `${singular}.bound`, { [`bound${singular}`]: { mounts } });
      const typedName = { cluster, [singular]: `${singular}.bound`, ...input };
      const plain = await keyOf('ADMIN');
      expect(await plain(rotate, typedName)).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'FORBIDDEN', message: expect.stringContaining('service:privileged') },
      });
      const may = await keyOf('ADMIN', ['service:privileged']);
      expect(await may(rotate, typedName)).toMatchObject({ state: 'SUCCEEDED' });
      await removeAll(`bound${singular}`);
    });
  });
});
