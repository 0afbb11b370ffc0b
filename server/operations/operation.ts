// The Operation type, which tracks one run of a mutation, and its conversion to and from a database row.

import type { Operation as Row } from '../../prisma/generated/client.ts';
import type { OperationState } from '../../shared/operation-states.ts';
import type { Actor } from '../audit/actor.ts';
import type { Change } from '../platform/events/event.ts';
import type { FailureInfo } from '../platform/failure.ts';
import type { FindingDetails } from '../platform/finding.ts';
import type { ActionName } from './mutation.ts';
import type { ServiceImpact } from './service-impact.ts';
import type { AwaitedAction } from './step-status.ts';
import type { Traits } from './traits.ts';
import type { WarningCode } from './warning-codes.ts';

export const targetStates = ['PENDING', 'RUNNING', 'SUCCEEDED', 'FAILED', 'SKIPPED', 'UNKNOWN'] as const;
type TargetState = (typeof targetStates)[number];

/** An object that the operation changes, with its id and name at the time of the intent. */
export type Target = {
  kind: string;
  id: string | null;
  name: string;
  state: TargetState;
  failure: FailureInfo | null;
  /** It was already as requested (unchanged.ts). */
  unchanged?: true;
  /** Set for a host that was asked to join, and was this node already. */
  memberNodeId?: string;
  /** Set for a node whose machine had joined again as another node. */
  isSuperseded?: true;
};

export type Step = {
  name: string;
  /** The id of the step's target, or null if the step applies to all targets. */
  target: string | null;
  state: 'RUNNING' | 'SUCCEEDED' | 'FAILED' | 'SKIPPED';
  detail: string | null;
  startedAt: string;
  endedAt: string | null;
  /**
   * The time since which the step has been waiting for something that keeps failing. Absent if it is not
   * stalled.
   */
  stalledSince?: string | undefined;
  /** The reason why a running step cannot finish yet. It is also part of `detail`. */
  waitReason?: string | undefined;
  /** Only a running step has these two. See `StepStatus`. */
  summary?: string | undefined;
  awaitedAction?: AwaitedAction | undefined;
  /** The operation that performs this step. */
  childOperationId?: string | undefined;
};

export const guardNames = [
  'NO_FAULT_TOLERANCE',
  'LAST_ACTIVE_NODE',
  'CONCURRENT_DRAIN',
  'UNREACHABLE_MANAGER',
  'HOSTS_SKEP',
  'JOIN_ADDRESS_GONE',
  'ADDRESS_NOT_LOCAL',
  'PORT_BLOCKED',
  'CLOCK_DIFFERENCE',
  'ADDRESS_FAMILY',
  'MAJORITY_RECOVERABLE',
  'MEMBERS_LEFT_BEHIND',
  'KERNEL_LACKS_ESP',
  'CHANGED_SINCE',
  'LOCAL_DATA',
  'WORKLOAD_INCOMPLETE',
  'SERVICE_NOT_STORED',
  'MANAGER_OUTAGE',
  'MANAGER_ADDRESS_TAKEN',
  'PROTECTED_DATA',
  'PROTECTED_SERVICE',
  'COMMAND_RUNNING',
] as const;
export type GuardName = (typeof guardNames)[number];
export type Guard = FindingDetails & {
  guard: GuardName;
  message: string;
  /** The check fails because of another operation or an absent node, so it may pass later by itself. */
  isTransient?: boolean;
};

/** UNKNOWN means that Skep could not find out which tasks the change moves. */
type DataRisk =
  'STARTS_WITHOUT_DATA' | 'DROPS_DATA' | 'TWO_WRITERS' | 'LEAVES_SWARM' | 'CONTRADICTS_PIN' | 'UNKNOWN';

export type Warning = FindingDetails & {
  code: WarningCode;
  message: string;
  target: string | null;
  /**
   * The risk to data that the change itself adds, which a cluster that protects its data refuses. It is absent if the
   * risk exists already, or if the request settles it.
   */
  dataRisk?: DataRisk | undefined;
};

/** The effect of an operation in numbers. A field is null if it is unknown or was not computed. */
export type Impact = {
  managersBefore: number | null;
  managersAfter: number | null;
  reachableAfter: number | null;
  toleratesBefore: number | null;
  toleratesAfter: number | null;
  tasksMoving: number | null;
  servicesWithGap: string[] | null;
  unplaceable: string[] | null;
  standaloneContainers: number | null;
  /** These three are missing if tasks were not analyzed, and in operations of earlier versions. */
  stoppedServices?: string[];
  services?: ServiceImpact[];
  unchecked?: string[];
};

/** A copy counts in MiB, because `done` and `total` are 32-bit integers in the API. It has the exact numbers too. */
export type Progress = {
  done: number;
  total: number;
  unit: string;
  doneBytes?: number;
  totalBytes?: number;
  secondsLeft?: number | null;
};

/** The request that cancelled an operation or its parent. What the operation then reverts is credited to it. */
export type Cancellation = { operationId: string; action: string; actor: Actor; reason: string | null };

export type Operation = {
  id: string;
  action: ActionName;
  /** Those of its action. They are not stored, so only an open operation is sure to have them. */
  traits?: Traits;
  state: OperationState;
  dryRun: boolean;
  clusterId: string | null;
  /** The stack to which the operation belongs. It is null if the operation concerns none, or several. */
  stack: string | null;
  /** See `ResolvedAction.stacks`. It is empty until the targets are resolved, and in operations of earlier versions. */
  stacks: readonly (string | null)[];
  actor: Actor;
  reason: string | null;
  /** The operation that runs this one as a step. */
  parentId?: string | undefined;
  requestId: string;
  sourceAddress: string | null;
  idempotencyKey: string | null;
  inputHash: string;
  input: unknown;
  /** The plan that `resolve` returned. A restarted server resumes from it. */
  plan: unknown;
  locks: string[];
  targets: Target[];
  steps: Step[];
  guards: Guard[];
  /** The safety checks that may fail. */
  overrides: GuardName[];
  /** Those of `overrides` that did fail, in the validation or later. They are recorded with the outcome. */
  overriddenChecks?: GuardName[] | undefined;
  warnings: Warning[];
  impact: Impact | null;
  progress: Progress | null;
  /**
   * The observed changes, which are recorded with the outcome. Each path starts with the id of the changed
   * object.
   */
  changes: Change[];
  failure: FailureInfo | null;
  /**
   * The operation's findings as plain JSON. The action's slice defines the format and decides where to expose
   * it.
   */
  report: unknown;
  startedAt: Date;
  endedAt: Date | null;
  observedAt: Date | null;
  cancellation?: Cancellation | undefined;
  /**
   * Set for a large request. Its intent is appended to the audit log when it leaves the queue or cancels another
   * operation. The intent is complete unless the request is refused.
   */
  isIntentDeferred?: true | undefined;
};

export const lacksIntent = ({ isIntentDeferred, state }: Operation): boolean =>
  isIntentDeferred === true && state === 'QUEUED';

/** Whether each part of a save takes tens of milliseconds, which other callers would have to wait for. */
export const isLargeOperation = ({ targets }: Operation): boolean => targets.length > 500;

type StoredPlan = Pick<Operation, 'plan' | 'locks' | 'isIntentDeferred' | 'overriddenChecks'> &
  Partial<Pick<Operation, 'stacks'>>;

const stringifyNullable = (value: unknown): string | null => (value === null ? null : JSON.stringify(value));
const parseNullable = <T>(text: string | null): T | null => (text === null ? null : JSON.parse(text));

/** Converts an operation to its row. `dryRun` has no column, because dry runs are never stored. */
export const toOperationRow = (operation: Operation): Row => ({
  id: operation.id,
  action: operation.action,
  state: operation.state,
  clusterId: operation.clusterId,
  stack: operation.stack,
  actorJson: JSON.stringify(operation.actor),
  actorId: operation.actor.id,
  reason: operation.reason,
  parentId: operation.parentId ?? null,
  requestId: operation.requestId,
  sourceAddress: operation.sourceAddress,
  idempotencyKey: operation.idempotencyKey,
  inputHash: operation.inputHash,
  inputJson: JSON.stringify(operation.input),
  planJson: JSON.stringify({
    plan: operation.plan,
    locks: operation.locks,
    stacks: operation.stacks,
    isIntentDeferred: operation.isIntentDeferred,
    overriddenChecks: operation.overriddenChecks,
  }),
  targetsJson: JSON.stringify(operation.targets),
  stepsJson: JSON.stringify(operation.steps),
  guardsJson: JSON.stringify(operation.guards),
  overridesJson: JSON.stringify(operation.overrides),
  warningsJson: JSON.stringify(operation.warnings),
  impactJson: stringifyNullable(operation.impact),
  progressJson: stringifyNullable(operation.progress),
  changesJson: JSON.stringify(operation.changes),
  failureJson: stringifyNullable(operation.failure),
  reportJson: stringifyNullable(operation.report),
  startedAt: operation.startedAt,
  endedAt: operation.endedAt,
  observedAt: operation.observedAt,
  cancellationJson: stringifyNullable(operation.cancellation ?? null),
});

/** Converts a row to an operation. The row is not validated, because the server wrote it. */
export const fromOperationRow = (row: Row): Operation => ({
  id: row.id,
  action: row.action as ActionName,
  state: row.state as OperationState,
  dryRun: false,
  clusterId: row.clusterId,
  stack: row.stack,
  stacks: [],
  actor: JSON.parse(row.actorJson),
  reason: row.reason,
  parentId: row.parentId ?? undefined,
  requestId: row.requestId,
  sourceAddress: row.sourceAddress,
  idempotencyKey: row.idempotencyKey,
  inputHash: row.inputHash,
  input: JSON.parse(row.inputJson),
  ...(parseNullable<StoredPlan>(row.planJson) ?? {
    plan: null,
    locks: [],
  }),
  targets: JSON.parse(row.targetsJson),
  steps: JSON.parse(row.stepsJson),
  guards: JSON.parse(row.guardsJson),
  overrides: JSON.parse(row.overridesJson),
  warnings: JSON.parse(row.warningsJson),
  impact: parseNullable(row.impactJson),
  progress: parseNullable(row.progressJson),
  changes: JSON.parse(row.changesJson),
  failure: parseNullable(row.failureJson),
  report: parseNullable(row.reportJson),
  startedAt: row.startedAt,
  endedAt: row.endedAt,
  observedAt: row.observedAt,
  ...(row.cancellationJson !== null && { cancellation: JSON.parse(row.cancellationJson) }),
});

/** Returns the fields of an operation that events and filters can see. */
export const toOperationScalars = ({
  plan: _,
  locks: __,
  input: ___,
  report: ____,
  stacks: _____,
  isIntentDeferred: ______,
  traits: _______,
  overriddenChecks: ________,
  ...scalars
}: Operation): unknown => scalars;
