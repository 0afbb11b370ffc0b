// The types of a fleet plan: the differences between a document and the current state, and the steps that
// resolve them.

import type { Requester } from '../../../audit/actor.ts';
import type { PlannedStep } from '../../../swarm/child-operations/step.ts';
import type { FleetDocument } from './document.ts';
import type { StackFiles } from './stack-files.ts';

const fleetKinds = ['CLUSTER', 'HOST', 'NODE', 'NETWORK', 'SERVICE', 'STACK'] as const;
export type FleetKind = (typeof fleetKinds)[number];

/** One value that differs from the document. */
export type Difference = {
  kind: FleetKind;
  /** Null if the object does not exist yet. */
  id: string | null;
  /** For a host or node, this is the host's name. */
  name: string;
  /** For example `role`, `labels.zone` or `image`. Empty if the whole object is missing. */
  path: string;
  declared: unknown;
  /** Null if the value does not exist. */
  actual: unknown;
  /** False if Skep cannot resolve the difference; the object must be removed and recreated manually. */
  changeable: boolean;
  /**
   * Set if no step resolves it now, because the machine does not answer, was copied, or may have chosen its name. It
   * blocks no other step.
   */
  isSkipped?: true;
};

/**
 * The order of execution. Nodes are activated before services are created, so that tasks can be scheduled,
 * and are paused or drained last. Promotions come before demotions, so that the set of managers never shrinks
 * needlessly.
 */
export const stepStages = {
  init: 1,
  joinManagers: 2,
  joinWorkers: 3,
  labels: 4,
  active: 5,
  promote: 6,
  demote: 7,
  networks: 8,
  services: 9,
  pause: 10,
  drain: 11,
} as const;

/**
 * One mutation and the differences that it resolves. Its key is built from names, never from node ids, so it is
 * stable across all plans of a document. In its input, `cluster` is null until the cluster exists, and hosts stand in
 * for nodes that do not exist yet. Such a step must be planned again before it is executed.
 */
export type FleetStep = PlannedStep & { kind: FleetKind; id: string | null; differences: Difference[] };

/** An existing object that the document does not mention. It is left unchanged. */
export type UndeclaredObject = { kind: FleetKind; id: string; name: string };

/** A host of a joining install command that an entry fits, but may not select. */
export type SkippedLineHost = { id: string; name: string };

export type FleetPlan = {
  /** Null if the cluster does not exist yet. */
  clusterId: string | null;
  differences: Difference[];
  steps: FleetStep[];
  undeclared: UndeclaredObject[];
  skippedLineHosts: SkippedLineHost[];
  /** The subset of `differences` that no step resolves. */
  unchangeable: Difference[];
};

/** With `specsOnly`, a rollout that has not finished is no difference. */
export type PlanOptions = { specsOnly?: boolean };

export type FleetPlanner = {
  /** @throws Failure BAD_USER_INPUT with the path and the line. */
  parse(text: string): Promise<FleetDocument>;
  /** Returns the document if it was parsed recently. */
  getCached(text: string): FleetDocument | null;
  /**
   * False if the document references a cluster by an id that is unknown or out of scope. An unknown name is
   * accepted, because that cluster will be created.
   */
  canResolveCluster(document: FleetDocument, requester: Requester): boolean;
  /**
   * Reads the current state and computes the differences. The same document and state give the same plan,
   * with the same keys.
   * @param files the files of the document's stacks. Without them, a stack is only checked for existence.
   * @throws Failure NOT_FOUND for a host or cluster, BAD_USER_INPUT for conflicting entries, or the failure
   * of a read.
   */
  plan(
    document: FleetDocument,
    requester: Requester,
    files?: StackFiles | null,
    options?: PlanOptions,
  ): Promise<FleetPlan>;
};
