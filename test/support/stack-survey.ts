// Deploys a stack file into a fully protected cluster that has everything the stack needs, and releases it again.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, extname, join } from 'node:path';
import { expect } from 'vitest';
import type { Mount, ServiceSpec } from '../../shared/service-spec.ts';
import { readStack } from '../../stack-file/stack.ts';
import { at } from './at.ts';
import { callDocker, changeNode, listNodes } from './docker.ts';
import { waitUntilIdle } from './operations.ts';
import type { StackFixture } from './stack-fixtures.ts';
import { startStackSystem } from './stack-system.ts';
import { until } from './until.ts';

type Fields = Record<string, any>;
export type SurveyedStack = Omit<StackFixture, 'expected'>;

const findingFields = 'title message subjects { name detail } nextSteps { text command }';
/** Longer than the grace period of every problem about data. */
const lastingMs = 60_000;

const parse = ({ name, folder, text, variables }: SurveyedStack) => {
  const attachments: Fields[] = [];
  const { services } = readStack(name, [{ name: 'stack.yml', text }], {
    folder,
    getVariable: (key) => variables[key] ?? null,
    readFile: (path) => {
      const content = readFileSync(path);
      if (!attachments.some((other) => other.path === path))
        attachments.push({ path, content: content.toString('base64'), encoding: 'BASE64' });
      return content;
    },
  });
  return { services: services.map(({ key, spec }) => ({ key, spec: spec as ServiceSpec })), attachments };
};

const listMounts = (spec: ServiceSpec): Mount[] => spec.TaskTemplate?.ContainerSpec?.Mounts ?? [];

/** A bind source with an extension becomes a file. */
const createHostRoot = (dir: string, mounts: readonly Mount[]): string => {
  const root = mkdtempSync(join(dir, 'host-'));
  mkdirSync(join(root, 'usr'));
  for (const { Source = '' } of mounts.filter(({ Type }) => Type === 'bind')) {
    const path = join(root, Source);
    mkdirSync(extname(path) ? dirname(path) : path, { recursive: true });
    if (extname(path)) writeFileSync(path, 'content');
  }
  return root;
};

/** The cluster has one manager and two workers, or three managers if the stack asks only for managers. */
export const startStackSurvey = async (stack: SurveyedStack) => {
  const { services, attachments } = parse(stack);
  const mounts = services.flatMap(({ spec }) => listMounts(spec));
  const dir = mkdtempSync(join(tmpdir(), 'skep-survey-'));
  const swarm = await startStackSystem({
    hosts: 3,
    agentEnv: () => ({
      SKEP_AGENT_ALLOW: 'default,services:privileged,services:engine',
      SKEP_AGENT_HOST_ROOT: createHostRoot(dir, mounts),
    }),
  });
  const { system, cluster, host: manager } = swarm;
  const hosts = system.members.map(({ host }) => host);
  system.machines.world?.createTaskVolumes();
  system.machines.world?.placeByAddress();

  const { networks = [], secrets = [], configs = [] } = stack.needs;
  // Simulated engines lack the predefined network bridge.
  let text = stack.text.replaceAll('aarch64', 'x86_64').replace(/name: "?bridge"?/, 'name: outside');
  for (const Name of [...networks, 'outside'])
    await callDocker(manager, 'POST', '/networks/create', { Name, Driver: 'overlay', Attachable: true });
  for (const [kind, names] of Object.entries({ secrets, configs }))
    for (const Name of names)
      await callDocker(manager, 'POST', `/${kind}/create`, { Name, Data: btoa(Name) });
  // A simulated engine would create these volumes as local ones. It has no plugins, so NFS stands in for them.
  for (const { Source: Name, VolumeOptions } of mounts) {
    const { Name: driver = 'local', Options } = VolumeOptions?.DriverConfig ?? {};
    const DriverOpts = driver === 'local' ? Options : { type: 'nfs', o: 'addr=nas', device: ':/data' };
    for (const host of DriverOpts ? hosts : [])
      await callDocker(host, 'POST', '/volumes/create', { Name, DriverOpts });
  }

  if (/node\.role *== *manager/.test(text) && !/node\.role *== *worker/.test(text)) {
    const nodes = hosts.slice(1).map(({ hostname }) => hostname);
    expect((await swarm.perform('promoteNodes', { cluster, nodes })).failure).toBeNull();
  }
  // A label that a single replica needs is on one node, and any other is on all nodes.
  const namedHosts = new Set<string>();
  for (const { spec } of services)
    for (const constraint of spec.TaskTemplate?.Placement?.Constraints ?? []) {
      const [, hostname] = /^node\.hostname\s*[!=]=\s*(\S+)/.exec(constraint) ?? [];
      if (hostname) namedHosts.add(hostname);
      const [, key, value] = /^node\.labels\.(\S+?)\s*==\s*(\S+)/.exec(constraint) ?? [];
      const labelled = (spec.Mode?.Replicated?.Replicas ?? 1) === 1 ? [at(hosts, 1)] : hosts;
      for (const { ID, Spec, Description } of key ? await listNodes(manager) : [])
        if (labelled.some(({ hostname: name }) => name === Description.Hostname))
          await changeNode(manager, ID, () => ({ Labels: { ...Spec.Labels, [String(key)]: value } }));
    }
  for (const [index, name] of [...namedHosts].entries())
    text = text.replaceAll(name, at(hosts, 1 + (index % 2)).hostname);

  expect((await swarm.perform('updateCluster', { cluster, protection: 'FULL' })).failure).toBeNull();
  const permissions = ['service:privileged', 'service:engine'];
  const { key } = (await swarm.perform('createApiKey', { name: 'ci', role: 'ADMIN', permissions })).payload;

  /** @param tag replaces the tag of every image. */
  const deploy = async (tag: string | null, input: Fields = {}): Promise<Fields> => {
    const images = services.map(({ key: name, spec }) => [
      name,
      { image: `${spec.TaskTemplate?.ContainerSpec?.Image?.replace(/(?:@.*|:[^/]*)$/, '')}:${tag}` },
    ]);
    const version = /^version: *["']?([\d.]+)/m.exec(text)?.[1];
    const tags = JSON.stringify({ version, services: Object.fromEntries(images) });
    const { deployStack } = await system.as(key)(
      `mutation($input: DeployStackInput!) { deployStack(input: $input) {
        state failure { code ${findingFields} } warnings { code ${findingFields} }
      } }`,
      {
        input: {
          cluster,
          stack: stack.name,
          folder: stack.folder,
          files: [
            { name: 'stack.yml', content: text },
            ...(tag ? [{ name: 'tags.yml', content: tags }] : []),
          ],
          attachments,
          variables: Object.entries(stack.variables).map(([name, value]) => ({ name, value })),
          resolveImage: 'NEVER',
          waitSeconds: 110,
          ...input,
        },
      },
    );
    return deployStack;
  };

  return {
    ...swarm,
    key: key as string,
    deploy,
    listPinned: async (): Promise<string[]> =>
      (await swarm.engine.get('/services'))
        .map(({ Spec }: Fields) => Spec)
        .filter(({ Name, TaskTemplate }: Fields) =>
          TaskTemplate.Placement?.Constraints?.includes(`node.labels.skep.pin.${Name.toLowerCase()}==true`),
        )
        .map(({ Name }: Fields) => Name)
        .sort(),
    /** Returns the warnings and errors about services that are listed after their grace periods. */
    listLastingProblems: async (): Promise<string[]> => {
      const endMs = system.now().getTime() + lastingMs;
      await until(async () => system.now().getTime() > endMs, 'the grace periods have ended', 2 * lastingMs);
      await waitUntilIdle(system);
      const { problems } = await system.graphql('{ problems { kind severity subject { kind name } } }');
      return problems
        .filter(({ severity, subject }: Fields) => severity !== 'NOTE' && subject.kind === 'SERVICE')
        .map(({ kind, subject }: Fields) => `${kind} ${subject.name}`);
    },
    stop: async (): Promise<void> => {
      await system.stop();
      rmSync(dir, { recursive: true, force: true });
    },
  };
};
