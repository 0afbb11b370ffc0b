// Deploys stack fixtures with the docker CLI on a real engine, and checks Skep's export and deployment against it.
import { execFile } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { postGraphQL } from '../../lab/client.ts';
import type { LabHost } from '../../lab/host.ts';
import { at } from './at.ts';
import { callDocker, changeNode, docker, listNodes } from './docker.ts';
import { createEngineApi } from './engine-api.ts';
import { createPerform } from './perform.ts';
import { type CliRunner, createAdminCli } from './skep.ts';
import type { StackFixture } from './stack-fixtures.ts';
import { type System, startSystem } from './system.ts';
import { until } from './until.ts';

const kinds = ['services', 'secrets', 'configs', 'networks'] as const;

/** @param cli whose docker CLI deploys. Only the oldest engine comes with one, and it gets no variables. */
export const testDockerRoundTrip = (
  fixtures: readonly StackFixture[],
  cli: 'this machine' | 'lab host',
): void => {
  let system: System;
  let host: LabHost;
  let cluster: string;
  let skep: CliRunner;
  let key: string;

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'real', version: cli === 'lab host' ? '20.10' : 'newest' },
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged,services:engine' }),
    });
    cluster = await system.formSwarm();
    host = at(system.members, 0).host;
    // No task starts on a drained node, so no image is pulled and nothing of these stacks runs.
    await changeNode(host, at(await listNodes(host), 0).ID, () => ({ Availability: 'drain' }));
    const permissions = ['config:reveal', 'service:privileged', 'service:engine'];
    const perform = createPerform(system.server.url, system.server.adminKey);
    key = (await perform('createApiKey', { name: 'deployer', role: 'ADMIN', permissions })).payload.key;
    skep = createAdminCli(system);
  });
  afterAll(() => system?.stop());

  const list = async (kind: (typeof kinds)[number]): Promise<any[]> =>
    (await createEngineApi(host).get(`/${kind}`)).filter(
      ({ Scope, Ingress }: any) => kind !== 'networks' || (Scope === 'swarm' && !Ingress),
    );

  const reset = async ({
    networks = [],
    secrets = [],
    configs = [],
  }: StackFixture['needs']): Promise<void> => {
    for (const kind of kinds)
      await until(async () => {
        const objects = await list(kind);
        // A network is in use until the tasks of its services are gone.
        for (const { ID, Id } of objects)
          await callDocker(host, 'DELETE', `/${kind}/${ID ?? Id}`).catch(String);
        return objects.length === 0;
      }, `no ${kind} are left`);
    for (const Name of networks)
      await callDocker(host, 'POST', '/networks/create', { Name, Driver: 'overlay', Attachable: true });
    for (const [kind, names] of Object.entries({ secrets, configs }))
      for (const Name of names) await callDocker(host, 'POST', `/${kind}/create`, { Name, Data: btoa(Name) });
  };

  /** Everything that a deployment leaves in the swarm, with names instead of ids. */
  const readSwarm = async (): Promise<unknown> => {
    const [services = [], secrets = [], configs = [], networks = []] = await Promise.all(kinds.map(list));
    const names = new Map(
      [...secrets, ...configs, ...networks].map((o) => [o.ID ?? o.Id, o.Name ?? o.Spec.Name]),
    );
    // docker's order of two references to the same secret or config varies between runs.
    for (const { Spec } of services)
      for (const field of ['Secrets', 'Configs'])
        Spec.TaskTemplate.ContainerSpec[field]?.sort((a: any, b: any) =>
          String(a.File?.Name).localeCompare(String(b.File?.Name)),
        );
    const specs = [...services, ...secrets, ...configs].map(({ Spec }, index) => [
      `${index < services.length ? 'service' : Spec.Data ? 'config' : 'secret'} ${Spec.Name}`,
      Spec,
    ]);
    const networkSpecs = networks.map(({ Name, Driver, Attachable, Internal, Labels, Options }) => [
      `network ${Name}`,
      { Driver, Attachable, Internal, Labels, Options },
    ]);
    return JSON.parse(JSON.stringify(Object.fromEntries([...specs, ...networkSpecs])), (field, value) =>
      field.endsWith('vxlanid_list') ? undefined : (names.get(value) ?? value),
    );
  };

  const deployWithDocker = ({ name, folder, variables }: StackFixture): Promise<unknown> => {
    const args = ['stack', 'deploy', '--resolve-image', 'never', '-c', join(folder, 'stack.yml'), name];
    if (cli === 'this machine') {
      const env = { PATH: process.env.PATH, ...variables };
      return promisify(execFile)('docker', ['--host', `unix://${host.socketPath}`, ...args], { env });
    }
    cpSync(folder, join(String(host.files?.()), folder), { recursive: true });
    return docker(host, ...args);
  };
  const deployWithSkep = ({ name, folder, variables }: StackFixture) =>
    skep(`stack deploy --resolve-image never --detach -c ${folder}/stack.yml ${name}`, {
      env: { ...variables, SKEP_KEY: key },
    });

  const request = async (query: string, variables: object): Promise<any> => {
    const { data, errors } = (await postGraphQL(system.server.url, key, query, { ...variables })).body;
    expect(errors).toBeUndefined();
    return data;
  };

  const expectExportToPlanNothing = async (stack: string, withConfigs: boolean): Promise<void> => {
    const { exportStack: exported } = await request(
      `query ($cluster: ID!, $stack: String!, $withConfigs: Boolean) {
        exportStack(cluster: $cluster, stack: $stack, withConfigs: $withConfigs) {
          content attachments { path content } limitations { message }
        }
      }`,
      { cluster, stack, withConfigs },
    );
    expect(exported.limitations).toEqual([]);
    const files = [{ name: 'stack.yml', content: exported.content }];
    const attachments = exported.attachments.map((file: object) => ({ ...file, encoding: 'BASE64' }));
    const { planStack: plan } = await request(
      `query ($input: PlanStackInput!) {
        planStack(input: $input) { steps { name action changes { path } problems } }
      }`,
      { input: { cluster, stack, files, attachments, prune: true, resolveImage: 'CHANGED' } },
    );
    expect(plan.steps.length).toBeGreaterThan(0);
    expect(plan.steps.filter((step: any) => step.action !== 'KEEP' || step.problems.length > 0)).toEqual([]);
  };

  it.each(fixtures.filter(({ expected }) => !expected.refused))(
    '$name: the export of docker’s deployment plans no change, and Skep deploys what docker does',
    async (fixture) => {
      await reset(fixture.needs);
      await deployWithDocker(fixture);
      const byDocker = await readSwarm();
      for (const withConfigs of [false, true]) await expectExportToPlanNothing(fixture.name, withConfigs);
      await reset(fixture.needs);
      const { code, err } = await deployWithSkep(fixture);
      expect(code, err).toBe(0);
      expect(await readSwarm()).toEqual(byDocker);
    },
  );

  it.each(fixtures.filter(({ expected }) => expected.refused))('$name: both refuse it', async (fixture) => {
    await reset(fixture.needs);
    await expect(deployWithDocker(fixture)).rejects.toThrow();
    expect(await deployWithSkep(fixture)).toMatchObject({
      code: 2,
      err: expect.stringMatching(/stack\.yml:\d+: /),
    });
    expect(await list('services')).toEqual([]);
  });
};
