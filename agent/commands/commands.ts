// What happens to a command between its arrival and the server's confirmation of its result.
import { createHash } from 'node:crypto';
import {
  type CommandBody,
  commands,
  isCommand,
  parseCommand,
  redactArguments,
} from '../../protocol/commands.ts';
import type { Clock } from '../../shared/clock.ts';
import type { EngineTrace } from '../engine/engine-trace.ts';
import { failpoint } from '../failpoints.ts';
import type { Envelope, Session } from '../link/link.ts';
import type { Log } from '../log.ts';
import type { Completion, Ending } from './completion.ts';
import type { Execute } from './executors.ts';
import { CommandFailure, completionOf } from './failure.ts';
import type { Journal } from './journal.ts';
import { createLanes } from './parallel-effects.ts';

const offerAgainMs = 1_000;

/** Takes commands from the link, carries them out and brings their results back. */
export interface Commands {
  /** A command arrived, for the first time or again. */
  receive(command: Envelope): void;
  /** The connection is attached: results not yet confirmed are sent again. */
  attached(session: Session): void;
  detached(): void;
  /** Begins no further command; resolves when the running effects have ended and their results were offered to the server. */
  stop(): Promise<void>;
}

/**
 * @param allow - command types that this agent carries out
 * @param traced - carries out, and tells of the calls of the engine, where the server asks for it
 * @param onEffect - called after each effect, whatever its outcome: the host may look different now, or with `isOfNode`
 * a node of the cluster, of which the result tells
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
  traced: EngineTrace['during'];
  log: Log;
  onEffect: (isOfNode: boolean) => void;
  clock: Clock;
}): Commands {
  const results = new Map<string, Ending>();
  const pending = new Set<string>();
  let session: Session | undefined;
  const lanes = createLanes();
  let isStopping = false;

  for (const id of journal.interrupted()) journal.result(id, interruption());
  for (const { id, completion } of journal.unconfirmed()) results.set(id, completion);

  const offer = async (id: string): Promise<void> => {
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
      log.warn({ command: id, error: messageOf(error) }, 'the server did not take a result yet');
      // Its disk may be full, or locked: the connection stands, and nobody else would bring the result.
      if (session === receiver && !isStopping) clock.after(offerAgainMs, () => void offer(id));
    }
  };

  const settle = async (id: string, completion: Ending): Promise<void> => {
    // Reads come every other second; what has an effect is worth a line.
    const level = journal.get(id) === undefined ? 'debug' : 'info';
    log[level]({ command: id, ...summaryOf(completion) }, 'command ended');
    results.set(id, completion);
    await offer(id);
  };

  const carryOut = (body: CommandBody, isTraced: boolean): Promise<Ending> =>
    isTraced ? traced(() => tryOut(body)) : tryOut(body);

  const tryOut = async (body: CommandBody): Promise<Ending> => {
    try {
      return { outcome: 'DONE', ...(await execute(body)) };
    } catch (error) {
      return completionOf(error, body);
    }
  };

  const runEffect = async (
    id: string,
    body: CommandBody,
    notAfter: number,
    isTraced: boolean,
  ): Promise<void> => {
    if (isStopping) return;
    let completion: Ending | undefined = expiry(performance.now(), notAfter);
    try {
      if (completion === undefined) {
        await failpoint('command.beforeStarted');
        journal.started(id);
        await journal.synced();
        await failpoint('command.started');
        log.info({ command: id, kind: body.kind }, 'command started');
        completion = await carryOut(body, isTraced);
        await failpoint('command.executed');
      }
      const { seen: _, engine: __, ...kept } = completion;
      journal.result(id, kept);
      await failpoint('command.resultWritten');
    } catch (error) {
      log.error({ command: id, error: messageOf(error) }, 'the journal could not be written');
      completion ??= journalFailure(error);
    }
    const settled = settle(id, completion);
    // The result comes first.
    if (mayShowInReport(body)) onEffect(laneOf(body) !== null);
    await settled;
  };

  const receiveEffect = (id: string, body: CommandBody, expiresInMs: number, isTraced: boolean): void => {
    const notAfter = performance.now() + expiresInMs;
    const known = journal.get(id);
    // Its result could not be written down, and the server has taken it: nothing is left to do.
    if (known?.state === 'started') return void settle(id, interruption());
    try {
      // Known and only accepted: an earlier process was stopped before it began. Nothing was sent: it may run now.
      failpoint('command.beforeAccepted');
      if (known === undefined) journal.accepted(id, journalled(body));
      failpoint('command.accepted');
    } catch (error) {
      log.error({ command: id, error: messageOf(error) }, 'the journal could not be written');
      void settle(id, journalFailure(error));
      return;
    }
    pending.add(id);
    void lanes
      .run(laneOf(body), () => runEffect(id, body, notAfter, isTraced))
      .finally(() => pending.delete(id));
  };

  const receiveRead = async (
    id: string,
    body: CommandBody,
    expiresInMs: number,
    isTraced: boolean,
  ): Promise<void> => {
    pending.add(id);
    const completion = expiry(0, expiresInMs) ?? (await carryOut(body, isTraced));
    await settle(id, completion);
    // A read that nobody waits for any more is worth nothing, and its answer may be a secret.
    results.delete(id);
    pending.delete(id);
  };

  return {
    receive: ({ id, body, expiresInMs, trace: isTraced }) => {
      if (isStopping) return;
      failpoint('command.received');
      const known = journal.get(id)?.completion;
      if (known !== undefined) results.set(id, known);
      if (results.has(id)) return void offer(id);
      if (pending.has(id)) return;
      if (!isCommand(body.kind) || !allow.has(body.kind))
        return void settle(id, refusal('NOT_ALLOWED', `this agent does not support ${body.kind}; update it`));
      const command = parseCommand(body);
      if (command === null)
        return void settle(
          id,
          refusal('INVALID_ARGUMENT', `the agent does not understand the arguments of ${body.kind}`),
        );
      if (commands[command.kind].mode === 'effect') receiveEffect(id, command, expiresInMs, isTraced);
      else void receiveRead(id, command, expiresInMs, isTraced);
    },
    attached: (next) => {
      session = next;
      for (const id of results.keys()) void offer(id);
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

function laneOf(body: CommandBody): string | null {
  if ('service' in body) return `service:${body.service}`;
  if (body.kind === 'FreeDisk') return 'disk';
  if (body.kind === 'CreateService') return `service:${String(body.spec.Name)}`;
  return body.kind === 'UpdateNode' || body.kind === 'RemoveNode' ? body.node : null;
}

/** Services, disks, and the labels and availability of nodes are in no report of the host. */
function mayShowInReport(body: CommandBody): boolean {
  if (body.kind === 'UpdateNode') return body.role != null;
  return !('service' in body || body.kind === 'CreateService' || body.kind === 'FreeDisk');
}

function refusal(code: 'NOT_ALLOWED' | 'INVALID_ARGUMENT' | 'EXPIRED', message: string): Completion {
  return completionOf(new CommandFailure('REFUSED', code, message));
}

function interruption(): Completion {
  return completionOf(
    new CommandFailure('UNKNOWN', 'INTERRUPTED', 'the agent stopped before the engine answered'),
  );
}

function expiry(now: number, notAfter: number): Completion | undefined {
  return now < notAfter ? undefined : refusal('EXPIRED', 'the command arrived too late and did not run');
}

function journalFailure(error: unknown): Completion {
  const message = `the agent cannot write its journal, so it did nothing: ${messageOf(error)}`;
  return completionOf(new CommandFailure('REFUSED', 'JOURNAL_FAILED', message));
}

function journalled(body: CommandBody): { kind: string; argsHash: string; args: unknown } {
  const { kind } = body;
  const args = redactArguments(body);
  const argsHash = createHash('sha256')
    .update(JSON.stringify({ kind, ...args }))
    .digest('hex');
  return { kind, argsHash, args };
}

function summaryOf(completion: Completion): object {
  return completion.outcome === 'DONE'
    ? { outcome: completion.outcome }
    : { outcome: completion.outcome, ...completion.failure };
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
