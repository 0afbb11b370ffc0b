// Parses the responses of a manager's engine into Skep's types. The schemas follow Docker's GET /swarm and
// GET /nodes (API 1.41 and later).

import { createHash } from 'node:crypto';
import * as z from 'zod';
import type { NodeEventBuffer } from '../../../../protocol/results/cluster.ts';
import type { ResultOf } from '../../../../protocol/results.ts';
import { getNodeAddress } from '../../../../shared/node-address.ts';
import { redactFields } from '../../../../shared/redact.ts';
import { optional } from '../../../operations/input.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import { countGenericResources } from './generic-resources.ts';

const stringMapSchema = optional(z.record(z.string(), z.string()), {});
const textSchema = optional(z.string(), '');

const tlsSchema = z
  .object({ TrustRoot: textSchema, CertIssuerSubject: textSchema, CertIssuerPublicKey: textSchema })
  .nullish()
  .transform((info) =>
    info?.TrustRoot
      ? {
          trustRoot: info.TrustRoot,
          certIssuerSubject: info.CertIssuerSubject,
          certIssuerPublicKey: info.CertIssuerPublicKey,
        }
      : null,
  );

const upperCaseSchema = z.string().transform((value) => value.toUpperCase());
const roleSchema = upperCaseSchema.pipe(z.enum(['MANAGER', 'WORKER']).catch('WORKER'));
const availabilitySchema = upperCaseSchema.pipe(z.enum(['ACTIVE', 'PAUSE', 'DRAIN']));
/** Skep treats `disconnected` and `unknown` alike: the node is neither ready nor known to be down. */
const nodeStateSchema = upperCaseSchema.pipe(
  z.enum(['READY', 'DOWN', 'DISCONNECTED', 'UNKNOWN']).catch('UNKNOWN'),
);
const reachabilitySchema = upperCaseSchema.pipe(
  z.enum(['REACHABLE', 'UNREACHABLE', 'UNKNOWN']).catch('UNKNOWN'),
);

const engineNodeSchema = z.object({
  ID: z.string().min(1),
  Version: z.object({ Index: z.number() }),
  CreatedAt: z.string(),
  UpdatedAt: z.string(),
  Spec: z.object({ Labels: stringMapSchema, Role: roleSchema, Availability: availabilitySchema }),
  Description: z
    .object({
      Hostname: textSchema,
      Platform: z.object({ Architecture: textSchema, OS: textSchema }).nullish(),
      Resources: z
        .object({
          NanoCPUs: z.number().nullish(),
          MemoryBytes: z.number().nullish(),
          GenericResources: z.unknown().optional(),
        })
        .nullish(),
      Engine: z
        .object({
          EngineVersion: textSchema,
          Labels: stringMapSchema,
          Plugins: z.array(z.object({ Type: textSchema, Name: textSchema })).nullish(),
        })
        .nullish(),
      TLSInfo: tlsSchema,
    })
    .nullish(),
  Status: z.object({ State: nodeStateSchema, Message: textSchema, Addr: textSchema }),
  ManagerStatus: z
    .object({ Leader: z.boolean().nullish(), Reachability: reachabilitySchema, Addr: textSchema })
    .nullish(),
});

const engineSwarmSchema = z.object({
  ID: z.string().min(1),
  Version: z.object({ Index: z.number() }),
  CreatedAt: z.string(),
  UpdatedAt: z.string(),
  Spec: z.record(z.string(), z.unknown()),
  TLSInfo: tlsSchema,
  RootRotationInProgress: z.boolean().nullish(),
  DefaultAddrPool: z.array(z.string()).nullish(),
  SubnetSize: z.number().nullish(),
  DataPathPort: z.number().nullish(),
});

const sortByKey = (labels: Record<string, string>): Record<string, string> =>
  Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));

/**
 * Returns the hex SHA-256 of a root certificate as Docker computes it (`docker swarm ca | sha256sum`). It is
 * part of each join token.
 */
const computeCaDigest = (trustRoot: string): string => createHash('sha256').update(trustRoot).digest('hex');

/**
 * Docker lists a manager at 0.0.0.0 once it has registered with itself as the leader. Its advertised address takes
 * that place. `listedAddress` keeps Docker's value, which `node.ip` constraints are matched against.
 */
export const replaceUnspecifiedAddress = <Node extends Parameters<typeof getNodeAddress>[0]>(
  node: Node,
): Node & { listedAddress?: string } =>
  node.status.address === '0.0.0.0'
    ? {
        ...node,
        status: { ...node.status, address: getNodeAddress(node) },
        listedAddress: node.status.address,
      }
    : node;

const toNodeObservation = ({
  ID,
  Spec,
  Description,
  Status,
  ManagerStatus,
  ...node
}: z.infer<typeof engineNodeSchema>) => {
  const { Platform, Resources, Engine } = Description ?? {};
  return replaceUnspecifiedAddress({
    id: ID,
    hostname: Description?.Hostname ?? '',
    /** The desired role (`Spec.Role`). */
    role: Spec.Role,
    /** MANAGER if `ManagerStatus` is present, which means that the node is in the raft group. */
    observedRole: ManagerStatus ? ('MANAGER' as const) : ('WORKER' as const),
    managerStatus: ManagerStatus
      ? {
          leader: ManagerStatus.Leader ?? false,
          reachability: ManagerStatus.Reachability,
          address: ManagerStatus.Addr,
        }
      : null,
    availability: Spec.Availability,
    status: { state: Status.State, message: Status.Message, address: Status.Addr },
    labels: sortByKey(Spec.Labels),
    engineLabels: sortByKey(Engine?.Labels ?? {}),
    platform: { os: Platform?.OS ?? '', architecture: Platform?.Architecture ?? '' },
    resources: {
      cpus: (Resources?.NanoCPUs ?? 0) / 1e9,
      memoryBytes: Resources?.MemoryBytes ?? 0,
      // GPUs and the like.
      ...(Resources?.GenericResources ? { generic: countGenericResources(Resources.GenericResources) } : {}),
    },
    engineVersion: Engine?.EngineVersion ?? '',
    plugins: (Engine?.Plugins ?? []).map(({ Type, Name }) => ({ type: Type, name: Name })),
    tlsInfo: Description?.TLSInfo ?? null,
    joinedAt: node.CreatedAt,
    updatedAt: node.UpdatedAt,
    /** `Version.Index`, which increases with every write, including status updates. */
    version: node.Version.Index,
  });
};
/** One node as a manager listed it. */
export type NodeObservation = ReturnType<typeof toNodeObservation>;
export type NodeState = NodeObservation['status']['state'];
export type NodeRole = NodeObservation['role'];
export type Availability = NodeObservation['availability'];
export type Reachability = NonNullable<NodeObservation['managerStatus']>['reachability'];

const toSwarmObservation = (
  swarm: z.infer<typeof engineSwarmSchema>,
  { joinTokenDigests, unlockKeyDigest }: ResultOf<'ReadCluster'>,
) => ({
  id: swarm.ID,
  version: swarm.Version.Index,
  createdAt: swarm.CreatedAt,
  /** TaskDefaults can have a log driver with options. */
  spec: redactFields(swarm.Spec),
  /** SHA-256, hex, of the root certificate. */
  caDigest: swarm.TLSInfo ? computeCaDigest(swarm.TLSInfo.trustRoot) : null,
  /** The root certificate, PEM. */
  trustRoot: swarm.TLSInfo?.trustRoot ?? null,
  /**
   * Public key of the current certificate issuer (base64 of SPKI DER). During a root rotation, this is
   * already the new key.
   */
  issuer: swarm.TLSInfo?.certIssuerPublicKey || null,
  /** Hex SHA-256 of the unlock key. Null if autolock is off, undefined if the agent does not report it. */
  unlockKeyDigest,
  /** SHA-256, hex, of each join token. */
  tokens: { WORKER: joinTokenDigests.worker, MANAGER: joinTokenDigests.manager },
  rootRotationInProgress: swarm.RootRotationInProgress ?? false,
  defaultAddrPool: swarm.DefaultAddrPool ?? [],
  subnetSize: swarm.SubnetSize ?? 0,
  dataPathPort: swarm.DataPathPort ?? 0,
});
export type SwarmObservation = ReturnType<typeof toSwarmObservation>;

/** Parses the response of GET /nodes/{id}. */
export const nodeObservationSchema = engineNodeSchema.transform(toNodeObservation);

export type Observation = {
  swarm: SwarmObservation;
  nodes: readonly NodeObservation[];
  /** The events that the engine still has. They are only read after a gap. */
  nodeEvents?: NodeEventBuffer;
};

/**
 * `state` identifies this list to the agent, which then sends only the changes. If it is null, the agent
 * always sends the full list.
 */
export type ListedCluster = Observation & { state: string | null };

const byId = (a: NodeObservation, b: NodeObservation): number => (a.id < b.id ? -1 : 1);

/**
 * @param before the previous list, whose `state` was sent to the agent.
 * @throws z.ZodError if the result does not match the Docker API.
 */
export const parseObservation = async (
  result: ResultOf<'ReadCluster'>,
  before: ListedCluster | null,
): Promise<ListedCluster> => {
  const { nodes, gone = [], since, state: agentState = null } = result;
  const changed = await mapInSlices(nodes, (node) => toNodeObservation(engineNodeSchema.parse(node)));
  const replacedIds = new Set([...gone, ...changed.map(({ id }) => id)]);
  // Unchanged nodes keep their object identity, so that they need not be compared again.
  const cached = since && before?.state === since ? before.nodes : [];
  return {
    state: agentState,
    ...(result.nodeEvents && { nodeEvents: result.nodeEvents }),
    swarm: toSwarmObservation(engineSwarmSchema.parse(result.swarm), result),
    nodes:
      replacedIds.size === 0
        ? cached
        : [...cached.filter(({ id }) => !replacedIds.has(id)), ...changed].sort(byId),
  };
};
