// Handles a command from its arrival until the server confirms its result.
import { createHash } from 'node:crypto';
import {
  type CommandBody,
  commands,
  isCommand,
  parseCommand,
  redactArguments,
} from '../../protocol/commands.ts';
import type { Clock } from '../../shared/clock.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import { sh } from '../../shared/shell-quote.ts';
import type { EngineTrace } from '../engine/engine-trace.ts';
import { failpoint } from '../failpoints.ts';
import type { CommandEnvelope, Session } from '../link/connection-loop.ts';
import type { Log } from '../log.ts';
import type { Completion, CompletionReport } from './completion.ts';
import { createLanes } from './effect-lanes.ts';
import type { Execute } from './executors.ts';
import { CommandFailure, toFailedCompletion } from './failure.ts';
import type { Journal } from './journal.ts';

const resendDelayMs = 1_000;

/** Receives commands from the connection, executes them and reports their results. */
export interface Commands {
  /** Handles a new or repeated command. */
  receive(command: CommandEnvelope): void;
  /** Called when the connection is attached. It resends unconfirmed results. */
  attached(session: Session): void;
  detached(): void;
  /**
   * Stops starting commands. Resolves once the running effects have ended and an attempt was made to send
   * their results.
   */
  stop(): Promise<void>;
}

/**
 * @param allow - the command types that this agent executes
 * @param traced - runs a command and collects its engine calls, if the server requests a trace
 * @param onEffect - called after an effect, whatever its outcome, because the host may have changed. With
 * `isOfNode`, it changed a cluster node, which the result describes.
 */
export function createCommands({
  journal,
  execute,
  allow,
  traced,
  log,
  onEffect,
  clock,
}: {
  journal: Journal;
  execute: Execute;
  allow: ReadonlySet<string>;
  traced: EngineTrace['trace'];
  log: Log;
  onEffect: (isOfNode: boolean) => void;
  clock: Clock;
}): Commands {
  const results = new Map<string, CompletionReport>();
  const pending = new Set<string>();
  let session: Session | undefined;
  const lanes = createLanes();
  let isStopping = false;

  for (const id of journal.interrupted())
    try {
      journal.result(id, createInterruption());
    } catch (error) {
      log.error({ command: id, error: getErrorMessage(error) }, 'the journal could not be written');
      results.set(id, createInterruption());
    }
  for (const { id, completion } of journal.unconfirmed()) results.set(id, completion);

  const sendResult = async (id: string): Promise<void> => {
    const completion = results.get(id);
    const receiver = session;
    if (receiver === undefined || completion === undefined) return;
    try {
      await failpoint('command.beforeReport');
      await receiver.ask('complete', { command: id, ...completion });
      await failpoint('command.reported');
      results.delete(id);
      if (journal.get(id) === undefined) return;
      journal.confirmed(id);
      await failpoint('command.confirmed');
    } catch (error) {
      log.warn({ command: id, error: getErrorMessage(error) }, 'the server did not take a result yet');
      // The server's disk may be full or its database locked. The connection is still up, so nothing else
      // would resend the result.
      if (session === receiver && !isStopping) clock.after(resendDelayMs, () => void sendResult(id));
    }
  };

  const settle = async (id: string, completion: CompletionReport): Promise<void> => {
    // Reads arrive every two seconds, so only effects are logged at info level.
    const level = journal.get(id) === undefined ? 'debug' : 'info';
    log[level]({ command: id, ...summarizeCompletion(completion) }, 'command ended');
    results.set(id, completion);
    await sendResult(id);
  };

  const runCommand = (body: CommandBody, isTraced: boolean): Promise<CompletionReport> =>
    isTraced ? traced(() => tryExecute(body)) : tryExecute(body);

  const tryExecute = async (body: CommandBody): Promise<CompletionReport> => {
    try {
      return { outcome: 'DONE', ...(await execute(body)) };
    } catch (error) {
      return toFailedCompletion(error, body);
    }
  };

  const runEffect = async (
    id: string,
    body: CommandBody,
    notAfter: number,
    isTraced: boolean,
  ): Promise<void> => {
    if (isStopping) return;
    let completion: CompletionReport | undefined = checkExpiry(performance.now(), notAfter);
    try {
      if (completion === undefined) {
        await failpoint('command.beforeStarted');
        journal.started(id);
        await journal.synced();
        await failpoint('command.started');
        log.info({ command: id, kind: body.kind }, 'command started');
        completion = await runCommand(body, isTraced);
        await failpoint('command.executed');
      }
      const { seen: _, engine: __, ...journaled } = completion;
      journal.result(id, journaled);
      await failpoint('command.resultWritten');
    } catch (error) {
      log.error({ command: id, error: getErrorMessage(error) }, 'the journal could not be written');
      completion ??= toJournalFailure(error, journal.folder);
    }
    const settled = settle(id, completion);
    // The result is sent before the report.
    if (mayAffectReport(body)) onEffect(getLane(body) !== null);
    await settled;
  };

  const receiveEffect = (id: string, body: CommandBody, expiresInMs: number, isTraced: boolean): void => {
    const notAfter = performance.now() + expiresInMs;
    const entry = journal.get(id);
    // The result could not be journaled, and the server has already received it, so the command must not run
    // again.
    if (entry?.state === 'started') return void settle(id, createInterruption());
    try {
      // An entry that is only accepted means that an earlier process stopped before starting the command. The
      // engine was not called, so it may run now.
      failpoint('command.beforeAccepted');
      if (entry === undefined) journal.accepted(id, toJournalFields(body), { freesDisk: changesDisk(body) });
      failpoint('command.accepted');
    } catch (error) {
      log.error({ command: id, error: getErrorMessage(error) }, 'the journal could not be written');
      void settle(id, toJournalFailure(error, journal.folder));
      return;
    }
    pending.add(id);
    void lanes
      .run(getLane(body), () => runEffect(id, body, notAfter, isTraced))
      .finally(() => pending.delete(id));
  };

  const receiveRead = async (
    id: string,
    body: CommandBody,
    expiresInMs: number,
    isTraced: boolean,
  ): Promise<void> => {
    pending.add(id);
    const completion = checkExpiry(0, expiresInMs) ?? (await runCommand(body, isTraced));
    await settle(id, completion);
    // The result of a read is not retained: it is useless once the server stops waiting, and it may be a
    // secret.
    results.delete(id);
    pending.delete(id);
  };

  return {
    receive: ({ id, body, expiresInMs, trace: isTraced }) => {
      if (isStopping) return;
      failpoint('command.received');
      const known = journal.get(id)?.completion;
      if (known !== undefined) results.set(id, known);
      if (results.has(id)) return void sendResult(id);
      if (pending.has(id)) return;
      if (!isCommand(body.kind))
        return void settle(
          id,
          toRefusal('NOT_ALLOWED', `this agent does not support ${body.kind}; update it`),
        );
      if (!allow.has(body.kind))
        return void settle(
          id,
          toRefusal(
            'NOT_ALLOWED',
            `this agent does not allow ${body.kind}; add it to SKEP_AGENT_ALLOW on its host`,
          ),
        );
      const command = parseCommand(body);
      if (command === null)
        return void settle(
          id,
          toRefusal('INVALID_ARGUMENT', `the agent does not understand the arguments of ${body.kind}`),
        );
      if (commands[command.kind].mode === 'effect') receiveEffect(id, command, expiresInMs, isTraced);
      else void receiveRead(id, command, expiresInMs, isTraced);
    },
    attached: (next) => {
      session = next;
      for (const id of results.keys()) void sendResult(id);
    },
    detached: () => {
      session = undefined;
    },
    stop: async () => {
      isStopping = true;
      await lanes.idle();
    },
  };
}

function changesDisk({ kind }: CommandBody): boolean {
  return kind === 'FreeDisk' || kind === 'RemoveVolume';
}

function getLane(body: CommandBody): string | null {
  if ('service' in body) return `service:${body.service}`;
  if (changesDisk(body)) return 'disk';
  if (body.kind === 'CreateService') return `service:${String(body.spec.Name)}`;
  return body.kind === 'UpdateNode' || body.kind === 'RemoveNode' ? body.node : null;
}

/** The host report does not include services, disks, or the labels and availability of nodes. */
function mayAffectReport(body: CommandBody): boolean {
  if (body.kind === 'UpdateNode') return body.role != null;
  return !('service' in body || body.kind === 'CreateService' || changesDisk(body));
}

function toRefusal(code: 'NOT_ALLOWED' | 'INVALID_ARGUMENT' | 'EXPIRED', message: string): Completion {
  return toFailedCompletion(new CommandFailure('REFUSED', code, message));
}

function createInterruption(): Completion {
  return toFailedCompletion(
    new CommandFailure('UNKNOWN', 'INTERRUPTED', 'the agent stopped before the engine answered'),
  );
}

function checkExpiry(now: number, notAfter: number): Completion | undefined {
  return now < notAfter ? undefined : toRefusal('EXPIRED', 'the command arrived too late and did not run');
}

function toJournalFailure(error: unknown, folder: string): Completion {
  const { code } = error as NodeJS.ErrnoException;
  // The slash makes stat follow the link that systemd creates for the folder.
  const findLargest = sh`du -xhd 3 "$(stat -c %m ${`${folder}/`})" | sort -h | tail -n 20`;
  const cause =
    code === 'ENOSPC' || code === 'EDQUOT'
      ? `the disk that holds ${folder} is full. Free some space on the host, then try again. To find the largest folders, run there as root: ${findLargest}`
      : `${getErrorMessage(error)}. Check the disk that holds ${folder}, then try again`;
  const message = `the agent cannot write its journal, so it did nothing: ${cause}`;
  return toFailedCompletion(new CommandFailure('REFUSED', 'JOURNAL_FAILED', message));
}

function toJournalFields(body: CommandBody): { kind: string; argsHash: string; args: unknown } {
  const { kind } = body;
  const args = redactArguments(body);
  const argsHash = createHash('sha256')
    .update(JSON.stringify({ kind, ...args }))
    .digest('hex');
  return { kind, argsHash, args };
}

function summarizeCompletion(completion: Completion): object {
  return completion.outcome === 'DONE'
    ? { outcome: completion.outcome }
    : { outcome: completion.outcome, ...completion.failure };
}
