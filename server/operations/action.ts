// Defines actions. A slice exports an action, and operations.ts, the only entry point for changes, runs it.

import type { z } from 'zod';
import type { Clock } from '../../shared/clock.ts';
import type { Place } from '../../shared/grants.ts';
import type { Permission } from '../../shared/permissions.ts';
import type { Actor, Requester } from '../audit/actor.ts';
import type { ConcurrencyLimit } from '../platform/concurrency-limit.ts';
import type { Change } from '../platform/events/event.ts';
import type { Failure } from '../platform/failure.ts';
import type { ActionName, MutationRequest } from './mutation.ts';
import type { Guard, GuardName, Impact, Operation, Progress, Target, Warning } from './operation.ts';
import type { StepReport } from './step-status.ts';
import type { TaskEffect } from './task-effect.ts';
import type { Traits, WriterTraits } from './traits.ts';
import type { Writes } from './writes.ts';

/** The cluster and targets of an action, resolved to ids when the intent is recorded. */
export type ResolvedAction<Plan, Transient = object> = {
  clusterId: string | null;
  /**
   * The stack of each object that the action reads or changes, or null for an object of no stack. The actor needs the
   * permission for all of them. The default is `[null]`, which requires it for the whole cluster.
   */
  stacks?: readonly (string | null)[];
  /**
   * The stacks whose objects change, if the action needs its permission for the whole cluster nevertheless. If that is
   * one stack, its team sees the operation, but cannot cancel or undo it. Defaults to `stacks`.
   */
  affectedStacks?: readonly (string | null)[] | undefined;
  /**
   * Everything that `execute` needs. It must be plain JSON, because a restarted server resumes from it. It
   * may contain secrets only in the sensitive fields of a spec: those are masked when the plan is stored, and
   * a restarted server does not send them.
   */
  plan: Plan;
  /**
   * Data that must not be stored, such as files and credentials. `validate` and `execute` receive this same object,
   * and `validate` may add to it. After a restart, they receive an empty one.
   */
  transient?: Transient;
  targets: readonly Pick<Target, 'kind' | 'id' | 'name' | 'isSuperseded'>[];
  /** The locks to hold during validation and execution, for example `role:<cluster id>`. Defaults to none. */
  locks?: readonly string[];
};

/** The findings of validation. If the operation is impossible, `validate` throws a Failure instead. */
export type ValidationResult = {
  /** The safety checks that failed. The operation is refused unless all of them are overridden. */
  guards?: readonly Guard[];
  warnings?: readonly Warning[];
  /** What happens to the managers. The numbers about tasks come from the effect. */
  impact?: Impact;
};

export type ValidationWithEffect = ValidationResult & { effect: TaskEffect };

/** Updates the fields of the same names in the running `Step`. */
export type UpdateStep = (
  report: StepReport,
  fields?: { stalledSince?: Date | null; waitReason?: string | undefined; childOperationId?: string },
) => void;

/** `overrides` are the safety checks that the parent has already made in its own way. */
export type ChildRequest = MutationRequest & { overrides?: readonly GuardName[] };

export type ChildOptions = {
  /** The name and target of the parent's step. The name defaults to the key. */
  name?: string;
  target?: string | null;
  /** Precedes what the child waits for in the parent's step. */
  activity?: string;
  /** Limits how many children are planned and submitted at once. */
  limit?: ConcurrencyLimit;
  onPoll?: (child: Operation) => void;
  /** Selects the outcomes other than success that do not fail the step. */
  tolerates?: (child: Operation, run: Run) => boolean;
};

/** The context that `execute` receives. It runs work for the targets and records the operation's progress. */
export type Run = {
  readonly action: AnyAction;
  readonly operation: Operation;
  /**
   * True if an earlier server process started executing the operation. The commands of that process are not
   * sent again (see hosts/agents/commands.ts).
   */
  readonly resumed: boolean;
  /**
   * True if an earlier server process accepted the operation, whether or not it started executing it. The
   * caller is gone and receives no response.
   */
  readonly recovered: boolean;
  /**
   * Resolves when the intent is durable, and rejects if it could not be recorded. Nothing may be changed
   * before it resolves.
   */
  readonly recorded: Promise<void>;
  /** Aborted when the server stops. That ends every wait, and the next server start resumes the operation. */
  readonly signal: AbortSignal;
  /**
   * Aborted when the operation is cancelled. A target that has started is finished, and the others are
   * skipped.
   */
  readonly cancel: AbortSignal;
  /** The clock to use for timeouts and delays. */
  readonly clock: Clock;
  /**
   * Runs `work` for each unfinished target and records the result. A failed target does not stop the others.
   * After a cancellation, targets that have not started are SKIPPED.
   */
  forEachTarget(work: (target: Target) => Promise<void>, options?: { parallel?: boolean }): Promise<void>;
  /**
   * Like `forEachTarget`, but for a single target. Use it in actions that schedule their targets themselves.
   * After a cancellation, a target that has not started is SKIPPED.
   */
  runTarget(target: Target, work: (target: Target) => Promise<void>): Promise<void>;
  /**
   * Acquires additional locks, for operations that run too long to hold all of them from the start. The locks
   * are stored with the operation, so it reacquires them before it resumes after a restart. Locks that it
   * already holds are not waited for. All locks are released when the operation ends, at the latest.
   * @returns a function that releases these locks.
   * @throws Failure BUSY after `waitMs`.
   */
  acquireLocks(names: readonly string[], waitMs: number): Promise<() => void>;
  /**
   * Stores the current state of the operation, including its plan.
   * @throws Failure DATABASE_UNAVAILABLE
   */
  persist(): Promise<void>;
  /**
   * Runs `work` and records it as a step. `work` can report its status, and since when it is stalled, through
   * `updateStep`.
   * @param detail formats the result as the step's final detail.
   */
  step<T>(
    name: string,
    target: string | null,
    work: (updateStep: UpdateStep) => Promise<T>,
    detail?: (value: T) => string,
  ): Promise<T>;
  /**
   * Runs a mutation as a child operation with its own checks and record, and waits for it as a step.
   * @param key identifies the child within its parent, also after a restart.
   * @param plan is called only if the child does not exist yet. It returns nothing if the step is not needed.
   * @returns the finished child, or null if the step was not needed.
   * @throws Failure of the child.
   */
  child(
    key: string,
    plan: () => Promise<ChildRequest | null | undefined>,
    options?: ChildOptions,
  ): Promise<Operation | null>;
  /** Records that a step was not needed, with the reason. */
  skip(name: string, target: string | null, reason: string): void;
  warn(warning: Warning): void;
  progress(progress: Progress): void;
  /**
   * Sets the state to UNKNOWN while the effect of a change is unknown, and back to RUNNING once it is known.
   */
  setUnknown(isUnknown: boolean): void;
  /**
   * Adds observed changes, which are recorded with the outcome.
   * @param subject the id of the changed object.
   */
  changed(subject: string, changes: readonly Change[]): void;
  /** Stores the operation's findings. They must be plain JSON and must not contain secrets. */
  report(report: object): void;
  /** Records the start time of the read that showed the desired state. */
  observed(at: Date): void;
  /**
   * The values of the secret input fields (`Action.secrets`). They exist only in memory, so this is empty
   * after a restart.
   */
  readonly secrets: Readonly<Record<string, string>>;
  /**
   * Writes an audit record that a secret is about to be read. The secret may be read only after this
   * resolves.
   */
  recordSecretRead(): Promise<void>;
};

/**
 * An action either states that it writes no node or service, or it declares its writes and predicts their effect on
 * tasks. `validate` throws a Failure to refuse the operation.
 */
type Declaration<Plan, Transient> =
  | {
      traits: Traits;
      writes: null;
      validate?(
        plan: Plan,
        operation: Operation,
        transient: Partial<Transient>,
      ): Promise<ValidationResult | undefined>;
    }
  | {
      traits: Traits & WriterTraits;
      /** The shared rules check these (rules.ts). It must not read the cluster, and can be called at any time. */
      writes(plan: NoInfer<Plan>, operation: Operation): Writes;
      validate(
        plan: Plan,
        operation: Operation,
        transient: Partial<Transient>,
      ): Promise<ValidationWithEffect>;
    };

/**
 * A change that callers can request. `resolve` turns references into ids; if it throws a Failure, the
 * operation is recorded as refused. `validate` checks the change against freshly read state. `execute` makes
 * the change and observes the result, and it must be safe to run again from the top after a restart. Its
 * return value goes to the caller once and is never stored, so it can be a secret.
 */
export type Action<Input, Plan, Secret = void, Transient extends object = object> = Declaration<
  Plan,
  Transient
> & {
  /** These four come from the action's `Mutation`. */
  name: ActionName;
  permission: Permission;
  implies: readonly Permission[];
  input: z.ZodType<Input>;
  /** The permissions of its steps. If the caller lacks `permission`, the hint lists these too. */
  stepPermissions?: readonly Permission[];
  /**
   * The input fields that contain secrets. They are redacted before anything is stored, hashed or published,
   * and `execute` reads them from `run.secrets`. `resolve` receives them but must not put them in its result.
   */
  secrets?: readonly string[];
  /** Returns the targets as the input names them. They are recorded if `resolve` fails. Defaults to none. */
  namedTargets?(input: NoInfer<Input>): { kind: string; name: string }[];
  resolve(input: Input, requester: Requester): Promise<ResolvedAction<Plan, Transient>>;
  /**
   * Returns whether the resources that the plan needs can be read now. Agents take a moment to reconnect
   * after a restart, so a recovered operation waits up to two minutes for this to be true. If it is omitted,
   * the operation resumes immediately.
   */
  isReachable?(plan: Plan): Promise<boolean>;
  execute(run: Run, plan: Plan, transient: Partial<Transient>): Promise<Secret>;
  /**
   * Set this if `execute` changes things only through commands. Commands wait for the intent themselves, so
   * the operation can start while the intent is being written, and both are committed together. By default,
   * the operation starts once the intent is durable.
   */
  onlyCommands?: true;
  /**
   * Set this if `execute` changes the server's own data, where no command shows after a restart that it ran.
   * The RUNNING state is then stored first, because a second validation could refuse the operation for its
   * own changes.
   */
  writesServerData?: true;
  /**
   * Returns whether to cancel an open operation that holds one of this action's locks. By default, the action
   * waits for all of them.
   */
  interrupts?(other: Operation): boolean;
  /**
   * Waits for a limited resource other than a lock. It is called before validation, with the locks held, but not for an
   * operation that resumes.
   * @param signal is aborted if the operation is cancelled. A dry run has none.
   * @returns a function that is called when the operation ends, or null.
   * @throws Failure to refuse the operation.
   */
  reserve?(plan: Plan, operation: Operation, signal?: AbortSignal): Promise<(() => void) | null>;
  /**
   * Returns a warning while a state that ends by itself, such as an update by Docker, would make validation refuse the
   * operation. The operation then stays queued without its locks, for as long as it may wait for them. It is validated
   * afterwards in any case.
   */
  findWaitReason?(plan: Plan, operation: Operation): Promise<Warning | null>;
  /** Returns how long the operation may wait for its locks. By default, that is as long as its request waits. */
  getQueueTimeoutMs?(plan: Plan): number | undefined;
  /**
   * Set this if validation needs input that is not stored. After a restart, a queued operation is then refused
   * with this failure at once.
   */
  createLostInputFailure?(): Failure;
};

/** Defines an action, inferring its types from the input schema and the result of `resolve`. */
export const defineAction = <Input, Plan, Secret = void, Transient extends object = object>(
  action: Action<Input, Plan, Secret, Transient>,
): Action<Input, Plan, Secret, Transient> => action;

/**
 * An action of any type, for lists. This works because `Action` declares its functions as methods, whose
 * parameters TypeScript compares bivariantly.
 */
export type AnyAction = Action<unknown, unknown, unknown>;

/**
 * Returns whether one of the actor's grants has the permission and covers the place. `anywhere` only rejects a
 * request early, and never replaces the check of the object's own place.
 */
export type Authorize = (actor: Actor, permission: string, place: Place | 'anywhere') => boolean;
