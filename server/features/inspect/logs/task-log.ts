// Reads one task's log from the agent of its host, and resumes at the same position after a disconnect.
import { type LogPosition, parseLogChunk, type StreamArgs } from '../../../../protocol/streams.ts';
import type { Clock } from '../../../../shared/clock.ts';
import { type Channels, getChannelFailure } from '../../../hosts/agents/channels.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { Failure, type FailureCode } from '../../../platform/failure.ts';
import type { PlacedTask } from './find-tasks.ts';
import type { LogChunk } from './merge.ts';

/** Explains why lines are or may be missing. */
export type LogNotice = { code: FailureCode; message: string; node: string; taskId: string | null };
export type LogArgs = Omit<StreamArgs<'ReadLogs'>, 'task'>;

export type TaskLogDeps = { hosts: Hosts; channels: Channels; clock: Clock };

const retryDelayMs = 1_000;
/** How long to wait for an agent that disconnected during a read. */
const reconnectTimeoutMs = 10_000;
export const transientCodes: readonly FailureCode[] = [
  'HOST_OFFLINE',
  'ENGINE_UNREACHABLE',
  'ENGINE_TIMEOUT',
];

/**
 * @param onNotice reports missing lines; consecutive failures with the same code are reported once.
 * @param onResponse is called whenever the task's engine has responded.
 * @param signal ends the stream.
 * @param window the flow control window of the channel.
 */
export async function* readTaskLog(
  { hosts, channels, clock }: TaskLogDeps,
  task: PlacedTask,
  args: LogArgs,
  { onNotice, onResponse }: { onNotice: (notice: LogNotice) => void; onResponse: () => void },
  signal: AbortSignal,
  window: number,
): AsyncGenerator<LogChunk> {
  const { node } = task;
  let position: LogPosition | null = args.after ?? null;
  let lastReportedCode: FailureCode | null = null;
  let interruptedAt: number | null = null;

  async function* read(): AsyncGenerator<LogChunk> {
    const host = hosts.findByMember(task.nodeId);
    // Like the log of a removed container, it no longer exists in the cluster.
    if (!host && task.isNodeRemoved && !task.isRunning) return;
    if (!host) throw new Failure('HOST_OFFLINE', `node ${node} has no agent`, 'add its host: skep host add');
    const body = { kind: 'ReadLogs', ...args, after: position, task: task.id } as const;
    const channel = channels.open(host, body, window);
    const end = (): void => channel.end();
    signal.addEventListener('abort', end, { once: true });
    try {
      for await (const data of channel.read()) {
        const chunk = parseLogChunk(data);
        if (chunk === null)
          throw new Failure('ENGINE_BAD_ANSWER', `the agent of ${host.name} sent something else than a log`);
        if (chunk.hasGap)
          onNotice({
            code: 'CURSOR_TOO_OLD',
            message: `lines of task ${task.id} are missing: its log was rotated before they could be read, or is damaged`,
            node,
            taskId: task.id,
          });
        interruptedAt = null;
        lastReportedCode = null;
        position = chunk.position;
        onResponse();
        yield chunk;
      }
    } finally {
      signal.removeEventListener('abort', end);
      channel.end();
    }
    const failure = getChannelFailure(channel);
    if (!failure || signal.aborted) return;
    // An agent's own messages do not say which host they come from.
    throw failure.code.startsWith('ENGINE_')
      ? new Failure(failure.code, `${node}: ${failure.message}`, failure.hint)
      : failure;
  }

  while (!signal.aborted) {
    try {
      yield* read();
      return;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      // A removed container has no log any more, but a running task's container may not exist yet.
      const isGone = error.code === 'NOT_FOUND';
      if (isGone) onResponse();
      if (isGone && !(task.isRunning && args.follow)) return;
      const wasReading = position !== null || interruptedAt !== null;
      interruptedAt ??= clock.monotonicMs();
      const mayRecover =
        args.follow ||
        (wasReading && clock.monotonicMs() - interruptedAt < clock.workTimeoutMs(reconnectTimeoutMs));
      const shouldRetry = (isGone || transientCodes.includes(error.code)) && mayRecover;
      if (!isGone && lastReportedCode !== error.code && (args.follow || !shouldRetry)) {
        lastReportedCode = error.code;
        onNotice({
          code: error.code,
          message: error.hint ? `${error.message}; ${error.hint}` : error.message,
          node,
          taskId: null,
        });
      }
      if (!shouldRetry) return;
      // Let the other tasks continue in the meantime.
      if (args.follow) yield { lines: [], isLive: true };
      await clock.delay(retryDelayMs, signal);
    }
  }
}
