// Describes a planned move, and the mutation that requests one.

import * as z from 'zod';
import type { Actor } from '../../../audit/actor.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { Failure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import type { Availability } from '../../../swarm/clusters/observe/observation.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';

export const moveServiceMutation = defineMutation(
  'moveService',
  'volume:move',
  z.object({
    cluster: referenceSchema,
    service: referenceSchema,
    to: optional(referenceSchema),
    replaceConstraints: optional(z.boolean(), false),
    deadlineSeconds: optional(z.number().int().min(1).max(604_800)),
  }),
  ['node:availability', 'node:label', 'service:write'],
);

/** The source or the target. `availability` is what the node had before the move. */
export type MoveNode = { nodeId: string; hostId: string; hostname: string; availability: Availability };

/** `replicas` is the count before the move, and `volumes` names the copied volumes that it mounts. */
export type MovedService = {
  id: string;
  name: string;
  stack: string | null;
  replicas: number;
  volumes: string[];
  /** The sources of all its mounts, which show whether another client has changed them. */
  mountSources: string[];
  /** The constraints that the pin replaces after the switch. */
  replacedConstraints?: string[];
};

/** An image that the target lacks, with the first service that needs it. Older agents leave that, or its size, open. */
export type ImagePull = {
  serviceId: string;
  name: string;
  image: string;
  bytes: number | null;
  isCertain: boolean;
};

/** It is plain JSON. The plans that 0.4.0 stored lack the optional properties. */
export type PlannedMove = {
  clusterId: string;
  source: MoveNode;
  target: MoveNode;
  /** The requested service comes first, followed by those that share its volumes. */
  services: MovedService[];
  /** The volumes to copy. Shared storage and disposable volumes are not among them. */
  volumes: { name: string; bytes: number }[];
  /** The volumes that the services mount, but that no task has created yet. */
  missingVolumes: readonly string[];
  /** How long the source's engine needs to measure its volumes during the copy. */
  measureSeconds?: number;
  pulls?: ImagePull[];
  /** An estimate of how long the services are stopped. */
  downtimeSeconds: number;
};

/** The plan of the operation. `move` is null if the service is on the requested node already. */
export type MovePlan = { clusterId: string; move: PlannedMove | null; deadlineSeconds: number | null };

export type Measurement = Pick<PlannedMove, 'volumes' | 'measureSeconds'>;

export type MoveRequest = {
  actor: Actor;
  clusterId: string;
  /** Services that share a volume end up in the same move. */
  serviceIds: readonly string[];
  /** By default, each move gets the node that fits best. */
  targetNodeId?: string | undefined;
  /** Nodes that must not be proposed, such as those that are being decommissioned. */
  excludedNodeIds?: readonly string[];
  /** Sizes from an earlier plan. Measuring makes the engine walk all volumes of the host. */
  measured?: Measurement;
  /** Whether the pin may replace the constraints that tie the services to their host. */
  replaceConstraints?: boolean | undefined;
};

export type MovePlanning = {
  /** A service that is on the requested node already has neither a move nor a refusal. */
  moves: PlannedMove[];
  /** The downtime of each move, what a copy loses, and the services that the pause endangers. */
  warnings: Warning[];
  /** The requested services that cannot move. Each failure has a title, subjects and next steps. */
  refusals: { serviceId: string; name: string; failure: Failure }[];
};

/**
 * Plans the moves of several services together, so that the room on their targets is summed. It reads the live
 * cluster and the hosts, and changes nothing. `createMovePlanner(deps)` of planner.ts returns it.
 * @throws Failure only if the cluster cannot be read.
 */
export type PlanMoves = (request: MoveRequest) => Promise<MovePlanning>;

export const listMountSources = ({ mounts }: Pick<Service, 'mounts'>): string[] =>
  mounts.map(({ source }) => source ?? '').sort();

export const sumBytes = (volumes: PlannedMove['volumes']): number =>
  volumes.reduce((sum, { bytes }) => sum + bytes, 0);

export const replacesConstraints = ({ services }: PlannedMove): boolean =>
  services.some(({ replacedConstraints = [] }) => replacedConstraints.length > 0);

/** Returns the input of the `moveService` that executes a planned move, for example as a child operation. */
export const toMoveInput = (move: PlannedMove) => ({
  cluster: move.clusterId,
  service: move.services[0]?.id ?? '',
  to: move.target.nodeId,
  ...(replacesConstraints(move) && { replaceConstraints: true }),
});
