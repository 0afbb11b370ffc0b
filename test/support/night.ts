// A night in production, for pictures of the console: 50 simulated hosts, five stacks, a label that is gone and a node that is down.
import { setTimeout as delay } from 'node:timers/promises';
import { createHostUse, type HostUse } from './night-use.ts';
import { createPerform, type Perform, type Performed } from './perform.ts';
import { type Member, type System, startSystem } from './system.ts';

/** Enrolled at the same time. */
const batch = 10;

const say = 'while true; do echo GET /cart 201 17 ms; sleep 1; echo GET /item/902 200 11 ms; sleep 2; done';

type Wanted = { name: string; replicas?: number; version: string; port?: number; needs?: string };

/** As many services and tasks as the prototype has. */
const stacks: Readonly<Record<string, readonly Wanted[]>> = {
  shop: [
    { name: 'web', replicas: 6, version: '2.41.3', port: 443 },
    { name: 'checkout', replicas: 8, version: '5.8.1' },
    { name: 'cart', replicas: 6, version: '3.12.0' },
    { name: 'search', replicas: 8, version: '1.30.2' },
    { name: 'cache', replicas: 1, version: '7.4' },
    { name: 'api', replicas: 3, version: '2.41.3', needs: 'node.labels.disk == ssd' },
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

/** The text of a stack file. */
export const stackFile = (stack: string, services: readonly Wanted[]): string =>
  [
    'services:',
    ...services.flatMap(({ name, replicas, version, port, needs }) => [
      `  ${name}:`,
      `    image: 127.0.0.1:5000/${stack}/${name}:${version}`,
      `    command: [sh, -c, ${JSON.stringify(say)}]`,
      ...(port ? [`    ports: ["${port}:8080"]`] : []),
      '    networks: [data]',
      '    deploy:',
      replicas === undefined ? '      mode: global' : `      replicas: ${replicas}`,
      ...(needs ? [`      placement: { constraints: [${needs}] }`] : []),
      '      update_config: { parallelism: 1, delay: 10m, order: start-first }',
    ]),
    'networks:',
    '  data:',
  ].join('\n');

export const deployInput = (cluster: string, stack: string, services: readonly Wanted[]): object => ({
  cluster,
  stack,
  resolveImage: 'NEVER',
  waitSeconds: 120,
  files: [{ name: `${stack}.yaml`, content: stackFile(stack, services) }],
});

export type Night = {
  system: System;
  cluster: string;
  /** Names of hosts. */
  manager: string;
  down: string;
  stop(): Promise<void>;
};

/** Engines on a busy machine are silent now and then. */
const patient =
  (perform: Perform) =>
  async (...what: Parameters<Perform>): Promise<Performed> => {
    for (let tries = 1; ; tries += 1) {
      const done = await perform(...what);
      if (done.state !== 'REFUSED' && done.state !== 'FAILED') return done;
      if (tries === 5) throw new Error(`${what[0]}: ${JSON.stringify(done.failure)}`);
      await delay(2_000);
    }
  };
type Patient = ReturnType<typeof patient>;

/** @returns a name's own way to change things: the history says who did what */
const people = (system: System, admin: Patient): ((name: string) => Promise<Patient>) => {
  const known = new Map<string, Patient>();
  return async (name) => {
    const own = known.get(name);
    if (own) return own;
    const { payload } = await admin('createApiKey', { name, role: 'ADMIN' });
    const perform = patient(createPerform(system.server.url, payload.key));
    known.set(name, perform);
    return perform;
  };
};

const enrolAll = async (system: System, count: number): Promise<void> => {
  while (system.members.length < count) {
    const more = Math.min(batch, count - system.members.length);
    // One after the other: a host's number is how many there are.
    const hosts = [];
    for (let n = 0; n < more; n++) hosts.push(await system.machines.addHost());
    await Promise.all(hosts.map((host) => system.enrol(host)));
  }
};

const form = async (admin: Patient, members: readonly Member[], name: string): Promise<string> => {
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
 * @param count of hosts; the prototype has 50.
 * @param onEmpty is called while the server knows no host yet.
 */
export const startNight = async (
  count: number,
  onEmpty: (system: System) => Promise<void> = async () => undefined,
): Promise<Night> => {
  const uses: HostUse[] = Array.from({ length: count }, (_, index) => createHostUse(index));
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 2 },
    hosts: 0,
    prefix: 'w-',
    agentEnv: ({ index }) => ({ SKEP_AGENT_HOST_ROOT: uses[index - 1]?.path ?? '' }),
  });
  const tick = (): void => {
    for (const [index, use] of uses.entries()) use.pass(system.members[index]?.host);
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
    const perform = patient(createPerform(system.server.url, system.server.adminKey));
    const cluster = await form(perform, system.members, 'production');
    const as = people(system, perform);
    const nameOf = (index: number): string => system.members[index]?.host.hostname ?? '';
    const labelled = [nameOf(8), nameOf(9)];
    const platform = await as('platform');
    const pipeline = await as('release pipeline');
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
      await pipeline('deployStack', { ...deployInput(cluster, stack, services), reason: 'Release 88' });
    await platform('drainNodes', { cluster, nodes: [nameOf(22)], reason: 'kernel update' });
    const lost = system.members[16];
    await lost?.host.powerOff();
    await lost?.agent.stop();
    await platform('updateNodeLabels', { ...ssd, remove: ['disk'], reason: 'relabel after disk swap' });
    const shop = stacks.shop?.map((one) => (one.name === 'web' ? { ...one, version: '2.42.0' } : one)) ?? [];
    await pipeline('deployStack', {
      ...deployInput(cluster, 'shop', shop),
      detach: true,
      reason: 'Release 2.42: faster search',
    });
    tick();
    // Usage is a difference of two readings.
    await delay(2_000);
    tick();
    return { system, cluster, manager: nameOf(1), down: nameOf(16), stop };
  } catch (error) {
    await stop();
    throw error;
  }
};
