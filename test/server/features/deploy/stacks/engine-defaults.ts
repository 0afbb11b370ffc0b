// Simulates the defaults that an engine adds to a service spec, as `docker service inspect` shows them.

const defaultUpdateConfig = { FailureAction: 'pause', Monitor: 5e9, MaxFailureRatio: 0, Order: 'stop-first' };
const withUpdateDefaults = (config: any): any => ({
  ...defaultUpdateConfig,
  ...Object.fromEntries(Object.entries(config ?? { Parallelism: 1 }).filter(([, value]) => value !== '')),
});

const withIds = (kind: string, files: any[] = []) =>
  files.map((file) => ({ ...file, [`${kind}ID`]: file[`${kind}Name`] }));

/** Returns the spec as the engine would show it, using names in place of ids. */
export const withEngineDefaults = (spec: any): any => {
  const { TaskTemplate: task, Mode, EndpointSpec } = spec;
  const container = task.ContainerSpec;
  return {
    ...spec,
    TaskTemplate: {
      ...task,
      ContainerSpec: {
        StopGracePeriod: 1e10,
        DNSConfig: {},
        Isolation: 'default',
        ...container,
        ...(container.Mounts && {
          Mounts: container.Mounts.map(({ Consistency: _, ...mount }: any) => mount),
        }),
        ...(container.Secrets && { Secrets: withIds('Secret', container.Secrets) }),
        ...(container.Configs && { Configs: withIds('Config', container.Configs) }),
        Privileges: { NoNewPrivileges: false, ...container.Privileges },
      },
      RestartPolicy: { Condition: 'any', Delay: 5e9, MaxAttempts: 0, ...task.RestartPolicy },
      ForceUpdate: 0,
      Runtime: 'container',
    },
    Mode: {
      ...Mode,
      ...(Mode.Replicated && { Replicated: { Replicas: 1, ...Mode.Replicated } }),
      ...(Mode.ReplicatedJob && {
        ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1, ...Mode.ReplicatedJob },
      }),
    },
    UpdateConfig: withUpdateDefaults(spec.UpdateConfig),
    RollbackConfig: withUpdateDefaults(spec.RollbackConfig),
    EndpointSpec: {
      Mode: 'vip',
      ...EndpointSpec,
      ...(EndpointSpec.Ports && {
        Ports: EndpointSpec.Ports.map((port: object) => ({
          Protocol: 'tcp',
          PublishMode: 'ingress',
          ...port,
        })),
      }),
    },
  };
};
