// The input of a rolling maintenance, and the state that it stores per node so that it can resume after a
// server restart.

import * as z from 'zod';
import type { EngineStartReport } from '../../../../protocol/report.ts';
import type { ProbedPort } from '../../../hosts/preflight/published-ports.ts';
import { optional } from '../../../operations/input.ts';
import type { Operation, Target } from '../../../operations/operation.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import type { Availability } from '../../../swarm/clusters/observe/observation.ts';
import type { Baseline } from '../../../swarm/drain/baseline.ts';
import type { GracefulPlan } from '../../../swarm/drain/graceful.ts';
import { nodesInputSchema } from '../../../swarm/nodes/plan.ts';
import type { DataHome } from '../../../swarm/services/data/inventory/homes.ts';

/** What a drained node waits for. */
export const proceedKinds = ['GO_AHEAD', 'HOOK', 'RESTART', 'NONE', 'REBOOT'] as const;
type ProceedOn = (typeof proceedKinds)[number];

export const maintenancePhases = ['DRAIN', 'GO_AHEAD', 'BACK', 'ACTIVATE', 'WORKLOAD', 'TRAFFIC'] as const;
export type MaintenancePhase = (typeof maintenancePhases)[number];

export const defaultWorkloadDeadlineSeconds = 600;

const secondsSchema = (defaultValue: number) => optional(z.number().int().min(1).max(86_400), defaultValue);

const labelSchema = z.object({
  key: z.string().min(1).max(255),
  value: optional(z.string().max(4_096), ''),
});

const selectorSchema = z
  .object({
    role: z.enum(['MANAGER', 'WORKER']).nullish(),
    labels: optional(z.array(labelSchema).max(50), []),
    all: z.boolean().nullish(),
  })
  .refine(
    ({ role, labels, all }) => role != null || labels.length > 0 || all === true,
    'selects no nodes; set a role, labels, or all: true',
  )
  .refine(
    ({ role, labels, all }) => all !== true || (role == null && labels.length === 0),
    'cannot have all together with a role or labels',
  );
export type NodeSelector = z.infer<typeof selectorSchema>;

export const maintenanceInputSchema = z
  .object({
    cluster: referenceSchema,
    nodes: nodesInputSchema.shape.nodes.nullish(),
    selector: selectorSchema.nullish(),
    maxUnavailable: optional(z.number().int().min(1).max(100), 1),
    proceed: optional(z.enum(proceedKinds), 'GO_AHEAD'),
    hook: z.string().min(1).max(50).nullish(),
    returnHook: z.string().min(1).max(50).nullish(),
    settleSeconds: optional(z.number().int().min(0).max(3_600), 0),
    drainDeadlineSeconds: secondsSchema(600),
    backDeadlineSeconds: secondsSchema(3_600),
    workloadDeadlineSeconds: secondsSchema(defaultWorkloadDeadlineSeconds),
    graceful: optional(z.boolean(), false),
    rebalance: optional(z.boolean(), false),
    managersFirst: optional(z.boolean(), false),
    withCommands: optional(z.boolean(), false),
  })
  .refine(({ nodes, selector: selected }) => (nodes == null) !== (selected == null), {
    message: 'must have either nodes or a selector',
    path: ['nodes'],
  })
  .refine(({ proceed, hook }) => (proceed === 'HOOK') === (hook != null), {
    message: 'is required with proceed: HOOK, and not allowed otherwise',
    path: ['hook'],
  })
  .refine(({ proceed, withCommands }) => !withCommands || proceed !== 'HOOK', {
    message: 'cannot be used with a hook',
    path: ['withCommands'],
  });
export type MaintenanceInput = z.infer<typeof maintenanceInputSchema>;

export const commandStates = ['PENDING', 'RUNNING', 'SUCCEEDED', 'FAILED'] as const;

/** The command that a client runs for a node. */
export type NodeCommand = {
  state: (typeof commandStates)[number];
  /** The START that was given this node, and its actor. */
  startedBy?: { operationId: string; name: string };
  startedAt?: string;
  endedAt?: string;
  /** Why it counts as failed, as a clause after "its command". */
  cause?: string;
};

/** The stored state of a node during or after its maintenance. Times are ISO 8601. */
export type NodeMaintenance = {
  /** Names the node in commands. The plans of 0.6.0 and earlier lack it. */
  reference?: string;
  phase: MaintenancePhase;
  /** The node's previous availability, which is restored at the end. */
  earlier: Availability;
  /** When the drain started. */
  since: string;
  /** The node was already Down, so the drain does not wait for its tasks. */
  wasDown: boolean;
  isManager: boolean;
  /** The cluster has no quorum while this manager restarts. */
  causesOutage?: boolean;
  /** The node keeps its tasks and its availability. */
  skipsDrain?: boolean;
  /** This server runs on the node's machine. */
  hostsServer?: boolean;
  /**
   * The host's boot id when the wait for the go-ahead started. A different id means that the machine
   * restarted.
   */
  bootId: string | null;
  /** The engine's version at that time and, before an outage, the newest version of any node. */
  engineVersion?: string;
  raftIndex?: number;
  /** The engine's version when the node's turn began, and when the node was back. */
  engineVersionBefore?: string;
  engineVersionAfter?: string;
  /** The start of the engine at that time, if its agent reported one. */
  engineStart?: EngineStartReport | undefined;
  /** The reason to proceed, if it was only an absence, which a network outage also causes. */
  absence?: string;
  /** All services of the cluster before an outage. */
  clusterBaseline?: Baseline;
  /** The other nodes that are paused because they reconnected late, and the number of writes for that. */
  lateNodeIds?: string[];
  lateNodeWrites?: number;
  /** When and why the node proceeded: a go-ahead or an observed restart. Null while it waits. */
  wentOn: { at: string; why: string } | null;
  /** When the wait for its services started. */
  activatedAt?: string;
  /** Who ended that wait early. */
  waitEndedBy?: string;
  /** The published ports that connected before the drain. */
  openPorts?: ProbedPort[];
  /** The overlay network before the drain: the tested peers, and the keys of network-check.ts that worked or failed. */
  network?: { peerIds: string[]; working: string[]; unknownTasks: string[] };
  hasReturnHookSucceeded?: boolean;
  /** Only in a maintenance with commands. */
  command?: NodeCommand;
};

/** A node whose maintenance has started. */
export type MaintainedNode = { nodeId: string; target: Target; work: NodeMaintenance };

/** Local data, and the task that used it when it was recorded. */
export type TaskDataHome = DataHome & { taskId: string };

export type MaintenancePlan = GracefulPlan & {
  nodeIds: string[];
  maxUnavailable: number;
  proceed: ProceedOn;
  hook: string | null;
  /** Plans of earlier versions lack the options for load balancers. */
  returnHook?: string | null;
  settleSeconds?: number;
  drainDeadlineSeconds: number;
  backDeadlineSeconds: number;
  /** Plans of earlier versions lack these three. */
  workloadDeadlineSeconds?: number;
  rebalance?: boolean;
  managersFirst?: boolean;
  /** A client asks for each node, and runs a command for it (commands.ts). */
  withCommands?: boolean;
  /** The ids of the servers that ran when the maintenance started. */
  runningAtStart?: string[];
  /** Where each service had its local data when the maintenance first saw it run, by service id. */
  dataHomes?: Record<string, TaskDataHome[]>;
  /** Who paused the maintenance and when, or null. No further node is started while it is paused. */
  paused: { at: string; by: string } | null;
  /** The state of each started node, by node id. */
  works: Record<string, NodeMaintenance>;
};

/**
 * Returns the plan of a rolling maintenance. For an open operation, this is the same object that its
 * execution uses.
 */
export const getMaintenancePlan = ({
  action,
  plan,
}: Pick<Operation, 'action' | 'plan'>): MaintenancePlan | null =>
  action === 'rollMaintenance' && plan != null ? (plan as MaintenancePlan) : null;
