// What a manager's engine answered, in Skep's words. The shapes are Docker's (GET /swarm, GET /nodes; API 1.41 and later).

import { createHash } from 'node:crypto';
import * as z from 'zod';
import type { ResultOf } from '../../../../protocol/results.ts';
import { redactFields } from '../../../../shared/redact.ts';
import { optional } from '../../../operations/input.ts';
import { genericOf } from './generic-resources.ts';

const map = optional(z.record(z.string(), z.string()), {});
const text = optional(z.string(), '');

const tls = z
  .object({ TrustRoot: text, CertIssuerSubject: text, CertIssuerPublicKey: text })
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

const upper = z.string().transform((value) => value.toUpperCase());
const role = upper.pipe(z.enum(['MANAGER', 'WORKER']).catch('WORKER'));
const availability = upper.pipe(z.enum(['ACTIVE', 'PAUSE', 'DRAIN']));
/** `disconnected` and `unknown` are told apart by nobody: neither is ready, neither is known to be down. */
const state = upper.pipe(z.enum(['READY', 'DOWN', 'DISCONNECTED', 'UNKNOWN']).catch('UNKNOWN'));
const reachability = upper.pipe(z.enum(['REACHABLE', 'UNREACHABLE', 'UNKNOWN']).catch('UNKNOWN'));

const engineNode = z.object({
  ID: z.string().min(1),
  Version: z.object({ Index: z.number() }),
  CreatedAt: z.string(),
  UpdatedAt: z.string(),
  Spec: z.object({ Labels: map, Role: role, Availability: availability }),
  Description: z
    .object({
      Hostname: text,
      Platform: z.object({ Architecture: text, OS: text }).nullish(),
      Resources: z
        .object({
          NanoCPUs: z.number().nullish(),
          MemoryBytes: z.number().nullish(),
          GenericResources: z.unknown().optional(),
        })
        .nullish(),
      Engine: z
        .object({
          EngineVersion: text,
          Labels: map,
          Plugins: z.array(z.object({ Type: text, Name: text })).nullish(),
        })
        .nullish(),
      TLSInfo: tls,
    })
    .nullish(),
  Status: z.object({ State: state, Message: text, Addr: text }),
  ManagerStatus: z
    .object({ Leader: z.boolean().nullish(), Reachability: reachability, Addr: text })
    .nullish(),
});

const engineSwarm = z.object({
  ID: z.string().min(1),
  Version: z.object({ Index: z.number() }),
  CreatedAt: z.string(),
  UpdatedAt: z.string(),
  Spec: z.record(z.string(), z.unknown()),
  TLSInfo: tls,
  RootRotationInProgress: z.boolean().nullish(),
  DefaultAddrPool: z.array(z.string()).nullish(),
  SubnetSize: z.number().nullish(),
  DataPathPort: z.number().nullish(),
});

const byKey = (labels: Record<string, string>): Record<string, string> =>
  Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));

/** SHA-256, hex, of a root certificate as Docker digests it: `docker swarm ca | sha256sum`, and part of each token. */
export const caDigestOf = (trustRoot: string): string => createHash('sha256').update(trustRoot).digest('hex');

const nodeOf = ({ ID, Spec, Description, Status, ManagerStatus, ...node }: z.infer<typeof engineNode>) => {
  const { Platform, Resources, Engine } = Description ?? {};
  return {
    id: ID,
    hostname: Description?.Hostname ?? '',
    /** Desired (`Spec.Role`). */
    role: Spec.Role,
    /** MANAGER when `ManagerStatus` is there: it is in the raft group. */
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
    labels: byKey(Spec.Labels),
    engineLabels: byKey(Engine?.Labels ?? {}),
    platform: { os: Platform?.OS ?? '', architecture: Platform?.Architecture ?? '' },
    resources: {
      cpus: (Resources?.NanoCPUs ?? 0) / 1e9,
      memoryBytes: Resources?.MemoryBytes ?? 0,
      // GPUs and the like.
      ...(Resources?.GenericResources ? { generic: genericOf(Resources.GenericResources) } : {}),
    },
    engineVersion: Engine?.EngineVersion ?? '',
    plugins: (Engine?.Plugins ?? []).map(({ Type, Name }) => ({ type: Type, name: Name })),
    tlsInfo: Description?.TLSInfo ?? null,
    joinedAt: node.CreatedAt,
    updatedAt: node.UpdatedAt,
    /** `Version.Index`: moves with every write, also of its status. */
    version: node.Version.Index,
  };
};
/** One node as a manager listed it. */
export type NodeObservation = ReturnType<typeof nodeOf>;
export type NodeState = NodeObservation['status']['state'];
export type NodeRole = NodeObservation['role'];
export type Availability = NodeObservation['availability'];
export type Reachability = NonNullable<NodeObservation['managerStatus']>['reachability'];

const swarmOf = (
  swarm: z.infer<typeof engineSwarm>,
  { joinTokenDigests, unlockKeyDigest }: ResultOf<'ReadCluster'>,
) => ({
  id: swarm.ID,
  version: swarm.Version.Index,
  createdAt: swarm.CreatedAt,
  /** TaskDefaults can have a log driver with options. */
  spec: redactFields(swarm.Spec),
  /** SHA-256, hex, of the root certificate. */
  caDigest: swarm.TLSInfo ? caDigestOf(swarm.TLSInfo.trustRoot) : null,
  /** The root certificate, PEM. */
  trustRoot: swarm.TLSInfo?.trustRoot ?? null,
  /** Public key of who signs certificates now, base64 of SPKI DER: while the root is rotated, already the new one. */
  issuer: swarm.TLSInfo?.certIssuerPublicKey || null,
  /** SHA-256, hex, of the unlock key; null: autolock is off; undefined: the agent does not tell. */
  unlockKeyDigest,
  /** SHA-256, hex, of each join token. */
  tokens: { WORKER: joinTokenDigests.worker, MANAGER: joinTokenDigests.manager },
  rootRotationInProgress: swarm.RootRotationInProgress ?? false,
  defaultAddrPool: swarm.DefaultAddrPool ?? [],
  subnetSize: swarm.SubnetSize ?? 0,
  dataPathPort: swarm.DataPathPort ?? 0,
});
export type SwarmObservation = ReturnType<typeof swarmOf>;

/** One node as GET /nodes/{id} answers it. */
export const nodeObservation = engineNode.transform(nodeOf);

export type Observation = { swarm: SwarmObservation; nodes: readonly NodeObservation[] };

/** `state` names it to the agent, which then sends only what changed; null: the agent always sends all. */
export type ListedCluster = Observation & { state: string | null };

const byId = (a: NodeObservation, b: NodeObservation): number => (a.id < b.id ? -1 : 1);

/**
 * @param before what the agent was told that is known.
 * @throws z.ZodError when it is not what the Docker API promises.
 */
export const observationOf = (
  result: ResultOf<'ReadCluster'>,
  before: ListedCluster | null,
): ListedCluster => {
  const { nodes, gone = [], since, state = null } = result;
  const changed = nodes.map((node) => nodeOf(engineNode.parse(node)));
  const other = new Set([...gone, ...changed.map(({ id }) => id)]);
  // Unchanged nodes keep their identity: nobody has to compare them again.
  const kept = since && before?.state === since ? before.nodes : [];
  return {
    state,
    swarm: swarmOf(engineSwarm.parse(result.swarm), result),
    nodes: other.size === 0 ? kept : [...kept.filter(({ id }) => !other.has(id)), ...changed].sort(byId),
  };
};
