// The services that must survive the patching of every machine. Each answers HTTP on port 8080.
import type { LabHost } from '../../../lab/host.ts';
import { callDocker } from '../docker.ts';
import { createService, type EngineTask, listTasks, removeServices } from '../services.ts';
import { until } from '../until.ts';

export const networkName = 'shop';
export const statelessServices = ['web', 'api', 'single', 'monitor'] as const;
export const databaseService = 'db';

const second = 1e9;

/** Writes its page only if there is none, so the database answers with the id of the task that created its volume. */
const toServerCommand = (startSeconds: number): string[] => [
  'sh',
  '-c',
  `trap 'exit 0' TERM; busybox mkdir -p /www; [ -e /www/index.html ] || hostname > /www/index.html
  sleep ${startSeconds}; httpd -f -p 8080 -h /www & wait`,
];

const healthCheck = {
  Test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:8080/'],
  Interval: 3 * second,
  Timeout: 20 * second,
  StartPeriod: 120 * second,
};

export type Workload = {
  /** Returns the running tasks of a service, as the engine reports them. */
  listRunning(service: string): Promise<EngineTask[]>;
  /** Returns the spec of each service, by name. */
  readSpecs(): Promise<Record<string, unknown>>;
  remove(): Promise<void>;
};

/**
 * Creates the services with the Engine API and waits until they run.
 * @param client the host that gets no tasks.
 * @param nodeCount the number of the other hosts.
 */
export const startWorkload = async (
  manager: LabHost,
  client: LabHost,
  nodeCount: number,
): Promise<Workload> => {
  const startSeconds = 4;
  const definitions = [
    { name: 'web', count: nodeCount },
    { name: 'api', count: 2 },
    { name: 'single', count: 1, updateConfig: { Order: 'start-first', Parallelism: 1 } },
    { name: 'monitor', count: nodeCount, mode: { Global: {} } },
    { name: databaseService, count: 1, mounts: [{ Type: 'volume', Source: 'data', Target: '/www' }] },
  ];
  const ids = new Map<string, string>();
  for (const { name, count, updateConfig, mode, mounts } of definitions) {
    const id = await createService(manager, {
      name,
      command: toServerCommand(startSeconds),
      replicas: count,
      container: { Healthcheck: healthCheck, ...(mounts && { Mounts: mounts }) },
      template: {
        Networks: [{ Target: networkName }],
        Placement: { Constraints: [`node.hostname!=${client.hostname}`] },
      },
      endpoint: { Mode: 'dnsrr' },
      ...(mode && { mode }),
      ...(updateConfig && { updateConfig }),
    });
    ids.set(name, id);
  }
  const listRunning = async (service: string): Promise<EngineTask[]> =>
    (await listTasks(manager)).filter(
      ({ ServiceID, Status, DesiredState }) =>
        ServiceID === ids.get(service) && Status.State === 'running' && DesiredState === 'running',
    );
  for (const { name, count } of definitions)
    await until(async () => (await listRunning(name)).length === count, `${name} runs`, 120_000);
  return {
    listRunning,
    readSpecs: async () =>
      Object.fromEntries(
        (await callDocker<{ Spec: { Name: string } }[]>(manager, 'GET', '/services')).map(({ Spec }) => [
          Spec.Name,
          Spec,
        ]),
      ),
    remove: async () => {
      await removeServices(manager);
      await until(
        async () => (await listTasks(manager)).every(({ ServiceID }) => !ServiceID),
        'the tasks are gone',
        120_000,
      );
    },
  };
};
