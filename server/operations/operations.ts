// The one door for change. It knows no domain: what can be asked for are the actions that it is given.

import { isFinal } from '../../shared/operation-states.ts';
import { redact, redactText } from '../../shared/redact.ts';
import type { Requester } from '../audit/actor.ts';
import type { Audited } from '../audit/audited.ts';
import type { Denials } from '../audit/denials.ts';
import { failpoint } from '../platform/failpoints.ts';
import { auditUnavailable, Failure, needsPermission, toFailureInfo } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import { noopTrace, type Trace } from '../platform/trace.ts';
import type { AnyAction, Authorize } from './action.ts';
import { type ChangesSeen, createAddSeen } from './add-seen.ts';
import { type CommonInput, inputHash, parseInput, withoutSecrets } from './input.ts';
import type { Operation } from './operation.ts';
import { createOperationRunner, type OperationRunner } from './run-operation.ts';
import { createOperationStore } from './store.ts';
import { judged } from './verdict.ts';
import { whileStored } from './while-stored.ts';

/** How a mutation is answered: the operation as it stands, and a secret that is shown only here, only now. */
export type Answer = { operation: Operation; secret: unknown };

export type Operations = ReturnType<typeof createOperations>;

/**
 * Asked of what was asked for, and again when it is known what that is about.
 * @throws Failure for what is beyond the limits
 */
export type Limits = (action: string, input: unknown, operation: Operation | null) => Promise<void>;

/** The same for what is not there and for what the requester may not see. */
const unseen = (): Failure =>
  new Failure('NOT_FOUND', 'the object does not exist, or you may not see it', 'list what you can see');

const keyLifetimeMs = 24 * 3_600_000;

export const createOperations = ({
  actions,
  authorize,
  denials,
  onRecorded = () => undefined,
  onEnd = () => undefined,
  limitsOf = () => null,
  changesSeen = async () => [],
  inputHashKey = null,
  waitForAgents = async () => undefined,
  trace = noopTrace,
  clock,
  log,
  ...parts
}: Audited & {
  actions: readonly AnyAction[];
  authorize: Authorize;
  denials: Denials;
  /** Told of the first intent that could not be put on record, and of the first one afterwards that was. */
  onRecorded?: (could: boolean) => void;
  /** Hears of each operation once its outcome is on record. */
  onEnd?: (operation: Operation) => void;
  /** What a requester is limited to beyond clusters; null: nothing. */
  limitsOf?: (requester: Requester) => Limits | null;
  changesSeen?: ChangesSeen;
  /** Not in the database: a short password in an input could be guessed from a hash without a key. */
  inputHashKey?: string | null;
  /** Resolves when the agents that a new operation needs are back after the server's start, or no longer expected. */
  waitForAgents?: (operation: Operation) => Promise<void>;
  trace?: Trace;
}) => {
  const store = createOperationStore({ ...parts, clock, log, onEnd });
  const runner: OperationRunner = createOperationRunner({
    store,
    authorize,
    isLimited: (operation) => limitsOf(operation) !== null,
    addSeen: createAddSeen(changesSeen, log),
    trace,
    clock,
    log,
  });
  const byName = new Map(actions.map((action) => [action.name, action]));

  const actionOf = (name: string): AnyAction => {
    const action = byName.get(name);
    if (!action) throw new Error(`no action ${name}`);
    return action;
  };

  const begin = (requester: Requester, action: AnyAction, common: CommonInput, told: unknown): Operation => ({
    id: uuidv7(),
    action: action.name,
    state: 'QUEUED',
    dryRun: common.dryRun,
    clusterId: null,
    actor: requester.actor,
    // What is kept and told of it: somebody may have written a token where it does not belong.
    reason: common.reason && redactText(common.reason),
    requestId: requester.requestId,
    sourceAddress: requester.sourceAddress,
    idempotencyKey: common.idempotencyKey,
    inputHash: inputHash(told, inputHashKey),
    input: redact(JSON.parse(JSON.stringify(told))),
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

  const refusedWith = (failure: Failure): Partial<Operation> => ({
    state: 'REFUSED',
    failure: toFailureInfo(failure),
    endedAt: clock.now(),
  });

  /**
   * The operation that this idempotency key stands for, while it does.
   * @param input also matches an operation of an earlier version, which hashed it without a key.
   */
  const earlier = async (operation: Operation, input: unknown = null): Promise<Operation | null> => {
    if (operation.idempotencyKey === null) return null;
    const found = await store.findByKey(operation.actor.id, operation.action, operation.idempotencyKey);
    if (!found) return null;
    if (clock.now().getTime() - found.startedAt.getTime() > keyLifetimeMs) {
      await store.forgetKey(found.id);
      return null;
    }
    if (found.inputHash !== operation.inputHash && found.inputHash !== inputHash(input, null))
      throw new Failure(
        'IDEMPOTENCY_CONFLICT',
        `operation ${found.id} already used this idempotency key with other input`,
        'use a new key for each new request',
      );
    return runner.live(found.id) ?? found;
  };

  /** False: refused, and the operation says why. */
  const resolve = async (
    action: AnyAction,
    own: unknown,
    requester: Requester,
    operation: Operation,
  ): Promise<boolean> => {
    const limits = limitsOf(requester);
    try {
      await limits?.(action.name, own, null);
      const resolved = await action.resolve(own, requester);
      if (!authorize(requester.actor, action.permission, resolved.clusterId)) throw unseen();
      operation.clusterId = resolved.clusterId;
      operation.plan = resolved.plan;
      operation.locks = [...(resolved.locks ?? [])];
      operation.targets = resolved.targets.map((target) => ({ ...target, state: 'PENDING', failure: null }));
      await limits?.(action.name, own, operation);
      return true;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (error.code === 'BAD_USER_INPUT') throw error;
      operation.targets = (action.named?.(own) ?? []).map((target) => ({
        kind: target.kind,
        // As somebody wrote it: it may be anything, a secret too.
        name: redactText(target.name),
        id: null,
        state: 'PENDING',
        failure: null,
      }));
      Object.assign(operation, refusedWith(limits && error.code === 'NOT_FOUND' ? unseen() : error));
      return false;
    }
  };

  let couldRecord = true;
  const recorded = (could: boolean): void => {
    if (could === couldRecord) return;
    couldRecord = could;
    onRecorded(could);
  };
  const record = async (operation: Operation): Promise<void> => {
    // As it is now: it may go on while this is written.
    await store.open(structuredClone(operation)).catch(async (error: unknown) => {
      // The same request came twice at once, and the other one is on record: writing works.
      if (await earlier(operation).catch(() => null)) throw auditUnavailable('the change twice');
      log.error({ err: error, operation: operation.id }, 'an intent could not be recorded');
      recorded(false);
      throw auditUnavailable('the change, so it did nothing');
    });
    recorded(true);
  };

  const perform = async (
    requester: Requester,
    name: string,
    input: Record<string, unknown>,
  ): Promise<Answer> => {
    const action = actionOf(name);
    if (!authorize(requester.actor, action.permission)) {
      const failure = needsPermission(name, action.permission);
      await denials.denied({ ...requester, action: name, failure });
      throw failure;
    }
    const { common, own, told: asked } = parseInput(input, action.input);
    const { told, given } = withoutSecrets(asked, own, action.secrets ?? []);
    const operation = begin(requester, action, common, told);
    const waitMs = common.waitSeconds * 1_000;
    const before = await earlier(operation, told);
    if (before) return { operation: await runner.settled(before, waitMs), secret: null };
    const resolved = await resolve(action, own, requester, operation);
    if (resolved && action.reachable) await waitForAgents(operation);
    if (common.dryRun) {
      const refusal = resolved ? await judged(trace, action, operation) : null;
      if (refusal) Object.assign(operation, refusedWith(refusal));
      else if (resolved) Object.assign(operation, { state: 'SUCCEEDED', endedAt: clock.now() });
      return { operation, secret: null };
    }
    const recorded = record(operation);
    let secret: Promise<unknown> | null = null;
    try {
      if (!resolved) {
        await recorded;
        return { operation, secret: null };
      }
      secret = runner.start(action, operation, { recorded, waitMs, recovered: false, resumed: false, given });
      await recorded;
    } catch (error) {
      const other = await earlier(operation);
      if (!other) throw error;
      return { operation: await runner.settled(other, waitMs), secret: null };
    }
    const settled = await runner.settled(operation, waitMs);
    return { operation: settled, secret: isFinal(settled.state) ? await secret : null };
  };

  /** Days may have passed, and another server may have ended it: neither going on nor a verdict would be honest. */
  const leave = async (operation: Operation): Promise<void> => {
    const failure = toFailureInfo(
      new Failure(
        'RESTORED',
        'the server was restored from a backup during this operation; its result is unknown, and nothing was sent again',
        'check the result, then decide',
      ),
    );
    const previous = structuredClone(operation);
    const targets = operation.targets.map((target) =>
      target.state === 'PENDING' || target.state === 'RUNNING'
        ? { ...target, state: 'UNKNOWN' as const, failure }
        : target,
    );
    Object.assign(operation, { state: 'UNRESOLVED', failure, targets, endedAt: clock.now() });
    await store.save(operation, { previous, unsaved: null, ended: true });
  };

  return {
    /**
     * @throws Failure BAD_USER_INPUT, FORBIDDEN, IDEMPOTENCY_CONFLICT, AUDIT_UNAVAILABLE, DATABASE_UNAVAILABLE. All other refusals are operations.
     */
    perform: (requester: Requester, name: string, input: Record<string, unknown>): Promise<Answer> =>
      whileStored(parts.db, () => perform(requester, name, input)),
    /** Lets an open operation end early. @throws Failure NOT_CANCELLABLE */
    cancel: (id: string): Promise<Operation> => runner.cancel(id),
    /**
     * Changes the plan of an open operation, which its act reads as it goes on; stored when it resolves.
     * @throws Failure NOT_CANCELLABLE when it has ended, DATABASE_UNAVAILABLE
     */
    amend: (id: string, change: (plan: unknown) => void): Promise<void> => runner.amend(id, change),
    find: async (id: string): Promise<Operation | null> => runner.live(id) ?? (await store.find(id)),
    /** The operation that an actor asked for by this idempotency key, however long ago; null: it never was on record. */
    byKey: async (actorId: string, action: string, idempotencyKey: string): Promise<Operation | null> => {
      const found = await store.findByKey(actorId, action, idempotencyKey);
      return found && (runner.live(found.id) ?? found);
    },
    /** The open ones, in the order in which they came; as they are at this moment. */
    open: (): readonly Operation[] => runner.open(),
    /**
     * Goes on with what an earlier process left open.
     * @param restored the database is older than what was done: nothing of it is gone on with, all ends as UNRESOLVED.
     */
    recover: async (restored: boolean = false): Promise<void> => {
      await failpoint('recovery.begun');
      for (const operation of await store.listOpen()) {
        if (restored) {
          await leave(operation);
          continue;
        }
        // It runs again from the top, and begins these again.
        const endedAt = clock.now().toISOString();
        for (const step of operation.steps)
          if (step.state === 'RUNNING')
            Object.assign(step, {
              state: 'FAILED',
              detail: 'the server restarted',
              waitReason: undefined,
              endedAt,
            });
        const action = byName.get(operation.action);
        if (action) runner.resume(action, operation);
        else
          log.error(
            { operation: operation.id, action: operation.action },
            'an open operation of an unknown action',
          );
      }
    },
    stop: (): Promise<void> => runner.stop(),
  };
};
