// The single entry point for changes. It has no domain knowledge and runs only the actions that are passed to
// it.

import { isFinal } from '../../shared/operation-states.ts';
import { redact, redactText } from '../../shared/redact.ts';
import type { Requester } from '../audit/actor.ts';
import type { Denials } from '../audit/denials.ts';
import type { AuditDeps } from '../audit/deps.ts';
import { auditUnavailable, Failure, toFailureInfo } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import { findCommonStack, toIndexedStack } from '../platform/indexed-stack.ts';
import { createKeyedMutex } from '../platform/keyed-mutex.ts';
import { noopTrace, type Trace } from '../platform/trace.ts';
import type { AnyAction, ResolvedAction } from './action.ts';
import { type ChildDeps, toChildKey } from './child.ts';
import { failIfDatabaseStalls } from './database-stall.ts';
import { createIdempotencyLookup } from './idempotency.ts';
import { type CommonInput, extractSecrets, hashInput, parseInput } from './input.ts';
import { isLargeRequest } from './limit-refusal.ts';
import type { ActionName } from './mutation.ts';
import { notFoundForStackGrants, refuseAt } from './needs-permission.ts';
import { createMergeObservedChanges, type FindObservedChanges } from './observed-changes.ts';
import type { Operation } from './operation.ts';
import {
  findClusterRefusal,
  findForbiddenPlace,
  type OperationPrincipals,
  refuseAction,
} from './operation-access.ts';
import {
  createOperationRunner,
  type OperationRunner,
  type RecheckTargets,
  type RunOptions,
} from './operation-runner.ts';
import { recoverOperations } from './recover.ts';
import { type FindTarget, findDeniedTargets, findRefusedTargets } from './refused-targets.ts';
import { type Rule, withRules } from './rules.ts';
import { createOperationStore } from './store.ts';
import { findTokenRefusal } from './token-refusal.ts';
import { validateDryRun } from './validation.ts';

/**
 * The response to a mutation: the current state of the operation, and a secret that is returned only this
 * once.
 */
export type OperationResponse = { operation: Operation; secret: unknown; isReplay: boolean };

type Submitted = { operation: Operation; secret: Promise<unknown> | null; isReplay?: true };

export type Operations = ReturnType<typeof createOperations>;

/**
 * Checks a request against the requester's limits. It is called with the input alone, and again once the
 * targets are resolved.
 * @throws Failure if the request exceeds the limits.
 */
export type CheckLimits = (action: AnyAction, input: unknown, operation: Operation | null) => Promise<void>;

export const createOperations = ({
  actions,
  rules = [],
  principals,
  denials,
  onRecorded = () => undefined,
  onEnd = () => undefined,
  getLimits = () => null,
  recheckTargets = async () => null,
  findObservedChanges = async () => [],
  findTarget = async () => undefined,
  inputHashKey = null,
  rehashInput = (hash) => hash,
  waitForAgents = async () => undefined,
  trace = noopTrace,
  clock,
  log,
  ...auditDeps
}: AuditDeps & {
  actions: readonly AnyAction[];
  rules?: readonly Rule[];
  principals: OperationPrincipals;
  denials: Denials;
  /** Called with false when recording an intent first fails, and with true when it next succeeds. */
  onRecorded?: (succeeded: boolean) => void;
  /** Called for each operation once its outcome is recorded. */
  onEnd?: (operation: Operation) => void;
  /** Returns the check for a requester's limits other than clusters, or null if there are none. */
  getLimits?: (requester: Requester, action: AnyAction) => CheckLimits | null;
  recheckTargets?: RecheckTargets;
  findObservedChanges?: FindObservedChanges;
  findTarget?: FindTarget;
  /**
   * The HMAC key for input hashes, stored outside the database. Without a key, a short password in an input
   * could be guessed from its hash.
   */
  inputHashKey?: string | null;
  /** Does to a new input hash what the rotations of the server's key did to the stored ones. */
  rehashInput?: (hash: string) => string;
  /**
   * Resolves when the agents that a new operation needs have reconnected after a server start, or are no
   * longer expected to.
   */
  waitForAgents?: (operation: Operation) => Promise<void>;
  trace?: Trace;
}) => {
  const store = createOperationStore({ ...auditDeps, clock, log, onEnd });
  const children: ChildDeps = {
    submit: async (requester, name, input) =>
      (await failIfDatabaseStalls(auditDeps.db, () => submit(requester, name, input, {}))).operation,
    find: async (id) => runner.findActive(id) ?? (await store.find(id)),
    findChild: (parent, key) => store.findChild(parent.id, toChildKey(parent, key)),
    cancel: (id, cancellation) => runner.cancel(id, cancellation),
  };
  const runner: OperationRunner = createOperationRunner({
    store,
    children,
    principals,
    recheckTargets,
    mergeObservedChanges: createMergeObservedChanges(findObservedChanges, log),
    trace,
    clock,
    log,
  });
  const byName = new Map<string, AnyAction>(actions.map((action) => [action.name, withRules(action, rules)]));

  const getAction = (name: string): AnyAction => {
    const action = byName.get(name);
    if (!action) throw new Error(`no action ${name}`);
    return action;
  };

  const createOperation = (
    requester: Requester,
    action: AnyAction,
    common: CommonInput,
    redactedInput: Record<string, unknown>,
    references: Record<string, unknown>,
  ): Operation => ({
    id: uuidv7(),
    action: action.name,
    traits: action.traits,
    state: 'QUEUED',
    dryRun: common.dryRun,
    clusterId: null,
    stack: null,
    stacks: [],
    actor: requester.actor,
    // The reason is stored and published, and a user may have pasted a token into it.
    reason: common.reason && redactText(common.reason),
    parentId: requester.parentId,
    requestId: requester.requestId,
    sourceAddress: requester.sourceAddress,
    idempotencyKey: common.idempotencyKey,
    inputHash: rehashInput(hashInput({ ...redactedInput, ...references }, inputHashKey)),
    input: redact(JSON.parse(JSON.stringify(redactedInput))),
    plan: null,
    locks: [],
    targets: [],
    steps: [],
    guards: [],
    overrides: common.override,
    warnings: [],
    impact: null,
    progress: null,
    changes: [],
    failure: null,
    report: null,
    startedAt: clock.now(),
    endedAt: null,
    observedAt: null,
  });

  const toRefusedFields = (failure: Failure): Partial<Operation> => ({
    state: 'REFUSED',
    failure: toFailureInfo(failure),
    endedAt: clock.now(),
  });

  const findByIdempotencyKey = createIdempotencyLookup({ store, runner, rehashInput, clock });

  /**
   * Resolves the action's targets into the operation.
   * @returns null if it was refused; `operation.failure` then has the reason.
   */
  const resolve = async (
    action: AnyAction,
    actionInput: unknown,
    caller: Requester,
    operation: Operation,
  ): Promise<ResolvedAction<unknown> | null> => {
    const { actor } = caller;
    const { permission } = action;
    const requester = {
      ...caller,
      scope: { permission, includesStackGrants: caller.scope?.includesStackGrants ?? true },
    };
    const checkLimits = getLimits(requester, action);
    try {
      const refusal = findClusterRefusal(principals, actor, action, actionInput);
      if (refusal) throw refusal;
      await checkLimits?.(action, actionInput, null);
      const resolved = await action.resolve(actionInput, requester);
      const stacks = [...new Set(resolved.stacks ?? [null])];
      const forbidden = findForbiddenPlace(principals, actor, permission, { ...resolved, stacks });
      if (forbidden)
        throw refuseAt(
          { principals, authorize: principals.authorize },
          actor,
          forbidden,
          { mutation: action.name },
          permission,
        );
      operation.clusterId = resolved.clusterId;
      operation.stacks = stacks;
      operation.stack = toIndexedStack(findCommonStack(resolved.affectedStacks ?? stacks));
      operation.plan = resolved.plan;
      operation.locks = [...(resolved.locks ?? [])];
      operation.targets = resolved.targets.map((target) => ({ ...target, state: 'PENDING', failure: null }));
      await checkLimits?.(action, actionInput, operation);
      return resolved;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (error.code === 'BAD_USER_INPUT') throw error;
      const named = action.namedTargets?.(actionInput) ?? [];
      const { targets, clusterId } = await findRefusedTargets(findTarget, actor, actionInput, named);
      operation.targets = targets.map((target) => ({ ...target, state: 'PENDING', failure: null }));
      operation.clusterId ??= clusterId;
      Object.assign(
        operation,
        toRefusedFields(
          checkLimits && principals.isLimitedToStacks(actor) && error.code === 'NOT_FOUND'
            ? notFoundForStackGrants(principals.getGrants(actor), named)
            : error,
        ),
      );
      return null;
    }
  };

  let lastRecordSucceeded = true;
  const recorded = (succeeded: boolean): void => {
    if (succeeded === lastRecordSucceeded) return;
    lastRecordSucceeded = succeeded;
    onRecorded(succeeded);
  };
  const recordIntent = async (operation: Operation): Promise<void> => {
    // Store a snapshot, because the operation may advance during the write.
    await store.open(structuredClone(operation)).catch(async (error: unknown) => {
      // A concurrent duplicate of this request was recorded first, so the database is still writable.
      if (await findByIdempotencyKey(operation).catch(() => null)) throw auditUnavailable('the change twice');
      log.error({ err: error, operation: operation.id }, 'an intent could not be recorded');
      recorded(false);
      throw auditUnavailable('the change, so it did nothing', error);
    });
    recorded(true);
  };

  /** @param action null if the operation was refused, so that it is only recorded. */
  const recordAndStart = async (
    action: AnyAction | null,
    operation: Operation,
    request: Pick<RunOptions, 'waitMs' | 'secrets' | 'transient'>,
  ): Promise<Submitted> => {
    if (action && isLargeRequest(operation)) operation.isIntentDeferred = true;
    const recorded = recordIntent(operation);
    try {
      const options = { ...request, recorded, recovered: false, resumed: false };
      const secret = action && runner.start(action, operation, options);
      await recorded;
      return { operation, secret };
    } catch (error) {
      const other = await findByIdempotencyKey(operation);
      if (!other) throw error;
      return { operation: other, secret: null, isReplay: true };
    }
  };

  const resume = (operation: Operation): void => {
    const action = byName.get(operation.action);
    if (action) runner.resume(action, operation);
    else
      log.error(
        { operation: operation.id, action: operation.action },
        'an open operation of an unknown action',
      );
  };

  const runExclusive = createKeyedMutex();
  const submit = async (
    requester: Requester,
    name: ActionName,
    input: Record<string, unknown>,
    references: Record<string, unknown>,
  ): Promise<Submitted & { waitMs: number }> => {
    const action = getAction(name);
    const failure =
      findTokenRefusal(requester.actor, action.traits) ??
      (principals.authorize(requester.actor, action.permission, 'anywhere')
        ? null
        : refuseAction(principals, requester.actor, action));
    if (failure) {
      const named = await findDeniedTargets(findTarget, requester.actor, action, input);
      await denials.denied({ ...requester, ...named, action: name, failure });
      throw failure;
    }
    const { common, actionInput, rawInput } = parseInput(input, action.input);
    const { redactedInput, secrets } = extractSecrets(rawInput, actionInput, action.secrets ?? []);
    const operation = createOperation(requester, action, common, redactedInput, references);
    const waitMs = common.waitSeconds * 1_000;
    const submitOnce = async (): Promise<Submitted> => {
      const existing = await findByIdempotencyKey(operation, redactedInput, waitMs);
      if (existing) return { operation: existing, secret: null, isReplay: true };
      const resolved = await resolve(action, actionInput, requester, operation);
      if (resolved && action.isReachable) await waitForAgents(operation);
      const transient = resolved?.transient ?? {};
      if (!common.dryRun)
        return recordAndStart(resolved ? action : null, operation, { waitMs, secrets, transient });
      const refusal = resolved ? await validateDryRun(trace, action, operation, transient) : null;
      operation.warnings.push(...runner.warnOfBlocker(action, operation));
      if (refusal) Object.assign(operation, toRefusedFields(refusal));
      else if (resolved) Object.assign(operation, { state: 'SUCCEEDED', endedAt: clock.now() });
      return { operation, secret: null };
    };
    // A repeated request waits for the first one to be recorded. Otherwise it would query registries again, and
    // could start the operation with its own waitSeconds.
    const submitted = await (common.idempotencyKey === null
      ? submitOnce()
      : runExclusive(JSON.stringify([requester.actor.id, name, common.idempotencyKey]), submitOnce));
    return { ...submitted, waitMs };
  };

  return {
    /**
     * Runs the named action.
     * @param references input fields as the caller wrote them. A retry must match, even if a name is gone by then.
     * @throws Failure BAD_USER_INPUT, FORBIDDEN, IDEMPOTENCY_CONFLICT, AUDIT_UNAVAILABLE or
     * DATABASE_UNAVAILABLE. Every other refusal is returned as a REFUSED operation.
     */
    perform: (
      requester: Requester,
      name: ActionName,
      input: Record<string, unknown>,
      references: Record<string, unknown> = {},
    ): Promise<OperationResponse> =>
      failIfDatabaseStalls(auditDeps.db, async () => {
        const {
          operation,
          secret,
          waitMs,
          isReplay = false,
        } = await submit(requester, name, input, references);
        const settled = await runner.waitUntilSettled(operation, waitMs);
        return { operation: settled, secret: isFinal(settled.state) ? await secret : null, isReplay };
      }),
    /**
     * Ends an open operation early.
     * @throws Failure NOT_CANCELLABLE
     */
    cancel: runner.cancel,
    amend: runner.amend,
    find: children.find,
    /** Returns the child that `Run.child` started with this key, as it was last stored. */
    findChild: children.findChild,
    /** Returns the children in the order of their starts. */
    listChildren: store.listChildren,
    /**
     * Returns the operation that an actor requested with this idempotency key, regardless of its age, or null
     * if none was recorded.
     */
    findByKey: async (actorId: string, action: string, idempotencyKey: string): Promise<Operation | null> => {
      const found = await store.findByKey(actorId, action, idempotencyKey);
      return found && (runner.findActive(found.id) ?? found);
    },
    /** Stored records can name an action that no longer exists. */
    findAction: (name: string): AnyAction | undefined => byName.get(name),
    listOpen: runner.listOpen,
    /** Resolves when the open operations of a request have ended. They hold its input in memory until then. */
    waitForRequest: (requestId: string): Promise<unknown> => runner.waitForRequest(requestId),
    recover: (restored?: boolean): Promise<void> => recoverOperations(store, clock, resume, restored),
    stop: (): Promise<void> => runner.stop(),
  };
};
