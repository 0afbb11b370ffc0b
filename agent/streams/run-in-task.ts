// Runs a program in the container of a task, such as a shell: what is typed goes in, what it writes comes out.
import { randomUUID } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import type { Channel } from '../../protocol/channel.ts';
import {
  type AgentChannel,
  parseShellInput,
  type ShellOutput,
  type StreamArgs,
} from '../../protocol/streams.ts';
import type { HostAccessPermissions } from '../../shared/spec-policy/authorize.ts';
import { CommandFailure } from '../commands/failure.ts';
import type { ServiceRules } from '../commands/service-rules.ts';
import type { Engine } from '../engine/engine.ts';
import type { Log } from '../log.ts';
import { formatExecMarker, terminateProgram } from './end-program.ts';
import { splitFrames } from './frames.ts';
import { readOutput } from './read-output.ts';

/** The engine knows the exit code a moment after the stream has ended, and the terminal a moment after it has begun. */
const tries = 200;
const pauseMs = 50;
/**
 * The engine leaves the program when these are typed, and keeps the first one back until another key comes. Its own default
 * begins with ctrl-p, which shells and editors need. None can be turned off, so they are some that are hardly ever typed.
 */
const detachKeys = 'ctrl-^,ctrl-@,ctrl-^,ctrl-@,ctrl-^,ctrl-@';

/** @throws CommandFailure NOT_FOUND, NOT_ALLOWED, or the engine's */
export async function runInTask(
  { engine, serviceRules, log }: { engine: Engine; serviceRules: ServiceRules; log: Log },
  asked: StreamArgs<'RunInTask'>,
  channel: AgentChannel<'RunInTask'>,
): Promise<void> {
  const [found] = await engine.containersOfTask(asked.task);
  const container = found && (await engine.containerDetails(found.Id));
  if (found === undefined || !container?.State.Running)
    throw new CommandFailure('REFUSED', 'NOT_FOUND', `task ${asked.task} does not run on this host`);
  check(container, serviceRules, asked);

  const id = randomUUID();
  const user = asked.user ?? undefined;
  const { Id: exec } = await engine.createExec(found.Id, {
    Cmd: asked.command,
    Env: [...asked.env, formatExecMarker(id)],
    User: user,
    WorkingDir: asked.folder ?? undefined,
    Tty: asked.terminal,
    // Engines before 23.0 know only what `takeInput` tells them.
    ConsoleSize: asked.size ? [asked.size.rows, asked.size.columns] : undefined,
    DetachKeys: detachKeys,
    AttachStdin: asked.input,
    AttachStdout: true,
    AttachStderr: true,
  });
  const program = await engine.attach(exec, asked.terminal);
  const leave = (): void => void program.destroy();
  channel.ended.addEventListener('abort', leave, { once: true });
  try {
    takeInput(engine, exec, program, { channel, size: asked.size });
    const isRunning = async (): Promise<boolean> => (await engine.exec(exec)).Running;
    await sendOutput(readOutput(program, isRunning), channel, asked.terminal);
  } finally {
    channel.ended.removeEventListener('abort', leave);
    program.destroy();
    if (channel.ended.aborted && !(await terminateProgram(engine, found.Id, { id, user })))
      log.warn({ task: asked.task }, 'a program whose user went away may still run in this task');
  }
  await channel.write({ exitCode: await exitCodeOf(engine, exec) });
}

/** @throws CommandFailure NOT_ALLOWED */
function check(
  { Config, HostConfig }: Awaited<ReturnType<Engine['containerDetails']>>,
  serviceRules: ServiceRules,
  may: HostAccessPermissions,
): void {
  const refuse = (why: string): CommandFailure =>
    new CommandFailure('REFUSED', 'NOT_ALLOWED', `no program is run in this task: ${why}`);
  const words = [...(Config.Entrypoint ?? []), ...(Config.Cmd ?? []), ...(Config.Env ?? [])];
  if (
    words.some((word) => /skep-(?:server|agent)|\/skep\/.*\.cjs$|^SKEP_(?:DATA_DIR|AGENT_SERVER)=/.test(word))
  )
    throw refuse('it is Skep itself');
  // A container as the service that it may come from.
  const spec = {
    TaskTemplate: {
      ContainerSpec: { Mounts: HostConfig.Mounts, CapabilityAdd: HostConfig.CapAdd },
      Networks: [{ Target: HostConfig.NetworkMode }],
    },
  };
  try {
    serviceRules.check(spec, new Set(['host']), may, spec);
  } catch (error) {
    throw error instanceof CommandFailure ? refuse(error.message) : error;
  }
}

type Size = StreamArgs<'RunInTask'>['size'];

function takeInput(
  engine: Engine,
  exec: string,
  program: Duplex,
  { channel, size: first }: { channel: Channel; size: Size },
): void {
  program.on('error', () => {});
  let resized = Promise.resolve();
  // The engine refuses a size until the program has its terminal.
  const resize = async (size: Size): Promise<void> => {
    for (let count = 0; size && count < tries && !channel.ended.aborted; count += 1)
      try {
        return await engine.resizeExec(exec, size.columns, size.rows);
      } catch {
        await delay(pauseMs);
      }
  };
  const setSize = (size: Size): void => {
    resized = resized.then(() => resize(size));
  };
  setSize(first);
  const take = async (): Promise<void> => {
    for await (const data of channel.read()) {
      const piece = parseShellInput(data);
      if (piece === null) continue;
      if ('size' in piece) setSize(piece.size);
      else if (piece.input === null) program.end();
      else if (!program.write(Buffer.from(piece.input, 'base64')))
        await Promise.race([drained(program), ended(channel)]);
    }
  };
  void take();
}

const drained = (stream: Duplex): Promise<void> =>
  new Promise((resolve) => {
    stream.once('drain', resolve).once('close', resolve);
  });
const ended = ({ ended: signal }: Channel): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });

async function sendOutput(
  output: AsyncIterable<Buffer>,
  channel: AgentChannel<'RunInTask'>,
  isTerminal: boolean,
): Promise<void> {
  let left: Buffer = Buffer.alloc(0);
  try {
    for await (const chunk of output) {
      const pieces: ShellOutput[] = [];
      const add = (stream: 1 | 2, bytes: Buffer): void =>
        void pieces.push({ stream, bytes: bytes.toString('base64') });
      if (isTerminal) add(1, chunk);
      else left = splitFrames(Buffer.concat([left, chunk]), add);
      for (const piece of pieces) if (!(await channel.write(piece))) return;
    }
  } catch (error) {
    if (!channel.ended.aborted) throw error;
  }
}

async function exitCodeOf(engine: Engine, exec: string): Promise<number> {
  for (let count = 0; count < tries; count += 1) {
    const { Running, ExitCode } = await engine.exec(exec);
    if (!Running && ExitCode != null) return ExitCode;
    await delay(pauseMs);
  }
  throw new CommandFailure('UNKNOWN', 'ENGINE_TIMEOUT', 'the engine does not tell how the program ended');
}
