// Schemas for the engine's responses. They validate only the fields that the agent reads.
import * as z from 'zod/mini';

// zod's record leaves out a key named __proto__, which swarm takes as a label like any other: writing the spec back
// without it would delete it.
const labelsSchema = z.pipe(
  z.custom<Record<string, string> | null | undefined>(
    (value) =>
      value === null ||
      value === undefined ||
      (typeof value === 'object' && Object.values(value).every((text) => typeof text === 'string')),
  ),
  z.transform((value) => value ?? {}),
);

const text = z.nullish(z.string());

/** GET /info. */
export const infoSchema = z.object({
  ID: z.string(),
  Name: z.string(),
  ServerVersion: z.string(),
  OperatingSystem: z.string(),
  KernelVersion: z.string(),
  OSType: z.string(),
  Architecture: z.string(),
  NCPU: z.number(),
  MemTotal: z.number(),
  Driver: z.string(),
  DriverStatus: z.nullish(z.array(z.array(z.string()))),
  DockerRootDir: text,
  /** Since 27.0. */
  Containerd: z.nullish(z.object({ Address: text })),
  Labels: z.nullish(z.array(z.string())),
  SecurityOptions: z.nullish(z.array(z.string())),
  LiveRestoreEnabled: z.nullish(z.boolean()),
  /** Since 28.0. */
  FirewallBackend: z.nullish(z.object({ Driver: text })),
  Swarm: z.object({
    NodeID: text,
    NodeAddr: text,
    LocalNodeState: z.string(),
    ControlAvailable: z.boolean(),
    /** Only managers know the number of nodes. */
    Nodes: z.nullish(z.number()),
    Error: text,
    RemoteManagers: z.nullish(z.array(z.object({ NodeID: z.string(), Addr: z.string() }))),
    Cluster: z.nullish(z.object({ ID: text, TLSInfo: z.nullish(z.object({ TrustRoot: text })) })),
  }),
});

/** The validated response of GET /info. */
export type EngineInfo = z.infer<typeof infoSchema>;

/** GET /version. */
export const versionSchema = z.object({
  ApiVersion: z.string(),
  MinAPIVersion: z._default(z.string(), '1.12'),
});

/** The fields that UpdateNode changes, and the node's version. Unknown spec fields are preserved. */
export const nodeSchema = z.looseObject({
  ID: z.string(),
  Version: z.object({ Index: z.number() }),
  Spec: z.looseObject({ Role: z.string(), Availability: z.string(), Labels: labelsSchema }),
  ManagerStatus: z.nullish(z.looseObject({ Addr: text })),
});

/** GET /nodes. The nodes are forwarded unchanged. */
export const nodesSchema = z.array(z.looseObject({ ID: z.string() }));

/** GET /tasks. */
export const tasksSchema = z.array(z.looseObject({ ID: z.string() }));

/**
 * GET /tasks, reduced to status and the spec fields that affect placement. Environment, arguments and network details
 * are stripped; they are most of the response.
 */
export const serviceTasksSchema = z.array(
  z.object({
    ID: z.string(),
    Version: z.object({ Index: z.number() }),
    CreatedAt: z.string(),
    UpdatedAt: z.string(),
    ServiceID: text,
    Slot: z.nullish(z.number()),
    NodeID: text,
    DesiredState: z.string(),
    Status: z.looseObject({}),
    Spec: z.nullish(
      z.looseObject({
        ContainerSpec: z.nullish(z.object({ Image: text, Mounts: z.nullish(z.array(z.looseObject({}))) })),
      }),
    ),
  }),
);

const reservationsSchema = z.nullish(
  z.object({
    Reservations: z.nullish(
      z.object({ NanoCPUs: z.nullish(z.number()), MemoryBytes: z.nullish(z.number()) }),
    ),
  }),
);

/** GET /tasks, reduced to node, state and reservations. Environment and arguments are stripped. */
export const workloadTasksSchema = z.array(
  z.object({
    ID: z.string(),
    ServiceID: text,
    NodeID: text,
    Slot: z.nullish(z.number()),
    Status: z.object({ State: z.string() }),
    Spec: z.nullish(z.object({ Resources: reservationsSchema })),
  }),
);

/** GET /services, reduced to the fields that affect placement. */
export const servicesSchema = z.array(
  z.object({
    ID: z.string(),
    Spec: z.object({
      Name: z.string(),
      Mode: z.nullish(z.record(z.string(), z.unknown())),
      TaskTemplate: z.object({
        Placement: z.nullish(
          z.object({
            Constraints: z.nullish(z.array(z.string())),
            MaxReplicas: z.nullish(z.number()),
            Platforms: z.nullish(z.array(z.object({ Architecture: text, OS: text }))),
          }),
        ),
        Resources: reservationsSchema,
      }),
    }),
  }),
);

/** The fields that an update needs, including the service's version. Unknown spec fields are preserved. */
export const serviceSchema = z.looseObject({
  ID: z.string(),
  Version: z.object({ Index: z.number() }),
  Spec: z.looseObject({ Name: z.string() }),
  PreviousSpec: z.nullish(z.looseObject({})),
  UpdateStatus: z.nullish(z.looseObject({ State: text })),
  /** Present only in a list that was requested with `status=true`. */
  ServiceStatus: z.nullish(
    z.looseObject({
      RunningTasks: z.nullish(z.number()),
      DesiredTasks: z.nullish(z.number()),
      CompletedTasks: z.nullish(z.number()),
    }),
  ),
});

/** GET /services. The services are forwarded unchanged. */
export const serviceListSchema = z.array(serviceSchema);

/** POST /services/create. */
export const createdServiceSchema = z.object({ ID: z.string(), Warnings: z.nullish(z.array(z.string())) });

/** GET /distribution/{name}/json. */
export const distributionSchema = z.object({
  Descriptor: z.object({ digest: z.string() }),
  Platforms: z.nullish(z.array(z.object({ architecture: z.nullish(z.string()), os: z.nullish(z.string()) }))),
});

/** POST /services/{id}/update. */
export const updatedServiceSchema = z.object({ Warnings: z.nullish(z.array(z.string())) });

/** GET /secrets/{id} and GET /configs/{id}, reduced to id and name. */
export const secretOrConfigNameSchema = z.object({ ID: z.string(), Spec: z.object({ Name: z.string() }) });

/** GET /networks/{id}. */
export const networkSchema = z.object({ Id: z.string(), Driver: z.string(), Scope: z.string() });

/** GET /containers/json. */
export const containersSchema = z.array(
  z.object({ Id: z.string(), Names: z.nullish(z.array(z.string())), Labels: labelsSchema }),
);

/** GET /containers/json, with the state and the mounts of each container. */
export const containerMountsSchema = z.array(
  z.object({
    Id: z.string(),
    Names: z.nullish(z.array(z.string())),
    Labels: labelsSchema,
    State: text,
    Mounts: z.nullish(
      z.array(z.object({ Type: text, Name: text, Source: text, RW: z.nullish(z.boolean()) })),
    ),
  }),
);

/** GET /containers/{id}/json, reduced to the reasons why it may have stopped. */
export const containerSchema = z.object({
  State: z.object({
    OOMKilled: z.nullish(z.boolean()),
    /** Its last health checks, the newest last. */
    Health: z.nullish(
      z.object({ FailingStreak: z.nullish(z.number()), Log: z.nullish(z.array(z.object({ Output: text }))) }),
    ),
  }),
  Config: z.nullish(
    z.object({
      Env: z.nullish(z.array(z.string())),
      Healthcheck: z.nullish(z.object({ Retries: z.nullish(z.number()) })),
    }),
  ),
});

/** GET /containers/{id}/json, reduced to its command, environment and access to the host. */
export const containerDetailsSchema = z.object({
  State: z.object({ Running: z.boolean() }),
  Config: z.object({
    Env: z.nullish(z.array(z.string())),
    Cmd: z.nullish(z.array(z.string())),
    Entrypoint: z.nullish(z.array(z.string())),
  }),
  HostConfig: z.looseObject({}),
});

/** POST /containers/{id}/exec, and GET /exec/{id}/json. */
export const createdExecSchema = z.object({ Id: z.string() });
export const execSchema = z.object({ Running: z.boolean(), ExitCode: z.nullish(z.number()) });

/** GET /containers/{id}/json, reduced to the fields that affect reading its log. */
export const containerLogConfigSchema = z.object({
  LogPath: z.nullish(z.string()),
  State: z.object({ Running: z.boolean(), Status: z.nullish(z.string()) }),
  Config: z.nullish(z.object({ Tty: z.nullish(z.boolean()) })),
  HostConfig: z.nullish(
    z.object({
      LogConfig: z.nullish(
        z.object({ Type: z.string(), Config: z.nullish(z.record(z.string(), z.string())) }),
      ),
    }),
  ),
});

/** GET /swarm. */
export const swarmSchema = z.looseObject({
  ID: z.string(),
  Version: z.object({ Index: z.number() }),
  Spec: z.looseObject({}),
  JoinTokens: z.object({ Worker: z.string(), Manager: z.string() }),
});

/** GET /swarm/unlockkey: empty with autolock off. */
export const unlockKeySchema = z.object({ UnlockKey: z.nullish(z.string()) });

/** POST /swarm/init returns the node id as a JSON string. */
export const initSchema = z.string().check(z.minLength(1));

/** One line of GET /events. */
export const eventSchema = z.object({
  Type: z.string(),
  Action: z.string(),
  scope: text,
  Actor: z.object({ ID: z.string(), Attributes: labelsSchema }),
  timeNano: z.nullish(z.number()),
});

export type EngineEvent = z.infer<typeof eventSchema>;

/** The body of an error response. */
export const errorSchema = z.object({ message: z.string() });
