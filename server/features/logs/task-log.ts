// The log of one task, from the agent where it ran. It goes on where it stopped when the agent was away.
import { type LogPosition, readLogPiece, type StreamArgs } from '../../../protocol/streams.ts';
import type { Clock } from '../../../shared/clock.ts';
import { type Channels, channelFailure } from '../../hosts/agents/channels.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { Failure, type FailureCode } from '../../platform/failure.ts';
import type { PlacedTask } from './find-tasks.ts';
import type { Piece } from './merge.ts';

/** Why lines are missing, or may be. */
export type Notice = { code: FailureCode; message: string; node: string; taskId: string | null };
export type LogArgs = Omit<StreamArgs<'ReadLogs'>, 'task'>;

export type TaskLogDeps = { hosts: Hosts; channels: Channels; clock: Clock };

const againMs = 1_000;
/** An agent that was reading and went away may be back so soon. */
const backWithinMs = 10_000;
const passing: readonly FailureCode[] = ['HOST_OFFLINE', 'ENGINE_UNREACHABLE', 'ENGINE_TIMEOUT'];

/** @param tell hears what is missing, once for each reason in a row. @param signal ends it. @param window of its channel */
export async function* readTaskLog(
  { hosts, channels, clock }: TaskLogDeps,
  task: PlacedTask,
  args: LogArgs,
  tell: (notice: Notice) => void,
  signal: AbortSignal,
  window: number,
): AsyncGenerator<Piece> {
  const { node } = task;
  let position: LogPosition | null = args.after ?? null;
  let told: FailureCode | null = null;
  let brokenAt: number | null = null;

  async function* read(): AsyncGenerator<Piece> {
    const host = hosts.ofMember(task.nodeId);
    if (!host) throw new Failure('HOST_OFFLINE', `node ${node} has no agent`, 'add its host: skep host add');
    const body = { kind: 'ReadLogs', ...args, after: position, task: task.id } as const;
    const channel = channels.open(host, body, window);
    const end = (): void => channel.end();
    signal.addEventListener('abort', end, { once: true });
    try {
      for await (const data of channel.read()) {
        const piece = readLogPiece(data);
        if (piece === null)
          throw new Failure('ENGINE_BAD_ANSWER', `the agent of ${host.name} sent something else than a log`);
        if (piece.hasGap)
          tell({
            code: 'CURSOR_TOO_OLD',
            message: `lines of task ${task.id} are missing: its log was rotated before they could be read, or is damaged`,
            node,
            taskId: task.id,
          });
        brokenAt = null;
        told = null;
        position = piece.position;
        yield piece;
      }
    } finally {
      signal.removeEventListener('abort', end);
      channel.end();
    }
    const failure = channelFailure(channel);
    if (failure && !signal.aborted) throw failure;
  }

  while (!signal.aborted) {
    try {
      yield* read();
      return;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      // A container that is gone took its log along; one that is not there yet will be.
      const isGone = error.code === 'NOT_FOUND';
      if (isGone && !(task.isRunning && args.follow)) return;
      const wasReading = position !== null || brokenAt !== null;
      brokenAt ??= clock.monotonicMs();
      const mayBeBack =
        args.follow || (wasReading && clock.monotonicMs() - brokenAt < clock.workTimeoutMs(backWithinMs));
      const goesOn = (isGone || passing.includes(error.code)) && mayBeBack;
      if (!isGone && told !== error.code && (args.follow || !goesOn)) {
        told = error.code;
        tell({
          code: error.code,
          message: error.hint ? `${error.message}; ${error.hint}` : error.message,
          node,
          taskId: null,
        });
      }
      if (!goesOn) return;
      // The others go on meanwhile.
      if (args.follow) yield { lines: [], isLive: true };
      await clock.delay(againMs, signal);
    }
  }
}
