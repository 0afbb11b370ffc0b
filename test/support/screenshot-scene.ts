// A production scene for screenshots of the console: 50 simulated hosts, five stacks, a removed label and a
// node that is down.
import { setTimeout as delay } from 'node:timers/promises';
import { createPerform, type Perform, type PerformResult } from './perform.ts';
import { createSimulatedUsage, type SimulatedUsage } from './screenshot-usage.ts';
import { type Member, type System, startSystem } from './system.ts';

/** The number of hosts that enrol concurrently. */
const enrolBatchSize = 10;

const logScript =
  'while true; do echo GET /cart 201 17 ms; sleep 1; echo GET /item/902 200 11 ms; sleep 2; done';

type SceneService = { name: string; replicas?: number; version: string; port?: number; constraint?: string };

/** The numbers of services and tasks match the design prototype. */
const stacks: Readonly<Record<string, readonly SceneService[]>> = {
  shop: [
    { name: 'web', replicas: 6, version: '2.41.3', port: 443 },
    { name: 'checkout', replicas: 8, version: '5.8.1' },
    { name: 'cart', replicas: 6, version: '3.12.0' },
    { name: 'search', replicas: 8, version: '1.30.2' },
    { name: 'cache', replicas: 1, version: '7.4' },
    { name: 'api', replicas: 3, version: '2.41.3', constraint: 'node.labels.disk == ssd' },
  ],
  media: [
    { name: 'thumbs', replicas: 4, version: '1.9.0' },
    { name: 'upload', replicas: 12, version: '0.22.4' },
    { name: 'transcode', replicas: 60, version: '4.0.1' },
  ],
  billing: [
    { name: 'ledger', replicas: 3, version: '88' },
    { name: 'invoices', replicas: 2, version: '88' },
    { name: 'mail', replicas: 2, version: '12' },
  ],
  edge: [{ name: 'proxy', version: '3.6', port: 80 }],
  watch: [
    { name: 'metrics', replicas: 1, version: '2.53' },
    { name: 'dashboards', replicas: 1, version: '11.2', port: 3000 },
    { name: 'log-shipper', version: '2.9' },
  ],
};

export const formatStackFile = (stack: string, services: readonly SceneService[]): string =>
  [
    'services:',
    ...services.flatMap(({ name, replicas, version, port, constraint }) => [
      `  ${name}:`,
      `    image: 127.0.0.1:5000/${stack}/${name}:${version}`,
      `    command: [sh, -c, ${JSON.stringify(logScript)}]`,
      ...(port ? [`    ports: ["${port}:8080"]`] : []),
      '    networks: [data]',
      '    deploy:',
      replicas === undefined ? '      mode: global' : `      replicas: ${replicas}`,
      ...(constraint ? [`      placement: { constraints: [${constraint}] }`] : []),
      '      update_config: { parallelism: 1, delay: 10m, order: start-first }',
    ]),
    'networks:',
    '  data:',
  ].join('\n');

export const createDeployInput = (
  cluster: string,
  stack: string,
  services: readonly SceneService[],
): object => ({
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
 * @param count the number of hosts; the prototype has 50.
 * @param onEmpty is called before any host is enrolled.
 */
export const startScreenshotScene = async (
  count: number,
  onEmpty: (system: System) => Promise<void> = async () => undefined,
): Promise<ScreenshotScene> => {
  const usages: SimulatedUsage[] = Array.from({ length: count }, (_, index) => createSimulatedUsage(index));
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 2 },
    hosts: 0,
    prefix: 'w-',
    agentEnv: ({ index }) => ({ SKEP_AGENT_HOST_ROOT: usages[index - 1]?.path ?? '' }),
  });
  const tick = (): void => {
    for (const [index, usage] of usages.entries()) usage.tick(system.members[index]?.host);
  };
  const timer = setInterval(tick, 10_000);
  const stop = async (): Promise<void> => {
    clearInterval(timer);
    await system.stop();
  };
  try {
    await onEmpty(system);
    await enrolAll(system, count);
    tick();
    const perform = withRetries(createPerform(system.server.url, system.server.adminKey));
    const cluster = await formCluster(perform, system.members, 'production');
    const performAs = createPerformAs(system, perform);
    const getHostname = (index: number): string => system.members[index]?.host.hostname ?? '';
    const labelled = [getHostname(8), getHostname(9)];
    const platform = await performAs('platform');
    const pipeline = await performAs('release pipeline');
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
    for (const [stack, services] of Object.entries(stacks))
      await pipeline('deployStack', { ...createDeployInput(cluster, stack, services), reason: 'Release 88' });
    await platform('drainNodes', { cluster, nodes: [getHostname(22)], reason: 'kernel update' });
    const lost = system.members[16];
    await lost?.host.powerOff();
    await lost?.agent.stop();
    await platform('updateNodeLabels', { ...ssd, remove: ['disk'], reason: 'relabel after disk swap' });
    const shop =
      stacks.shop?.map((service) => (service.name === 'web' ? { ...service, version: '2.42.0' } : service)) ??
      [];
    await pipeline('deployStack', {
      ...createDeployInput(cluster, 'shop', shop),
      detach: true,
      reason: 'Release 2.42: faster search',
    });
    tick();
    // Usage is the difference between two readings.
    await delay(2_000);
    tick();
    return { system, cluster, manager: getHostname(1), down: getHostname(16), stop };
  } catch (error) {
    await stop();
    throw error;
  }
};
