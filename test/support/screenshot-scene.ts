// A production scene for screenshots of the console: simulated hosts, six stacks, a removed label and a drained
// node.

import { setTimeout as delay } from 'node:timers/promises';
import { createSimulatedUsage, type SimulatedUsage } from '../../lab/simulated/usage.ts';
import { queryDatabase } from './database.ts';
import { createPerform, type Perform, type PerformResult } from './perform.ts';
import { type Member, type System, startSystem } from './system.ts';

/** The number of hosts that enrol concurrently. */
const enrolBatchSize = 10;

const logScript =
  'while true; do echo GET /cart 201 17 ms; sleep 1; echo GET /item/902 200 11 ms; sleep 2; done';

type SceneService = {
  name: string;
  replicas?: number;
  version: string;
  image?: string;
  port?: number;
  constraint?: string;
  domain?: string;
  volume?: string;
};
type SceneStacks = Readonly<Record<string, readonly SceneService[]>>;

const stacks: SceneStacks = {
  edge: [{ name: 'proxy', image: 'traefik', version: '3.6', port: 443 }],
  monitoring: [
    { name: 'prometheus', replicas: 1, version: '2.53', volume: 'metrics' },
    { name: 'grafana', replicas: 1, version: '11.2', port: 3000 },
    { name: 'promtail', version: '2.9' },
  ],
  billing: [
    { name: 'ledger', replicas: 3, version: '88' },
    { name: 'invoices', replicas: 2, version: '88' },
  ],
  media: [
    { name: 'upload', replicas: 2, version: '0.22.4' },
    { name: 'transcode', replicas: 12, version: '4.0.1' },
  ],
  search: [
    { name: 'api', replicas: 4, version: '1.30.2' },
    { name: 'indexer', replicas: 2, version: '1.30.2', constraint: 'node.labels.disk == ssd' },
  ],
  shop: [
    { name: 'web', replicas: 6, version: '2.41.3', domain: 'shop.example.com' },
    { name: 'checkout', replicas: 4, version: '5.8.1', domain: 'pay.example.com', port: 8443 },
    { name: 'cart', replicas: 3, version: '3.12.0' },
    { name: 'db', image: 'postgres', replicas: 1, version: '16', volume: 'pgdata' },
  ],
};

export const longStack = 'customer_portal_preproduction_eu';
export const longService = 'notification_dispatch_worker';
const longStacks: SceneStacks = {
  [longStack]: [
    {
      name: longService,
      replicas: 1,
      version: '9f2c1d7e4b8a6f3c5d0e1a2b7c4d8e6f0a3b5c9d',
      domain: 'notifications.customerportal.preproduction.eucentral.example.com',
      volume: 'undelivered_notification_attachments',
    },
  ],
};

const formatStackFile = (stack: string, services: readonly SceneService[]): string =>
  [
    'services:',
    ...services.flatMap(({ name, image = name, replicas, version, port, constraint, domain, volume }) => [
      `  ${name}:`,
      `    image: 127.0.0.1:5000/${stack}/${image}:${version}`,
      `    command: [sh, -c, ${JSON.stringify(logScript)}]`,
      ...(port ? [`    ports: ["${port}:8080"]`] : []),
      ...(volume ? [`    volumes: ["${volume}:/data"]`] : []),
      '    networks: [data]',
      '    deploy:',
      replicas === undefined ? '      mode: global' : `      replicas: ${replicas}`,
      ...(constraint ? [`      placement: { constraints: [${constraint}] }`] : []),
      ...(domain ? [`      labels: ['traefik.http.routers.${name}.rule=Host("${domain}")']`] : []),
      '      update_config: { parallelism: 1, monitor: 1s }',
    ]),
    'networks:',
    '  data:',
    `volumes: { ${services.flatMap(({ volume }) => (volume ? `${volume}: {}` : [])).join(', ')} }`,
  ].join('\n');

const createDeployInput = (cluster: string, stack: string, services: readonly SceneService[]): object => ({
  cluster,
  stack,
  resolveImage: 'NEVER',
  waitSeconds: 120,
  files: [{ name: `${stack}.yaml`, content: formatStackFile(stack, services) }],
});

export type ScreenshotScene = {
  system: System;
  cluster: string;
  /** `manager` and `down` are hostnames. */
  manager: string;
  down: string;
  stop(): Promise<void>;
};

/** Retries an operation, because engines on a busy machine sometimes do not respond. */
const withRetries =
  (perform: Perform) =>
  async (...args: Parameters<Perform>): Promise<PerformResult> => {
    for (let attempt = 1; ; attempt += 1) {
      const result = await perform(...args);
      if (result.state !== 'REFUSED' && result.state !== 'FAILED') return result;
      if (attempt === 5) throw new Error(`${args[0]}: ${JSON.stringify(result.failure)}`);
      await delay(2_000);
    }
  };
type RetryingPerform = ReturnType<typeof withRetries>;

/**
 * @returns a function that provides a `Perform` with its own API key for each name, so that the audit log
 * shows who did what.
 */
const createPerformAs = (
  system: System,
  admin: RetryingPerform,
): ((name: string) => Promise<RetryingPerform>) => {
  const performByName = new Map<string, RetryingPerform>();
  return async (name) => {
    const cached = performByName.get(name);
    if (cached) return cached;
    const { payload } = await admin('createApiKey', { name, role: 'ADMIN' });
    const perform = withRetries(createPerform(system.server.url, payload.key));
    performByName.set(name, perform);
    return perform;
  };
};

/** No real cluster has all its stacks deployed in the same minute. */
const backdateDeployments = async (system: System): Promise<void> => {
  const hoursByStack = { edge: 530, monitoring: 210, billing: 50, media: 5, search: 22, shop: 0.2 };
  for (const [stack, hours] of Object.entries(hoursByStack))
    await queryDatabase(
      system.dir,
      'UPDATE "Version" SET "createdAt" = ? WHERE "name" = ?',
      new Date(Date.now() - hours * 3_600_000).toISOString(),
      stack,
    );
};

const enrolAll = async (system: System, count: number): Promise<void> => {
  while (system.members.length < count) {
    const batchSize = Math.min(enrolBatchSize, count - system.members.length);
    // Hosts are added sequentially, because a host's number is derived from the current count.
    const hosts = [];
    for (let n = 0; n < batchSize; n++) hosts.push(await system.machines.addHost());
    await Promise.all(hosts.map((host) => system.enrol(host)));
  }
};

const formCluster = async (
  admin: RetryingPerform,
  members: readonly Member[],
  name: string,
): Promise<string> => {
  const [first, ...others] = members.map(({ hostId }) => hostId);
  const init = await admin('initCluster', { host: first, name, reason: 'the new cluster' });
  const cluster: string = init.clusterId.id;
  const join = (hosts: readonly string[], role: string) =>
    hosts.length > 0 &&
    admin('joinHosts', {
      cluster,
      role,
      waitSeconds: 120,
      reason: 'more room',
      hosts: hosts.map((host) => ({ host })),
    });
  await join(others.slice(0, 2), 'MANAGER');
  await join(others.slice(2), 'WORKER');
  return cluster;
};

/**
 * @param count the number of hosts, at least 7.
 * @param isWorstCase adds long names, many stacks and a node that is down.
 * @param onEmpty is called before any host is enrolled.
 */
export const startScreenshotScene = async (
  count: number,
  isWorstCase: boolean,
  onEmpty: (system: System) => Promise<void> = async () => undefined,
): Promise<ScreenshotScene> => {
  const usages: SimulatedUsage[] = Array.from({ length: count }, (_, index) => createSimulatedUsage(index));
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 1 },
    hosts: 0,
    prefix: isWorstCase ? 'swarm-production-eu-central-general-' : 'node-',
    agentEnv: ({ index }) => ({ SKEP_AGENT_HOST_ROOT: usages[index - 1]?.path ?? '' }),
  });
  const tick = (): void => {
    for (const engine of system.machines.world?.engines() ?? []) usages[engine.index - 1]?.tick(engine);
  };
  const timer = setInterval(tick, 3_000);
  const stop = async (): Promise<void> => {
    clearInterval(timer);
    await system.stop();
  };
  try {
    await onEmpty(system);
    await enrolAll(system, count);
    tick();
    const perform = withRetries(createPerform(system.server.url, system.server.adminKey));
    const cluster = await formCluster(
      perform,
      system.members,
      isWorstCase ? 'production-eu-central-frankfurt' : 'production',
    );
    const performAs = createPerformAs(system, perform);
    const getHostname = (index: number): string => system.members[index]?.host.hostname ?? '';
    const labelled = [getHostname(3), getHostname(4)];
    const platform = await performAs('platform');
    const pipeline = await performAs(isWorstCase ? 'release.pipeline.customer.portal' : 'release pipeline');
    for (const [index, zone] of ['a', 'b', 'c'].entries())
      await platform('updateNodeLabels', {
        cluster,
        reason: 'spread over zones',
        nodes: system.members.filter((_, at) => at % 3 === index).map(({ host }) => host.hostname),
        set: [{ key: 'zone', value: zone }],
      });
    await platform('saveRegistryCredentials', {
      cluster,
      registry: 'private.test',
      username: 'ci',
      password: 'right',
    });
    const ssd = { cluster, nodes: labelled };
    await platform('updateNodeLabels', {
      ...ssd,
      reason: 'these have fast disks',
      set: [{ key: 'disk', value: 'ssd' }],
    });
    await platform('drainNodes', { cluster, nodes: [getHostname(5)], reason: 'kernel update' });
    const authors = [platform, platform, await performAs('maria'), pipeline, await performAs('jonas')];
    for (const [index, [stack, services]] of Object.entries({
      ...stacks,
      ...(isWorstCase && longStacks),
    }).entries())
      await (authors[index] ?? pipeline)('deployStack', {
        ...createDeployInput(cluster, stack, services),
        reason: 'Release 88',
      });
    if (isWorstCase) {
      system.machines.world
        ?.engines()[0]
        ?.disk.volumes.set(`${longStack}_attachments_before_migration`, { bytes: 2 ** 30 });
      for (const mutation of ['createSecret', 'createConfig'])
        await platform(mutation, { cluster, name: `${longStack}_${longService}`, value: 'a' });
      for (let number = 1; number <= 20; number++)
        await pipeline('deployStack', {
          ...createDeployInput(cluster, `preview-${number}`, [{ name: 'web', replicas: 1, version: '1' }]),
          detach: true,
        });
      await system.members[6]?.host.powerOff();
      await system.members[6]?.agent.stop();
    }
    await platform('updateNodeLabels', { ...ssd, remove: ['disk'], reason: 'relabel after disk swap' });
    const shop =
      stacks.shop?.map((service) => (service.name === 'web' ? { ...service, version: '2.42.0' } : service)) ??
      [];
    await pipeline('deployStack', {
      ...createDeployInput(cluster, 'shop', shop),
      detach: true,
      reason: 'Release 2.42: faster search',
    });
    if (!isWorstCase) await backdateDeployments(system);
    tick();
    // Usage is the difference between two readings.
    await delay(2_000);
    tick();
    return { system, cluster, manager: getHostname(1), down: getHostname(6), stop };
  } catch (error) {
    await stop();
    throw error;
  }
};
