// The input of joinHosts, and the plan that is stored with its operation.

import * as z from 'zod';
import type { Actor } from '../../../audit/actor.ts';
import type { AvailabilityRequest, Host } from '../../../hosts/host.ts';
import { optional } from '../../../operations/input.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { joinAddressFields } from '../../clusters/actions/init.ts';
import type { ObservedNode } from '../../clusters/cluster.ts';
import { getMembership } from '../../clusters/observe/host-membership.ts';
import type { Availability, NodeRole } from '../../clusters/observe/observation.ts';
import type { Clusters } from '../../clusters/registry.ts';
import { nodeLabelsInputSchema } from '../../nodes/labels.ts';

const hostInputSchema = z.object({
  host: referenceSchema,
  ...joinAddressFields,
  labels: nodeLabelsInputSchema,
});

export const joinInputSchema = z
  .object({
    cluster: referenceSchema,
    hosts: z.array(hostInputSchema).min(1, 'must name at least one host').max(1_000),
    role: optional(z.enum(['WORKER', 'MANAGER'])),
    availability: optional(z.enum(['ACTIVE', 'PAUSE', 'DRAIN'])),
    restore: optional(z.boolean(), false),
  })
  .refine(({ hosts }) => new Set(hosts.map(({ host }) => host)).size === hosts.length, {
    message: 'names a host twice',
    path: ['hosts'],
  });
export type JoinInput = z.infer<typeof joinInputSchema>;
/** `kept` is the availability of the host's previous node. A new node gets it and its requests if the input sets none. */
export type PlannedHost = JoinInput['hosts'][number] & {
  kept?: Availability;
  keptRequests?: readonly AvailabilityRequest[];
};
/** `from` and `to` are host ids. */
export type BlockedPath = { from: string; to: string; port: number };
export type JoinPlan = Omit<JoinInput, 'hosts' | 'role'> & {
  hosts: PlannedHost[];
  role: NodeRole;
  /** Set if the input restores settings and names no role. A member may then have either. */
  isAnyRole?: true;
  /** Set when a join by an install command or of an ephemeral host is validated: the nodes that cannot have come from it. */
  knownNodeIds?: string[];
  /** Set by the validation: the data paths from managers to joining hosts that are blocked. */
  blockedPaths?: BlockedPath[];
};

/** Returns the host's node id if it is already a member of the cluster. */
export const findMemberNodeId = (host: Host, clusters: Clusters, clusterId: string): string | null => {
  const nodeId = host.report?.swarm?.nodeId ?? null;
  return nodeId !== null &&
    getMembership(host, clusters) === 'MEMBER' &&
    clusters.findByNode(nodeId)?.id === clusterId
    ? nodeId
    : null;
};

/** Returns the host's node as it was last read, if the host is a member of the cluster. */
export const findMemberNode = (host: Host, clusters: Clusters, clusterId: string): ObservedNode | null =>
  clusters.find(clusterId)?.nodes.get(findMemberNodeId(host, clusters, clusterId) ?? '') ?? null;

export const isInstallLine = ({ kind }: Actor): boolean => kind === 'INSTALL_LINE';
