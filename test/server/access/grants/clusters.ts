// Two clusters with stacks whose names, values, logs and configs contain markers. Any response can be searched for them.
import { at } from '../../../support/at.ts';
import { signIn } from '../../../support/console-session.ts';
import { callDocker } from '../../../support/docker.ts';
import { createPerform, type PerformResult } from '../../../support/perform.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import type { ClusterObjects } from '../mutation-inputs.ts';
import { password } from './clients.ts';
import { type ExecProxy, startExecProxy } from './exec-proxy.ts';
import type { Place } from './model.ts';

export type MarkerKind = 'cluster' | 'name' | 'env' | 'log' | 'config' | 'secret';
export type Marker = { kind: MarkerKind; text: string; place: Place };

/** The objects of one stack, or those of no stack. */
export type StackObjects = {
  cluster: string;
  stack: string | null;
  /** Each marker of this place is its kind followed by this tag. */
  tag: string;
  service: string;
  serviceId: string;
  network: string;
  networkId: string;
  config: string;
  secret: string;
  operation: string;
  silence: string;
  problem: string;
};

const stacksByCluster = [
  ['shop', 'shop-pr1', 'shop-x_y', 'zebra', null],
  ['shop', 'zebra', null],
];

export const succeed = async (
  { server }: System,
  mutation: string,
  input: Record<string, unknown>,
): Promise<PerformResult> => {
  const operation = await createPerform(server.url, server.adminKey)(mutation, {
    ...input,
    waitSeconds: 120,
  });
  if (operation.state !== 'SUCCEEDED') throw new Error(`${mutation}: ${JSON.stringify(operation)}`);
  return operation;
};

/** Starts a system with two clusters of one node each. */
export const startClusters = async (): Promise<{ system: System; clusterIds: string[] }> => {
  const proxies: ExecProxy[] = [];
  const system = await startSystem({
    engines: { kind: 'simulated', version: '29.0', speed: 10 },
    hosts: 2,
    agentEnv: (host) => {
      const proxy = startExecProxy(host);
      proxies.push(proxy);
      return { SKEP_AGENT_ALLOW: 'default,services,exec', SKEP_AGENT_DOCKER_SOCKET: proxy.path };
    },
  });
  const stop = async (): Promise<void> => {
    await system.stop();
    for (const proxy of proxies) proxy.close();
  };
  const clusterIds: string[] = [];
  for (const [index, { hostId, host }] of system.members.entries()) {
    const input = { host: hostId, name: `cluster_${index}_`, advertiseAddr: host.address };
    clusterIds.push((await succeed(system, 'initCluster', input)).clusterId.id);
  }
  return { system: { ...system, stop }, clusterIds };
};

/** The quotes keep the marker of the log out of the command. */
const toCommand = (tag: string): string[] => ['sh', '-c', `echo lo''g${tag}; sleep 86400`];

export const toDeployment = ({ cluster, stack, tag }: Place & { tag: string }, revision: number) => {
  const name = `name${tag}`;
  const service = {
    image: 'bb:1',
    entrypoint: toCommand(tag),
    environment: { VALUE: `env${tag}${revision}` },
    stop_grace_period: '10ms',
    deploy: { update_config: { monitor: '10ms' } },
    networks: [name],
    configs: [name],
    secrets: [name],
    volumes: [`${name}:/data`],
  };
  const content = JSON.stringify({
    services: { [name]: service },
    networks: { [name]: {} },
    volumes: { [name]: {} },
    configs: { [name]: { file: 'config.txt' } },
    secrets: { [name]: { file: 'secret.txt' } },
  });
  return {
    cluster,
    stack,
    files: [{ name: 'stack.yml', content }],
    attachments: ['config', 'secret'].map((kind) => ({ path: `${kind}.txt`, content: `${kind}${tag}` })),
    resolveImage: 'NEVER',
  };
};

/** Creates a service and changes it once. @returns the operation of the change */
const deployTwice = async (system: System, place: Place & { tag: string }): Promise<PerformResult> => {
  const { cluster, stack, tag } = place;
  if (stack !== null) {
    await succeed(system, 'deployStack', toDeployment(place, 1));
    return succeed(system, 'deployStack', toDeployment(place, 2));
  }
  const name = `name${tag}`;
  await succeed(system, 'createNetwork', { cluster, name });
  await succeed(system, 'createConfig', { cluster, name, value: `config${tag}` });
  await succeed(system, 'createSecret', { cluster, name, value: `secret${tag}` });
  await succeed(system, 'createService', {
    cluster,
    name,
    image: 'bb:1',
    command: toCommand(tag),
    env: [{ name: 'VALUE', value: `env${tag}1` }],
    mounts: [{ type: 'VOLUME', source: name, target: '/data' }],
    stopGraceSeconds: 0.01,
    updateConfig: { monitorSeconds: 0.01 },
  });
  const setEnv = [{ name: 'VALUE', value: `env${tag}2` }];
  return succeed(system, 'updateService', { cluster, service: name, setEnv });
};

export const createStackObjects = async (
  system: System,
  { host }: Member,
  place: Pick<StackObjects, 'cluster' | 'stack' | 'tag'>,
): Promise<StackObjects> => {
  const { cluster, stack, tag } = place;
  const { id: operation } = await deployTwice(system, place);
  const name = `${stack === null ? '' : `${stack}_`}name${tag}`;
  const engine = system.machines.world?.engines().find(({ socketPath }) => socketPath === host.socketPath);
  engine?.disk.volumes.set(name, { bytes: 0 });
  const outsideVolume = `outside-name${tag}`;
  if (stack !== null)
    await succeed(system, 'approveStack', {
      cluster,
      stack,
      resources: [{ kind: 'VOLUME', name: outsideVolume }],
    });
  // No node satisfies this constraint, so every place has a problem.
  const stuck = await callDocker<{ ID: string }>(host, 'POST', '/services/create', {
    Name: `${name}stuck`,
    Labels: stack === null ? {} : { 'com.docker.stack.namespace': stack },
    TaskTemplate: {
      ContainerSpec: { Image: 'bb:1', Mounts: [{ Type: 'volume', Source: outsideVolume, Target: '/data' }] },
      Placement: { Constraints: ['node.labels.no==such'] },
    },
  });
  const silence = await succeed(system, 'createSilence', { cluster, stack, seconds: 86_400, reason: name });
  return {
    ...place,
    service: name,
    serviceId: (await callDocker<{ ID: string }>(host, 'GET', `/services/${name}`)).ID,
    network: name,
    networkId: (await callDocker<{ Id: string }>(host, 'GET', `/networks/${name}`)).Id,
    config: name,
    secret: name,
    operation,
    silence: silence.payload.silence.id,
    problem: `service:${stuck.ID}`,
  };
};

export const createAllStackObjects = async (
  system: System,
  clusterIds: readonly string[],
): Promise<StackObjects[]> => {
  const places = await Promise.all(
    stacksByCluster.flatMap((stacks, index) =>
      stacks.map((stack, position) =>
        createStackObjects(system, at(system.members, index), {
          cluster: at(clusterIds, index),
          stack,
          tag: `-c${index}s${position}-x`,
        }),
      ),
    ),
  );
  await until(async () => {
    const text = JSON.stringify(await system.graphql('{ problems { summary subject { name } } }'));
    return places.every(({ service }) => text.includes(`${service}stuck`));
  }, 'every place has a problem');
  return places;
};

/** @param receiverUrl receives the deliveries of the webhook and the channel. */
export const createClusterObjects = async (
  system: System,
  cluster: string,
  index: number,
  receiverUrl: string,
): Promise<ClusterObjects> => {
  const { hostId, host } = at(system.members, index);
  const name = `whole-c${index}-x`;
  const clusters = [cluster];
  const node = (await callDocker<{ ID: string }[]>(host, 'GET', '/nodes'))[0]?.ID ?? '';
  const labelled = await succeed(system, 'updateNodeLabels', { nodes: [node], set: [{ key: name }] });
  const { key, apiKey } = (await succeed(system, 'createApiKey', { name, role: 'VIEWER', clusters })).payload;
  await signIn(system.server, { key });
  const { sessions } = await system.as(key)('{ sessions { id } }');
  const account = await succeed(system, 'createAccount', { name, password, role: 'VIEWER', clusters });
  const receiver = { name, url: receiverUrl, clusters };
  const { webhook } = (await succeed(system, 'createWebhook', { ...receiver, alarms: ['NODE_DOWN'] }))
    .payload;
  const channel = await succeed(system, 'createNotificationChannel', {
    ...receiver,
    name: `${name}-chat`,
    type: 'SLACK',
  });
  const silence = await succeed(system, 'createSilence', { cluster, node, seconds: 86_400, reason: name });
  await succeed(system, 'saveRegistryCredentials', { cluster, registry: 'x.test', username: name, password });
  await succeed(system, 'applyFleet', {
    document: `{skepFleet: 1, cluster: ${cluster}, nodes: [{host: ${hostId}, role: manager}]}`,
  });
  return {
    cluster,
    host: hostId,
    node,
    operation: labelled.id,
    key: apiKey.id,
    session: sessions[0].id,
    account: account.targets[0].id,
    webhook: webhook.id,
    delivery: (await succeed(system, 'testWebhook', { id: webhook.id })).payload.delivery.id,
    channel: channel.payload.channel.id,
    silence: silence.payload.silence.id,
  };
};

export const listMarkers = (
  clusters: readonly ClusterObjects[],
  places: readonly StackObjects[],
): Marker[] => [
  ...clusters.flatMap(({ cluster, host: _, node, ...ids }, index): Marker[] => {
    const place = { cluster, stack: null };
    return [
      ...[cluster, `cluster_${index}_`, node].map((text): Marker => ({ kind: 'cluster', text, place })),
      ...[`whole-c${index}-x`, ...Object.values(ids)].map((text): Marker => ({ kind: 'name', text, place })),
    ];
  }),
  ...places.flatMap((place): Marker[] => [
    ...(['name', 'env', 'log', 'config', 'secret'] as const).map((kind) => ({
      kind,
      text: `${kind}${place.tag}`,
      place,
    })),
    ...[place.serviceId, place.networkId, place.operation, place.silence].map(
      (text): Marker => ({ kind: 'name', text, place }),
    ),
  ]),
];
