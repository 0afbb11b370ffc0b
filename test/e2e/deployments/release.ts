// A release of the model's stack, and the stack file that describes it.
import { gracefulCommand } from '../../support/services.ts';

/**
 * `crashes` exits at once, `flaps` within the monitor time, and `unhealthy` fails its health check. `crashesLate` exits
 * after the monitor time, while a slow worker is still being monitored.
 */
type Behavior = 'good' | 'crashes' | 'flaps' | 'unhealthy' | 'crashesLate';

export type Release = {
  /** The service that publishes the port. A rename takes the port along. */
  webName: 'front' | 'edge';
  webVersion: number;
  behavior: Behavior;
  /** 0 is the image that the nodes have; 1 and 2 are tags in the private registry. */
  imageTag: 0 | 1 | 2;
  failureAction: 'pause' | 'continue' | 'rollback';
  parallelism: 0 | 1;
  workerVersion: number;
  workerReplicas: number;
  /** The host-mode port of the gateway, the only service on the nodes that are drained. */
  gatewayPort: number;
  /** The version of the periodic service, the one-shot and the service that a scheduler starts. */
  batchVersion: number;
  secret: string;
  config: string;
  job: { version: number; fails: boolean } | null;
};

export const firstRelease: Release = {
  webName: 'front',
  webVersion: 0,
  behavior: 'good',
  imageTag: 0,
  failureAction: 'pause',
  parallelism: 1,
  workerVersion: 0,
  workerReplicas: 1,
  gatewayPort: 100,
  batchVersion: 0,
  secret: 's0',
  config: 'c0',
  job: null,
};

export type StackOptions = { name: string; port: number; privateImage: string; monitorSeconds: number };

const commands: Readonly<Record<Behavior, readonly string[]>> = {
  good: gracefulCommand,
  crashes: ['sh', '-c', 'exit 1'],
  flaps: ['sh', '-c', 'sleep 0.5; exit 2'],
  unhealthy: gracefulCommand,
  crashesLate: ['sh', '-c', 'sleep 8; exit 4'],
};

export const isGoodRelease = ({ behavior, job }: Release): boolean => behavior === 'good' && !job?.fails;

export type ServiceDefinition = {
  image: string;
  command: readonly string[];
  environment: { VERSION: string };
  secrets?: string[];
  configs?: string[];
  ports?: { target: number; published?: number; mode?: 'host' }[];
  deploy: { replicas?: number } & Record<string, unknown>;
} & Record<string, unknown>;

export const listServiceDefinitions = (
  release: Release,
  { port, privateImage, monitorSeconds }: StackOptions,
): Record<string, ServiceDefinition> => {
  const { webName, webVersion, behavior, imageTag, failureAction, parallelism, job } = release;
  const monitor = `${monitorSeconds}s`;
  const common = { image: 'bb:1', stop_grace_period: '1s' };
  const placement = { constraints: ['node.role==manager'] };
  const defineBatch = (replicas: number, restart_policy: object): ServiceDefinition => ({
    ...common,
    command: ['sh', '-c', 'exit 0'],
    environment: { VERSION: String(release.batchVersion) },
    deploy: { placement, replicas, restart_policy, update_config: { monitor } },
  });
  const policies = {
    placement,
    // Crash loops end, so that the engine comes to rest after each step.
    restart_policy: { delay: '100ms', max_attempts: 1 },
    rollback_config: { monitor, parallelism: 0 },
  };
  return {
    [webName]: {
      ...common,
      ...(imageTag > 0 && { image: `${privateImage}:${imageTag}` }),
      command: commands[behavior],
      environment: { VERSION: String(webVersion) },
      ports: [{ published: port, target: 80 }],
      secrets: ['password'],
      ...(behavior === 'unhealthy' && { healthcheck: { test: 'exit 1', interval: '500ms', retries: 1 } }),
      deploy: {
        ...policies,
        replicas: 2,
        update_config: { monitor, parallelism, failure_action: failureAction },
      },
    },
    worker: {
      ...common,
      command: gracefulCommand,
      environment: { VERSION: String(release.workerVersion) },
      deploy: {
        ...policies,
        replicas: release.workerReplicas,
        update_config: { monitor: behavior === 'crashesLate' ? '35s' : monitor },
      },
    },
    gateway: {
      ...common,
      command: gracefulCommand,
      environment: { VERSION: '0' },
      ports: [{ target: release.gatewayPort, mode: 'host' }],
      configs: ['settings'],
      deploy: { replicas: 1, placement: { constraints: ['node.role==worker'] }, update_config: { monitor } },
    },
    cleanup: defineBatch(1, { delay: '24h' }),
    seed: defineBatch(1, { condition: 'none' }),
    backup: defineBatch(0, { condition: 'none' }),
    ...(job && {
      migrate: {
        ...common,
        command: ['sh', '-c', `sleep 0.5; exit ${job.fails ? 3 : 0}`],
        environment: { VERSION: String(job.version) },
        deploy: { mode: 'replicated-job', placement, restart_policy: { condition: 'none' } },
      },
    }),
  };
};

/** Returns the `files` and `attachments` of deployStack. */
export const toStackSource = (release: Release, options: StackOptions): Record<string, unknown> => {
  const file = {
    services: listServiceDefinitions(release, options),
    secrets: { password: { file: 'password.txt' } },
    configs: { settings: { file: 'settings.txt' } },
  };
  return {
    files: [{ name: 'stack.yml', content: JSON.stringify(file, null, 1) }],
    attachments: [
      { path: 'password.txt', content: release.secret },
      { path: 'settings.txt', content: release.config },
    ],
  };
};
