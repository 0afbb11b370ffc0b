// The server is killed while it deploys a stack: it knows what it sent, and the next deployment finishes the rest.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../support/engine-api.ts';
import { runKilledAtFailpoint } from '../../support/kill-at-failpoint.ts';
import { createPerform } from '../../support/perform.ts';
import { gracefulCommand } from '../../support/services.ts';
import { type System, startSystem } from '../../support/system.ts';

describe('a server that is killed while it deploys a stack', () => {
  const env: NodeJS.ProcessEnv = {};
  let system: System;
  let cluster: string;
  let api: EngineApi;

  beforeAll(async () => {
    const engines = { kind: 'simulated', version: '29.0', speed: 10 } as const;
    system = await startSystem({ processes: 'server', engines, hosts: 1, env });
    cluster = await system.formSwarm();
    api = createEngineApi(at(system.members, 0).host);
  });
  afterAll(() => system?.stop());

  it.each<[place: string, ended: string[]]>([
    ['command.beforeSend@2', ['SUCCEEDED', 'INTERRUPTED', 'INTERRUPTED']],
    ['command.afterResult@3', ['SUCCEEDED', 'SUCCEEDED', 'SUCCEEDED']],
    ['audit.beforeOutcome', ['SUCCEEDED', 'SUCCEEDED', 'SUCCEEDED']],
  ])('at %s', async (place, ended) => {
    const stack = place.replace(/\W/g, '-').toLowerCase();
    const service = `{image: bb:1, entrypoint: ${JSON.stringify(gracefulCommand)}, deploy: {replicas: 1, update_config: {monitor: 10ms}}}`;
    const content = `services:\n  a: ${service}\n  b: ${service}\n`;
    const files = [{ name: 'stack.yml', content }];
    const input = { cluster, stack, files, resolveImage: 'NEVER' };
    const operation = await runKilledAtFailpoint(system, env, place, 'deployStack', input);
    expect(operation.targets.map(({ state, failure }: any) => failure?.code ?? state)).toEqual(ended);
    const perform = createPerform(system.server.url, system.server.adminKey);
    expect(await perform('deployStack', input)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    const names = (await api.get('/services')).map(({ Spec }: any) => Spec.Name);
    expect(names.filter((name: string) => name.startsWith(stack)).sort()).toEqual([
      `${stack}_a`,
      `${stack}_b`,
    ]);
  });

  it('knows what needed no change, also when its first command was not sent', async () => {
    const perform = createPerform(system.server.url, system.server.adminKey);
    const buildInput = (value: string) => {
      const service = `{image: bb:1, entrypoint: ${JSON.stringify(gracefulCommand)}, environment: {VALUE: ${value}}}`;
      const files = [{ name: 'stack.yml', content: `services:\n  a: ${service}\n` }];
      return { cluster, stack: 'kept', files, resolveImage: 'NEVER' };
    };
    expect(await perform('deployStack', buildInput('1'))).toMatchObject({ state: 'SUCCEEDED' });
    const { targets } = await runKilledAtFailpoint(
      system,
      env,
      'command.beforeSend',
      'deployStack',
      buildInput('2'),
    );
    expect(targets).toMatchObject([
      { kind: 'NETWORK', state: 'SUCCEEDED' },
      { kind: 'SERVICE', failure: { code: 'INTERRUPTED' } },
    ]);
  });

  it.each([
    ['prunes after the new service has succeeded', gracefulCommand, 'SUCCEEDED', 'new'],
    ['keeps the old service if the new one keeps crashing', ['sh', '-c', 'exit 2'], 'FAILED', 'old'],
  ])('%s', async (_, command, state, survivor) => {
    const stack = `prune-${survivor}`;
    const buildInput = (name: string, entrypoint: unknown) => {
      const content = JSON.stringify({ services: { [name]: { image: 'bb:1', entrypoint } } });
      const files = [{ name: 'stack.yml', content }];
      return { cluster, stack, files, resolveImage: 'NEVER', prune: true, rollbackOnFailure: true };
    };
    const perform = createPerform(system.server.url, system.server.adminKey);
    expect(await perform('deployStack', buildInput('old', gracefulCommand))).toMatchObject({
      state: 'SUCCEEDED',
    });
    const { ID } = await api.get(`/services/${stack}_old`);
    const input = buildInput('new', command);
    const operation = await runKilledAtFailpoint(system, env, 'command.afterResult', 'deployStack', input);
    expect(operation.state).toBe(state);
    expect(JSON.stringify(operation.targets)).not.toMatch(/INTERRUPTED|deadline/);
    const services = (await api.get('/services')).filter(({ Spec }: any) => Spec.Name.startsWith(stack));
    expect(services).toMatchObject([
      { Spec: { Name: `${stack}_${survivor}` }, ...(survivor === 'old' && { ID }) },
    ]);
  });

  it('restores what it had done with --rollback-on-failure, and nothing of it is stored', async () => {
    const perform = createPerform(system.server.url, system.server.adminKey);
    const buildInput = (value: string) => {
      const service = `{image: bb:1, entrypoint: ${JSON.stringify(gracefulCommand)}, environment: {VALUE: ${value}}, deploy: {replicas: 1, update_config: {monitor: 10ms}}}`;
      const files = [{ name: 'stack.yml', content: `services:\n  a: ${service}\n  b: ${service}\n` }];
      return { cluster, stack: 'back', files, resolveImage: 'NEVER', rollbackOnFailure: true };
    };
    expect(await perform('deployStack', buildInput('first-value'))).toMatchObject({ state: 'SUCCEEDED' });
    const operation = await runKilledAtFailpoint(
      system,
      env,
      'command.beforeSend@2',
      'deployStack',
      buildInput('other-value'),
    );
    expect(operation).toMatchObject({ state: 'FAILED', failure: { code: 'PARTIAL' } });
    const values = await Promise.all(
      ['a', 'b'].map(async (name) => {
        const { Spec } = await api.get(`/services/back_${name}`);
        return Spec.TaskTemplate.ContainerSpec.Env;
      }),
    );
    expect(values).toEqual([['VALUE=first-value'], ['VALUE=first-value']]);
    const again = createPerform(system.server.url, system.server.adminKey);
    expect(await again('deployStack', buildInput('other-value'))).toMatchObject({ state: 'SUCCEEDED' });
    expect(await again('rollbackStack', { cluster, stack: 'back' })).toMatchObject({ state: 'SUCCEEDED' });
    const key = { name: 'pipeline', role: 'OPERATOR', stacks: ['back'] };
    expect(await again('createApiKey', key)).toMatchObject({ state: 'SUCCEEDED' });
  });
});
