// A rollback of a stack that was refused, in whole or in part, can be run again.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../../../support/engine-api.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { type System, startSystem } from '../../../../support/system.ts';

let system: System;
let admin: Perform;
let cluster: string;
let engine: EngineApi;

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '29.0', speed: 10 },
    hosts: 1,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
  });
  admin = createPerform(system.server.url, system.server.adminKey);
  cluster = await system.formSwarm();
  engine = createEngineApi(at(system.members, 0).host);
});
afterAll(() => system?.stop());

const deploy = async (stack: string, services: Record<string, object>): Promise<void> => {
  const quick = { update_config: { monitor: '10ms' }, rollback_config: { monitor: '10ms' } };
  const entries = Object.entries(services).map(([name, service]) => [name, { ...service, deploy: quick }]);
  const files = [{ name: 'stack.yml', content: JSON.stringify({ services: Object.fromEntries(entries) }) }];
  expect(await admin('deployStack', { cluster, stack, files, resolveImage: 'NEVER' })).toMatchObject({
    state: 'SUCCEEDED',
  });
};
const readContainer = async (service: string) =>
  (await engine.get(`/services/${service}`)).Spec.TaskTemplate.ContainerSpec;

it('lets an admin roll back after an operator was refused', async () => {
  await deploy('bind', { web: { image: 'bb:1', volumes: ['/srv:/srv'] } });
  await deploy('bind', { web: { image: 'bb:1' } });
  const { payload } = await admin('createApiKey', { name: 'operator', role: 'OPERATOR' });
  const input = { cluster, stack: 'bind' };
  expect((await createPerform(system.server.url, payload.key)('rollbackStack', input)).state).not.toBe(
    'SUCCEEDED',
  );
  expect((await readContainer('bind_web')).Mounts).toBeUndefined();

  expect(await admin('rollbackStack', input)).toMatchObject({ state: 'SUCCEEDED' });
  expect((await readContainer('bind_web')).Mounts).toMatchObject([{ Source: '/srv' }]);
});

it('restores only the remaining services after a partial rollback', async () => {
  await deploy('shop', { web: { image: 'bb:1' }, api: { image: 'bb:1' } });
  await deploy('shop', { web: { image: 'bb:2' }, api: { image: 'bb:2' } });
  const { ID } = await engine.get('/services/shop_web');
  const refusal = { match: `POST /services/${ID}/update`, times: 1, status: 400, message: 'refused' };
  at(system.machines.world?.engines() ?? [], 0).fault({ ...refusal, kind: 'status' });
  const input = { cluster, stack: 'shop' };
  const readImages = async () => [
    (await readContainer('shop_web')).Image,
    (await readContainer('shop_api')).Image,
  ];
  expect(await admin('rollbackStack', input)).toMatchObject({ failure: { code: 'PARTIAL' } });
  expect(await readImages()).toEqual(['bb:2', 'bb:1']);

  const { state, steps } = await admin('rollbackStack', input);
  expect(state).toBe('SUCCEEDED');
  expect(steps.filter((step: any) => step.name === 'send' && step.state === 'SUCCEEDED')).toMatchObject([
    { target: ID },
  ]);
  expect(await readImages()).toEqual(['bb:1', 'bb:1']);
  expect(await admin('rollbackStack', input)).toMatchObject({
    state: 'REFUSED',
    failure: { code: 'NO_PREVIOUS_SPEC' },
  });
});
