// Versions survive backups and `skep-server move` on both databases, and are readable in neither.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Postgres, startPostgres } from '../../../../../lab/postgres.ts';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { createPerform } from '../../../../support/perform.ts';
import { runServerCommand } from '../../../../support/server-command.ts';
import { type System, startSystem } from '../../../../support/system.ts';

const env: NodeJS.ProcessEnv = { SKEP_DATABASE: undefined };
let postgres: Postgres;
let system: System;
beforeAll(async () => {
  postgres = await startPostgres();
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 1, env });
});
afterAll(async () => {
  await system?.stop();
  await postgres?.stop();
});

it('keeps versions through moves and backups', { timeout: 240_000 }, async () => {
  const { server, dir } = system;
  const cluster = await system.formSwarm();
  const change = async (mutation: string, input: object): Promise<void> => {
    const operation = await createPerform(server.url, server.adminKey)(mutation, { cluster, ...input });
    expect(operation).toMatchObject({
      state: 'SUCCEEDED',
      warnings: expect.not.arrayContaining([expect.objectContaining({ code: 'VERSION_NOT_SAVED' })]),
    });
  };
  const run = async (...args: string[]): Promise<void> =>
    expect(await runServerCommand(args)).toMatchObject({ code: 0 });
  const start = async (settings: NodeJS.ProcessEnv): Promise<void> => {
    Object.assign(env, settings);
    await server.start();
  };
  const readValues = async (): Promise<string[]> => {
    const { serviceVersions } = await system.graphql(
      `{ serviceVersions(cluster: "${cluster}", service: "web") { number } }`,
    );
    return Promise.all(
      serviceVersions.toReversed().map(async ({ number }: { number: number }) => {
        const { versionContent } = await system.graphql(
          `{ versionContent(cluster: "${cluster}", kind: SERVICE, name: "web", number: ${number}) { services { spec } } }`,
        );
        return versionContent.services[0].spec.TaskTemplate.ContainerSpec.Env[0];
      }),
    );
  };
  const [first, second] = ['A=hidden-first', 'A=hidden-second'];
  await change('createService', {
    name: 'web',
    image: 'bb:1',
    replicas: 0,
    env: [{ name: 'A', value: 'hidden-first' }],
  });
  await change('updateService', { service: 'web', env: [{ name: 'A', value: 'hidden-second' }] });
  const data = join(dir, 'data');
  const archives = { sqlite: join(dir, 'sqlite.tar.gz'), postgres: join(dir, 'postgres.tar.gz') };
  await run('backup', '--data', data, '--to', archives.sqlite);
  await server.stop();

  const url = await postgres.createDatabase('skep');
  await run('move', '--data', data, '--to', url);
  await start({ SKEP_DATABASE: url });
  await waitForAgents(system.graphql);
  await change('rollbackService', { service: 'web', to: 1 });
  const { Spec } = await createEngineApi(at(system.members, 0).host).get('/services/web');
  expect(Spec.TaskTemplate.ContainerSpec.Env).toEqual([first]);
  await run('backup', '--data', data, '--database', url, '--to', archives.postgres);
  await server.stop();

  await run('move', '--data', data, '--from', url);
  await start({ SKEP_DATABASE: undefined });
  expect(await readValues()).toEqual([first, second, first]);

  for (const [name, values] of [
    ['postgres', [first, second, first]],
    ['sqlite', [first, second]],
  ] as const) {
    await server.stop();
    expect(gunzipSync(readFileSync(archives[name])).includes('hidden-')).toBe(false);
    await run('restore', '--from', archives[name], '--to', join(dir, name));
    await start({ SKEP_DATA_DIR: join(dir, name) });
    expect(await readValues()).toEqual(values);
  }
});
