// A console with a database and an app that have local data on the workers, as in the reference swarm.
import type { Locator } from 'playwright-core';
import { expect } from 'vitest';
import type { LabHost } from '../../lab/host.ts';
import { at } from './at.ts';
import { type ConsoleFixture, startConsoleFixture } from './console-fixture.ts';
import { gracefulCommand } from './services.ts';
import { until } from './until.ts';
import { writeVolume } from './volumes.ts';

export const databaseFiles = { rows: 'one\ntwo\n' };

export type DataConsole = ConsoleFixture & {
  /** The worker on which the database has started, and the other one. */
  home: LabHost;
  other: LabHost;
  /** Returns the hostnames of the service's running tasks. */
  listHostnames(service: string): Promise<string[]>;
  openService(name: string): Promise<Locator>;
};

const toService = (volume: string, replicas: number) => ({
  image: 'bb:1',
  entrypoint: gracefulCommand,
  volumes: [`${volume}:/data`],
  deploy: { replicas, update_config: { monitor: '10ms' }, placement: { constraints: ['node.role==worker'] } },
});
const stackFile = {
  services: { app: toService('/srv/shop/data', 2), db: toService('db_data', 1) },
  volumes: { db_data: null },
};

export const startDataConsole = async (
  agentEnv = { SKEP_AGENT_ALLOW: 'default,services:privileged' },
): Promise<DataConsole> => {
  const fixture = await startConsoleFixture({
    hosts: 3,
    agentEnv: () => ({ ...agentEnv }),
  });
  const { system, cluster, perform, page, goto } = fixture;
  const files = [{ name: 'stack.yml', content: JSON.stringify(stackFile) }];
  expect(await perform('deployStack', { cluster, stack: 'shop', files })).toMatchObject({ failure: null });
  const readService = async (name: string, fields: string) =>
    (await system.graphql(`{ service(cluster: "${cluster}", id: "${name}") { ${fields} } }`)).service;
  const listHostnames = async (name: string): Promise<string[]> =>
    (await readService(name, 'tasks { hostname state desiredState }')).tasks
      .filter(({ state, desiredState }: any) => state === 'RUNNING' && desiredState === 'RUNNING')
      .map(({ hostname }: any) => hostname);
  const hostname = await until(async () => (await listHostnames('shop_db'))[0], 'the database runs');
  const workers = system.members
    .slice(1)
    .map(({ host }) => host)
    .sort((a, b) => Number(b.hostname === hostname) - Number(a.hostname === hostname));
  writeVolume(at(workers, 0), 'shop_db_data', databaseFiles);
  await until(async () => (await readService('shop_db', 'data { source }')).data[0], 'Skep knows the data');
  return {
    ...fixture,
    home: at(workers, 0),
    other: at(workers, 1),
    listHostnames,
    openService: async (name) => {
      await goto(`/services/${cluster}/${name}`);
      return page.getByRole('region', { name: 'Volumes' });
    },
  };
};
