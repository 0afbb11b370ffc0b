// A release of the model's stack, and the stack file that describes it.
import { gracefulCommand } from '../../support/services.ts';

/** `crashes` exits at once, `flaps` within the monitor time, and `unhealthy` fails its health check. */
export type Behavior = 'good' | 'crashes' | 'flaps' | 'unhealthy';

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
  secret: string;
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
  secret: 's0',
  job: null,
};

export type StackOptions = { name: string; port: number; privateImage: string; monitorSeconds: number };

const commands: Readonly<Record<Behavior, readonly string[]>> = {
  good: gracefulCommand,
  crashes: ['sh', '-c', 'exit 1'],
  flaps: ['sh', '-c', 'sleep 0.5; exit 2'],
  unhealthy: gracefulCommand,
};

export const isGoodRelease = ({ behavior, job }: Release): boolean => behavior === 'good' && !job?.fails;

export type ServiceDefinition = {
  image: string;
  command: readonly string[];
  environment: { VERSION: string };
  secrets?: string[];
  deploy: { replicas?: number } & Record<string, unknown>;
} & Record<string, unknown>;

export const listServiceDefinitions = (
  release: Release,
  { port, privateImage, monitorSeconds }: StackOptions,
): Record<string, ServiceDefinition> => {
  const { webName, webVersion, behavior, imageTag, failureAction, parallelism, job } = release;
  const monitor = `${monitorSeconds}s`;
  const common = { image: 'bb:1', stop_grace_period: '1s' };
  const policies = {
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
      ports: [`${port}:80`],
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
      deploy: { ...policies, replicas: 1, update_config: { monitor } },
    },
    ...(job && {
      migrate: {
        ...common,
        command: ['sh', '-c', `sleep 0.5; exit ${job.fails ? 3 : 0}`],
        environment: { VERSION: String(job.version) },
        deploy: { mode: 'replicated-job', restart_policy: { condition: 'none' } },
      },
    }),
  };
};

/** Returns the `files` and `attachments` of deployStack. */
export const toStackSource = (release: Release, options: StackOptions): Record<string, unknown> => {
  const file = {
    services: listServiceDefinitions(release, options),
    secrets: { password: { file: 'password.txt' } },
  };
  return {
    files: [{ name: 'stack.yml', content: JSON.stringify(file, null, 1) }],
    attachments: [{ path: 'password.txt', content: release.secret }],
  };
};
