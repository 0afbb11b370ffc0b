// Commands to agents. Those of operations are rows, so that each takes effect at most once, whoever is killed when.

import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import {
  type CommandBody,
  type CommandName,
  type NamedCommand,
  omitSecretArguments,
  redactArguments,
  redactCommandError,
} from '../../../protocol/commands.ts';
import type { CommandOutcome, EngineTimes } from '../../../protocol/messages.ts';
import { parseResult, type ResultOf } from '../../../protocol/results.ts';
import type { Clock } from '../../../shared/clock.ts';
import { hasRedactedValues, redact } from '../../../shared/redact.ts';
import type { Run } from '../../operations/action.ts';
import type { Database } from '../../platform/database/database.ts';
import { rethrowAsAuditUnavailable } from '../../platform/database/database-error.ts';
import { failpoint } from '../../platform/failpoints.ts';
import { Failure, isFailureCode, optionsLost } from '../../platform/failure.ts';
import { uuidv7 } from '../../platform/ids.ts';
import { createReadCoalescer } from '../../platform/shared-reads.ts';
import type { Envelope, Links } from './agent-connections.ts';

/** How a command ended, before its result is parsed. */
export type CommandResult = {
  outcome: CommandOutcome;
  result: unknown;
  failure: { code: string; message: string } | null;
  /** What the agent read after the effect, when it told so just now: never stored. */
  seen?: unknown;
  /** The calls of its engine that the agent made, where it was asked: never stored, and as it says. */
  engine?: EngineTimes | null;
};

/** How a command ended, with the result that its name implies. */
export type Completion<Name extends CommandName> = Omit<CommandResult, 'outcome' | 'result'> &
  ({ outcome: 'DONE'; result: ResultOf<Name> } | { outcome: Exclude<CommandOutcome, 'DONE'>; result: null });

const toCompletion = <Name extends CommandName>(
  kind: Name,
  { outcome, result, ...rest }: CommandResult,
): Completion<Name> =>
  outcome === 'DONE'
    ? { ...rest, outcome, result: parseResult(kind, result) }
    : { ...rest, outcome, result: null };

type EffectRequest<Name extends CommandName> = {
  run: Run;
  hostId: string | (() => string);
  step: string;
  body: NamedCommand<Name>;
  expectations?: readonly Expectation[];
  workTimeoutMs?: number;
};

/** What the watcher will see when the command takes effect: not EXTERNAL (swarm/clusters/explain.ts). */
export type Expectation = { clusterId: string; subjectId: string; path: string; value: unknown };

/** A command that is on its way. */
export type Sent = { hostId: string; id: string; kind: CommandName };

/**
 * Hears of each command as it is sent, and of its end, unless the server stops before.
 * @returns `trace`: whether its agent shall tell which calls of its engine it made.
 */
export type OnSent = (command: Sent) => { trace: boolean; ended(result: CommandResult): void };

const readTimeoutMs = 30_000;
/** One that hangs does not hold up the others; a hundred callers do not ask a hundred times. */
const maxSameReads = 4;
const effectPatienceMs = 60_000;
const expiresInMs = 30_000;

/** An operation of which a command is on record has begun, whatever of it was saved before the process ended. */
const begin = 'UPDATE "Operation" SET "state" = \'RUNNING\' WHERE "id" = ? AND "state" = \'QUEUED\'';
const storeResult =
  'UPDATE "Command" SET "state" = ?, "resultJson" = ?, "failureJson" = ?, "endedAt" = ? WHERE "id" = ? AND "hostId" = ? AND "endedAt" IS NULL';

/** A command of an earlier process, and what became of it. */
export type SentBefore = CommandResult & { step: string; kind: string; args: Record<string, unknown> };

/** Sent before a restart with other arguments than it would have now: what became of it, observation must tell. */
const otherThanBefore: CommandResult = {
  outcome: 'UNKNOWN',
  result: null,
  failure: { code: 'INTERRUPTED', message: 'the server restarted and would now send another command' },
};

/** The failure of a command as the operation tells it. */
export const failureOf = ({ failure, outcome }: CommandResult): Failure => {
  const code = failure && isFailureCode(failure.code) ? failure.code : 'ENGINE_ERROR';
  if (outcome === 'UNKNOWN')
    return new Failure(
      'OUTCOME_UNKNOWN',
      failure?.message ?? 'the agent sent no result',
      'check the result, then decide',
    );
  // What the managers say comes in the words of their own protocol.
  const message = failure?.message.replaceAll(/rpc error: code = \w+ desc = /g, '');
  return new Failure(code, message ?? 'the command failed');
};

/**
 * Carries out a command whose effect a look will show.
 * @returns DONE, or UNKNOWN: then the operation says so until that look.
 * @throws Failure what the agent or its engine refused it with
 */
export const changeHost = async <Name extends CommandName>(
  commands: Commands,
  command: EffectRequest<Name>,
): Promise<Completion<Name>> => {
  const result = await commands.carryOut(command);
  if (result.outcome === 'FAILED' || result.outcome === 'REFUSED') throw failureOf(result);
  command.run.setUnknown(result.outcome === 'UNKNOWN');
  return result;
};

const told = (body: CommandBody, args = redactArguments(body)): { argsJson: string; argsHash: string } => {
  const argsJson = JSON.stringify(args);
  return { argsJson, argsHash: createHash('sha256').update(`${body.kind}\n${argsJson}`).digest('hex') };
};

export type Commands = ReturnType<typeof createCommands>;

export const createCommands = ({
  db,
  links,
  onSent,
  clock,
}: {
  db: Database;
  links: Links;
  onSent: OnSent;
  clock: Clock;
}) => {
  type Pending = { hostId: string; envelope: Envelope; settle: (result: CommandResult) => void };
  /** Effects without a result: sent again when the agent comes back. */
  const effects = new Map<string, Pending>();
  const reads = new Map<string, Pending>();
  const share = createReadCoalescer(maxSameReads);

  links.onOpen((link) => {
    for (const { hostId, envelope } of effects.values()) if (hostId === link.hostId) link.push(envelope);
  });
  links.onShut((hostId) => {
    for (const [id, read] of reads) {
      if (read.hostId !== hostId) continue;
      reads.delete(id);
      read.settle({
        outcome: 'FAILED',
        result: null,
        failure: { code: 'HOST_OFFLINE', message: 'the connection to the agent broke' },
      });
    }
  });

  const linkOf = (hostId: string) => {
    const link = links.of(hostId);
    if (!link)
      throw new Failure('HOST_OFFLINE', `the agent of host ${hostId} is not connected`, 'start the agent');
    return link;
  };

  const resultOf = (row: {
    state: string;
    resultJson: string | null;
    failureJson: string | null;
  }): CommandResult => ({
    outcome: row.state as CommandOutcome,
    result: row.resultJson === null ? null : JSON.parse(row.resultJson),
    failure: row.failureJson === null ? null : JSON.parse(row.failureJson),
  });

  const heard = async (
    hostId: string,
    envelope: Omit<Envelope, 'trace'>,
    wait: (envelope: Envelope) => Promise<CommandResult>,
  ): Promise<CommandResult> => {
    const { trace, ended } = onSent({ hostId, id: envelope.id, kind: envelope.body.kind });
    const result = await wait({ ...envelope, trace });
    ended(result);
    return result;
  };

  /** Waits for the result of an effect that is on its way. */
  const whenCompleted = (
    pending: Omit<Pending, 'settle'>,
    patienceMs: number,
    signal: AbortSignal,
  ): Promise<CommandResult> =>
    new Promise((resolve, reject) => {
      const { id } = pending.envelope;
      // Aborted while the row was written: the event has been already, and nothing would end the wait.
      if (signal.aborted) {
        reject(signal.reason);
        return;
      }
      const end = (): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', stopped);
        effects.delete(id);
      };
      const stopped = (): void => {
        end();
        reject(signal.reason);
      };
      const settle = (result: CommandResult): void => {
        end();
        resolve(result);
      };
      const timer = setTimeout(
        () =>
          settle({
            outcome: 'UNKNOWN',
            result: null,
            failure: { code: 'OUTCOME_UNKNOWN', message: 'the agent sent no result in time' },
          }),
        patienceMs,
      );
      signal.addEventListener('abort', stopped, { once: true });
      effects.set(id, { ...pending, settle });
      links.of(pending.hostId)?.push(pending.envelope);
      failpoint('command.afterSend');
    });

  const readNow = async (hostId: string, body: CommandBody, timeoutMs: number): Promise<unknown> => {
    const link = linkOf(hostId);
    const id = uuidv7();
    const wait = (envelope: Envelope): Promise<CommandResult> =>
      new Promise((resolve) => {
        const timer = setTimeout(() => {
          reads.delete(id);
          resolve({
            outcome: 'FAILED',
            result: null,
            failure: { code: 'ENGINE_TIMEOUT', message: 'no answer in time' },
          });
        }, timeoutMs);
        const settle = (answer: CommandResult): void => {
          clearTimeout(timer);
          resolve(answer);
        };
        reads.set(id, { hostId, envelope, settle });
        link.push(envelope);
      });
    const result = await heard(hostId, { id, operation: null, expiresInMs: timeoutMs, body }, wait);
    if (result.outcome !== 'DONE') throw failureOf(result);
    return result.result;
  };

  return {
    /** A read begun after this call, over the link and nowhere else; callers may share one. @throws Failure HOST_OFFLINE, ENGINE_TIMEOUT, or the engine's. */
    read: async <Name extends CommandName>(
      hostId: string,
      body: NamedCommand<Name>,
      timeoutMs = readTimeoutMs,
    ): Promise<ResultOf<Name>> => {
      const key = JSON.stringify([hostId, timeoutMs, body]);
      return parseResult<Name>(body.kind, await share(key, () => readNow(hostId, body, timeoutMs)));
    },
    /**
     * Sends a command of an operation, or finds what became of it when `step` was sent before, in this process or an
     * earlier one: then it keeps its id, and the agent's journal makes a second run impossible.
     * @param hostId where to send it; a function: asked only when the command is new, for one that was sent before goes
     * to the host that has it in its journal.
     * @param patienceMs how long to wait for a result; then UNKNOWN.
     * @throws Failure HOST_OFFLINE, or what the function throws: nothing was sent.
     */
    carryOut: async <Name extends CommandName>({
      run,
      hostId,
      step,
      body,
      expectations = [],
      workTimeoutMs = effectPatienceMs,
    }: EffectRequest<Name>): Promise<Completion<Name>> => {
      const operationId = run.operation.id;
      const args = told(body);
      // A plan that was read from the database has masks in place of driver options, and no engine may get those. As in
      // `sentBefore`, the command is only sent as expired: the agent reports what became of it, and never starts it.
      const isMasked = run.recovered && hasRedactedValues(body);
      const parse = (result: CommandResult): Completion<Name> => toCompletion<Name>(body.kind, result);
      const send = (to: string, id: string): Promise<Completion<Name>> =>
        heard(to, { id, operation: operationId, expiresInMs: isMasked ? 0 : expiresInMs, body }, (envelope) =>
          whenCompleted({ hostId: to, envelope }, workTimeoutMs, run.signal),
        ).then(parse);
      const earlier = run.resumed
        ? await db.read.command.findUnique({ where: { operationId_step: { operationId, step } } })
        : null;
      if (earlier?.endedAt) return parse(resultOf(earlier));
      if (earlier) {
        // Earlier versions hashed the arguments with the values of driver options.
        const hashes = [args.argsHash, told(body, omitSecretArguments(body)).argsHash];
        return hashes.includes(earlier.argsHash) ? send(earlier.hostId, earlier.id) : parse(otherThanBefore);
      }
      if (isMasked) throw optionsLost();
      const to = typeof hostId === 'string' ? hostId : hostId();
      linkOf(to);
      const id = uuidv7();
      const now = clock.now();
      await failpoint('command.beforeRow');
      const stored = db.write(async (tx) => {
        tx.$sql.insert('Command', {
          id,
          operationId,
          step,
          hostId: to,
          kind: body.kind,
          ...args,
          state: 'SENT',
          createdAt: now,
          sentAt: now,
        });
        tx.$sql.run(begin, [operationId]);
        for (const { value, ...rest } of expectations)
          tx.$sql.insert('Expectation', {
            ...rest,
            operationId,
            valueJson: JSON.stringify(value),
            createdAt: now,
          });
        await failpoint('command.rowWritten');
      });
      // The intent may be in the same commit. Without it, whatever came of the command's row says nothing.
      stored.catch(() => undefined);
      await run.recorded;
      await stored.catch(rethrowAsAuditUnavailable('the command, so it was not sent'));
      await failpoint('command.beforeSend');
      return send(to, id);
    },
    /**
     * What an earlier process sent for this operation, in that order, for an act that cannot send it again. A result that is
     * not here yet is asked of the agent: a command that never reached it expires there, so it does not run any more.
     */
    sentBefore: async ({ operation: { id: operationId }, signal }: Run): Promise<SentBefore[]> => {
      const rows = await db.read.command.findMany({ where: { operationId }, orderBy: { id: 'asc' } });
      return Promise.all(
        rows.map(async (row) => {
          const { id, hostId, step, kind } = row;
          const args = JSON.parse(row.argsJson);
          // Secrets are not stored. An agent that has the command looks at its id alone, the others at the time.
          const body = { value: '', ...args, kind };
          const ask = (): Promise<CommandResult> =>
            heard(hostId, { id, operation: operationId, expiresInMs: 0, body }, (envelope) =>
              whenCompleted({ hostId, envelope }, effectPatienceMs, signal),
            );
          return { ...(row.endedAt ? resultOf(row) : await ask()), step, kind, args };
        }),
      );
    },
    /** Nothing more will be heard of the host: what waits for it ends now, effects as UNKNOWN. */
    abandon: (hostId: string, { code, message }: Failure): void => {
      for (const { hostId: of, settle } of effects.values())
        if (of === hostId) settle({ outcome: 'UNKNOWN', result: null, failure: { code, message } });
      for (const [id, { hostId: of, settle }] of reads) {
        if (of !== hostId) continue;
        reads.delete(id);
        settle({ outcome: 'FAILED', result: null, failure: { code, message } });
      }
    },
    /** The first result counts. */
    completed: async (hostId: string, id: string, result: CommandResult): Promise<void> => {
      const read = reads.get(id);
      const body = (read ?? effects.get(id))?.envelope.body;
      // Agents of earlier versions leave the values of driver options in the engine's message.
      const failure =
        result.failure && body
          ? { ...result.failure, message: redactCommandError(result.failure.message, body) }
          : result.failure;
      if (read?.hostId === hostId) {
        reads.delete(id);
        read.settle({ ...result, failure });
        return;
      }
      const { outcome } = result;
      const stored = {
        state: outcome,
        resultJson: result.result == null ? null : JSON.stringify(redact(result.result)),
        failureJson: failure && JSON.stringify(redact(failure)),
      };
      await failpoint('command.beforeResult');
      const written = db.write(async (tx) => {
        const { state, resultJson, failureJson } = stored;
        tx.$sql.run(storeResult, [state, resultJson, failureJson, clock.now(), id, hostId]);
        await failpoint('command.resultWritten');
      });
      // Who waits goes on at once: what comes of it is written after this, by the same queue.
      const effect = effects.get(id);
      if (effect?.hostId === hostId)
        effect.settle({ ...resultOf(stored), seen: result.seen, engine: result.engine ?? null });
      await written;
      // The caller who waits for it is answered before the agent.
      await setImmediate();
      await failpoint('command.afterResult');
    },
  };
};
