// The minimum content of Engine API responses. Parsing them is part of the contract.
import { z } from 'zod';

/** The body of an error response. */
export const messageSchema = z.object({ message: z.string() });

const idSchema = z.string().regex(/^[0-9a-z]{25}$/);
const timeSchema = z.string().regex(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?Z$/);
const versionSchema = z.object({ Index: z.number().int().positive() });
const tlsInfoSchema = z.object({
  TrustRoot: z.string().startsWith('-----BEGIN CERTIFICATE-----\n'),
  CertIssuerSubject: z.string(),
  CertIssuerPublicKey: z.string(),
});

const nodeSpecSchema = z.object({
  Name: z.string().optional(),
  Labels: z.record(z.string(), z.string()),
  Role: z.enum(['worker', 'manager']),
  Availability: z.enum(['active', 'pause', 'drain']),
});

/** An item of GET /nodes. */
export const nodeSchema = z.object({
  ID: idSchema,
  Version: versionSchema,
  CreatedAt: timeSchema,
  UpdatedAt: timeSchema,
  Spec: nodeSpecSchema,
  Description: z.object({
    Hostname: z.string(),
    Platform: z.object({ Architecture: z.string(), OS: z.literal('linux') }),
    Resources: z.object({ NanoCPUs: z.number(), MemoryBytes: z.number() }),
    Engine: z.object({
      EngineVersion: z.string(),
      Plugins: z.array(z.object({ Type: z.string(), Name: z.string() })),
    }),
    TLSInfo: tlsInfoSchema,
  }),
  Status: z.object({
    State: z.enum(['unknown', 'down', 'ready', 'disconnected']),
    Message: z.string().optional(),
    Addr: z.string(),
  }),
  ManagerStatus: z
    .object({
      Leader: z.literal(true).optional(),
      Reachability: z.enum(['unknown', 'unreachable', 'reachable']),
      Addr: z.string(),
    })
    .optional(),
});
export type EngineNode = z.infer<typeof nodeSchema>;

const clusterSchema = z.object({
  ID: idSchema,
  Version: versionSchema,
  CreatedAt: timeSchema,
  UpdatedAt: timeSchema,
  Spec: z.looseObject({
    Name: z.literal('default'),
    Labels: z.record(z.string(), z.string()),
    Orchestration: z.looseObject({}),
    Raft: z.looseObject({}),
    Dispatcher: z.looseObject({ HeartbeatPeriod: z.number().optional() }),
    CAConfig: z.looseObject({ ForceRotate: z.number().optional() }),
    EncryptionConfig: z.object({ AutoLockManagers: z.boolean() }),
  }),
  TLSInfo: tlsInfoSchema,
  RootRotationInProgress: z.boolean(),
  DefaultAddrPool: z.array(z.string()),
  SubnetSize: z.number(),
  DataPathPort: z.number(),
});

/** The response to GET /swarm. */
export const swarmSchema = clusterSchema.extend({
  JoinTokens: z.object({
    Worker: z.string().regex(/^SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}$/),
    Manager: z.string().regex(/^SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}$/),
  }),
});
export type EngineSwarm = z.infer<typeof swarmSchema>;

/** The parts of GET /info that Skep reads. */
export const infoSchema = z.object({
  ID: z.string().min(1),
  Name: z.string(),
  ServerVersion: z.string(),
  OperatingSystem: z.string(),
  KernelVersion: z.string(),
  OSType: z.literal('linux'),
  Architecture: z.string(),
  NCPU: z.number(),
  MemTotal: z.number(),
  Driver: z.string(),
  Labels: z.array(z.string()).nullable(),
  Swarm: z.object({
    NodeID: z.string(),
    NodeAddr: z.string(),
    LocalNodeState: z.enum(['inactive', 'pending', 'active', 'error', 'locked']),
    ControlAvailable: z.boolean(),
    Error: z.string(),
    RemoteManagers: z.array(z.object({ NodeID: idSchema.or(z.literal('')), Addr: z.string() })).nullable(),
    Nodes: z.number().optional(),
    Managers: z.number().optional(),
    // Without a leader the engine returns a cluster with an empty id.
    Cluster: z.union([clusterSchema, z.looseObject({ ID: z.literal('') })]).optional(),
  }),
});
export type EngineInfo = z.infer<typeof infoSchema>;

/** A node event of GET /events. */
export const eventSchema = z.object({
  Type: z.literal('node'),
  Action: z.enum(['create', 'update', 'remove']),
  Actor: z.object({ ID: idSchema, Attributes: z.record(z.string(), z.string()) }),
  scope: z.literal('swarm'),
  time: z.number().int(),
  timeNano: z.string(),
});
export type EngineEvent = z.infer<typeof eventSchema>;

/** An item of GET /tasks. */
export const taskSchema = z.object({
  ID: idSchema,
  ServiceID: idSchema,
  NodeID: z.string().optional(),
  Slot: z.number().optional(),
  Status: z.object({ State: z.string(), Err: z.string().optional() }),
  DesiredState: z.string(),
});

/** The parts of a GET /services item that a drain preview reads. */
export const serviceSchema = z.object({
  ID: idSchema,
  Spec: z.object({
    Name: z.string(),
    Mode: z.record(z.string(), z.unknown()),
    TaskTemplate: z.object({
      Placement: z.object({ Constraints: z.array(z.string()).optional() }).optional(),
    }),
  }),
});

/** An item of GET /containers/json. */
export const containerSchema = z.object({
  Id: z.string(),
  Names: z.array(z.string().startsWith('/')),
  Labels: z.record(z.string(), z.string()),
});
