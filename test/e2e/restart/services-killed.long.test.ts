// The server is killed while it changes services or moves them to a new secret. Each change is made once, and
// its outcome is reported.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCommandsStartedTwice, listJournaledCommands } from '../../support/agent-journal.ts';
import { at } from '../../support/at.ts';
import { findAuditFaults } from '../../support/audit-log.ts';
import { createEngineApi, type EngineApi } from '../../support/engine-api.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { runKilledAtFailpoint } from '../../support/kill-at-failpoint.ts';
import { readOperation, startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { createPerform } from '../../support/perform.ts';
import { repetitions } from '../../support/repetitions.ts';
import { gracefulCommand } from '../../support/services.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const kinds = [
  { singular: 'secret', all: 'secrets', list: 'Secrets', nameOf: 'SecretName', rotate: 'rotateSecret' },
  { singular: 'config', all: 'configs', list: 'Configs', nameOf: 'ConfigName', rotate: 'rotateConfig' },
] as const;

const afterFirstService = ['the first service was changed', 'command.beforeResult@2'];
/** Secrets and configs are rotated by the same code, so configs repeat only one of these failpoints. */
const placesOfRotation = repetitions(
  [['the new one is there', 'command.beforeResult@1'], afterFirstService],
  [
    ['the first service is about to be changed', 'command.beforeSend@2'],
    ['the second is about to be', 'command.beforeRow@3'],
    ['both are changed', 'operation.observed@1'],
  ],
);

describe(`a server that is killed while it changes services, on ${enginesLabel}`, () => {
  const env: NodeJS.ProcessEnv = {};
  let system: System;
  let cluster: string;
  let api: EngineApi;

  const perform = (mutation: string, input: Record<string, unknown>) =>
    createPerform(system.server.url, system.server.adminKey)(mutation, { cluster, ...input });
  const container = async (service: string): Promise<any> =>
    (await api.get(`/services/${service}`)).Spec.TaskTemplate.ContainerSpec;
  const updates = (service: string) =>
    listJournaledCommands(system.members).filter(
      ({ kind, args, result }) =>
        kind === 'UpdateService' && args.service === service && result?.changed === true,
    );

  beforeAll(async () => {
    system = await startSystem({ processes: 'server', engines, hosts: 1, env });
    cluster = await system.formSwarm();
    const { host } = at(system.members, 0);
    api = createEngineApi(host);
    await host.importImage?.();
  });
  afterAll(() => system?.stop());

  const make = async (name: string, more: object = {}): Promise<string> => {
    const created = await perform('createService', {
      name,
      image: 'bb:1',
      command: gracefulCommand,
      endpointMode: 'DNSRR',
      restartPolicy: { condition: 'ANY', delaySeconds: 0.1 },
      updateConfig: { failureAction: 'ROLLBACK', monitorSeconds: 1 },
      ...more,
    });
    expect(created).toMatchObject({ state: 'SUCCEEDED' });
    return created.targets[0].id;
  };

  describe('updateService', () => {
    let id: string;
    beforeAll(async () => {
      id = await make('web');
    });

    it.each(
      repetitions(
        ['command.beforeSend', 'command.afterSend', 'operation.observed'],
        [
          'operation.lockTaken',
          'command.beforeRow',
          'command.beforeResult',
          'command.afterResult',
          'audit.afterOutcome',
        ],
      ),
    )('killed at %s: it is changed once', async (place) => {
      const build = { key: 'build', value: place };
      const before = updates(id).length;
      const operation = await runKilledAtFailpoint(system, env, place, 'updateService', {
        cluster,
        service: 'web',
        containerLabels: [build],
      });
      expect(operation).toMatchObject({ state: 'SUCCEEDED', targets: [{ id, state: 'SUCCEEDED' }] });
      expect((await container('web')).Labels).toEqual({ build: place });
      expect(updates(id)).toHaveLength(before + 1);
    });

    it('killed while a failing change converges: reports that the managers rolled it back', async () => {
      await waitForAgents(system.graphql);
      const { id: operation } = await startOperation(system.graphql, 'updateService', {
        cluster,
        service: 'web',
        image: 'nosuch:9',
      });
      await until(
        async () =>
          (await readOperation(system.graphql, operation)).steps.some(({ name }: any) => name === 'converge'),
        'it converges',
      );
      await system.server.kill9();
      await system.server.start();
      const end = await waitForOperation(system.graphql, operation);
      expect(end).toMatchObject({ state: 'FAILED', failure: { code: 'ROLLED_BACK' } });
      expect((await container('web')).Image).toBe('bb:1');
    });

    it('with an environment: an unsent command cannot be sent, because the environment is not stored', async () => {
      const input = { cluster, service: 'web', env: [{ name: 'PASS', value: 'hush-hush-env' }] };
      const queued = await runKilledAtFailpoint(system, env, 'operation.lockTaken', 'updateService', input);
      expect(queued).toMatchObject({ state: 'FAILED', failure: { code: 'INTERRUPTED' } });
      const begun = await runKilledAtFailpoint(system, env, 'command.beforeSend', 'updateService', input);
      expect(begun).toMatchObject({ state: 'UNRESOLVED', failure: { code: 'OUTCOME_UNKNOWN' } });
      expect((await container('web')).Env).toBeUndefined();
    });

    it.each([
      ['operation.lockTaken', false],
      ['command.beforeSend', false],
      ['command.beforeResult', true],
    ])(
      'with a driver option, killed at %s: the engine gets the value or nothing, never a mask',
      async (place, isSent) => {
        const logDriver = async (): Promise<unknown> =>
          (await api.get('/services/web')).Spec.TaskTemplate.LogDriver;
        const before = await logDriver();
        const LogDriver = { Name: 'json-file', Options: { tag: `hush-hush-${place}` } };
        const input = { cluster, service: 'web', spec: { TaskTemplate: { LogDriver } }, detach: true };
        expect(await runKilledAtFailpoint(system, env, place, 'updateService', input)).toMatchObject(
          isSent
            ? { state: 'SUCCEEDED' }
            : {
                failure: {
                  code: 'INTERRUPTED',
                  message: expect.stringContaining('values of driver options'),
                },
              },
        );
        expect(await logDriver()).toEqual(isSent ? LogDriver : before);
      },
    );
  });

  describe.each(kinds)('$rotate', ({ singular, all, list, nameOf, rotate }) => {
    const old = `${singular}-pass`;
    const value = `hush-hush-${singular}-value`;
    let ids: string[];
    let current = old;

    beforeAll(async () => {
      const create = rotate.replace('rotate', 'create');
      expect(await perform(create, { name: old, value })).toMatchObject({ state: 'SUCCEEDED' });
      const files = { [all]: [{ ref: old, fileName: '/etc/pass' }] };
      ids = [await make(`a${singular}`, files), await make(`b${singular}`, files)];
    });

    const used = async (): Promise<string[]> =>
      Promise.all(
        [`a${singular}`, `b${singular}`].map(async (name) => (await container(name))[list][0][nameOf]),
      );
    const buildInput = () => ({ cluster, [singular]: current, value });

    it('killed before the new one was sent: nothing changes, and it must be requested again', async () => {
      const operation = await runKilledAtFailpoint(system, env, 'command.beforeSend', rotate, buildInput());
      expect(operation).toMatchObject({ state: 'FAILED', failure: { code: 'INTERRUPTED' } });
      expect(operation.failure.hint).toContain('run the command again');
      expect(await used()).toEqual([old, old]);
      expect((await api.get(`/${all}`)).map(({ Spec }: any) => Spec.Name)).toEqual([old]);
    });

    it.each(singular === 'secret' ? placesOfRotation : [afterFirstService])(
      'killed when %s: it resumes',
      async (_, place) => {
        const counts = ids.map((id) => updates(id).length);
        const before = (await api.get(`/${all}`)).length;
        const operation = await runKilledAtFailpoint(system, env, place, rotate, buildInput());
        expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
        const [created] = operation.targets;
        expect(created.name).not.toBe(current);
        expect(await used()).toEqual([created.name, created.name]);
        expect(await api.get(`/${all}`)).toHaveLength(before + 1);
        expect(ids.map((id) => updates(id).length)).toEqual(counts.map((count) => count + 1));
        current = created.name;
      },
    );

    it('killed while it removes the old one: it is removed and reported as such', async () => {
      const operation = await runKilledAtFailpoint(system, env, 'command.beforeResult@4', rotate, {
        ...buildInput(),
        removeOld: true,
      });
      expect(operation).toMatchObject({ state: 'SUCCEEDED' });
      expect((await api.get(`/${all}`)).map(({ Spec }: any) => Spec.Name)).not.toContain(current);
    });
  });

  it('a change that was queued still replaces the stuck one before it', async () => {
    await make('queued');
    const service = { cluster, service: 'queued' };
    const constraints = ['node.labels.disk == none'];
    const stuck = await startOperation(system.graphql, 'updateService', {
      ...service,
      constraints,
      deadlineSeconds: 3_000,
    });
    await until(async () => {
      const { steps } = await readOperation(system.graphql, stuck.id);
      return steps.some(({ detail }: any) => detail?.includes('no suitable node'));
    }, 'no node fits');
    const lost = perform('updateService', { ...service, constraints: [], waitSeconds: 100 }).catch(
      () => null,
    );
    const query = '{ operations(filter: { open: true }) { edges { node { id state } } } }';
    const { id } = await until(async () => {
      const { operations } = await system.graphql(query);
      return operations.edges.map(({ node }: any) => node).find(({ state }: any) => state === 'QUEUED');
    }, 'the next one is queued');
    await system.server.kill9();
    await lost;
    await system.server.start();
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
    const { state, steps } = await waitForOperation(system.graphql, stuck.id);
    expect(state).toBe('CANCELLED');
    expect(steps.filter((step: any) => step.endedAt === null)).toEqual([]);
  });

  it('leaves a consistent audit log, and no value on disk', async () => {
    await waitForAgents(system.graphql);
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
    const ours = readdirSync(system.dir, { recursive: true, encoding: 'utf8' })
      .map((name) => join(system.dir, name))
      .filter((path) => /(?:\.db(?:-wal)?|\.jsonl|\.log)$/.test(path) && statSync(path).isFile());
    expect(ours.length).toBeGreaterThan(2);
    const words = ['hush-hush', Buffer.from('hush-hush').toString('base64').slice(0, 11)];
    const leaks = ours.filter((path) => words.some((word) => readFileSync(path).includes(word)));
    expect(leaks.filter((path) => !path.includes('dockerd'))).toEqual([]);
  });
});
