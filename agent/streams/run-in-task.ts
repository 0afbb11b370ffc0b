// Runs a program, such as a shell, in the container of a task, and forwards its input and output.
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
import { splitFrames } from './frames.ts';
import { readOutput } from './read-output.ts';
import { formatExecMarker, terminateProgram } from './terminate-program.ts';

/**
 * Retries are needed because the engine has the exit code only shortly after the stream ends, and the
 * terminal only shortly after it starts.
 */
const maxAttempts = 200;
const retryDelayMs = 50;
/**
 * The engine detaches from the program on this key sequence, and holds back its first key until another
 * arrives. The default starts with ctrl-p, which shells and editors need. Detaching cannot be disabled, so
 * this sequence is one that is hardly ever typed.
 */
const detachKeys = 'ctrl-^,ctrl-@,ctrl-^,ctrl-@,ctrl-^,ctrl-@';

/** @throws CommandFailure NOT_FOUND, NOT_ALLOWED, or an engine failure */
export async function runInTask(
  { engine, serviceRules, log }: { engine: Engine; serviceRules: ServiceRules; log: Log },
  args: StreamArgs<'RunInTask'>,
  channel: AgentChannel<'RunInTask'>,
): Promise<void> {
  const [summary] = await engine.containersOfTask(args.task);
  const container = summary && (await engine.containerDetails(summary.Id));
  if (summary === undefined || !container?.State.Running)
    throw new CommandFailure('REFUSED', 'NOT_FOUND', `task ${args.task} has no running container`);
  assertExecAllowed(container, serviceRules, args);

  const id = randomUUID();
  const user = args.user ?? undefined;
  const { Id: exec } = await engine.createExec(summary.Id, {
    Cmd: args.command,
    Env: [...args.env, formatExecMarker(id)],
    User: user,
    WorkingDir: args.folder ?? undefined,
    Tty: args.terminal,
    // Engines before 23.0 ignore this, and get the size only from `forwardInput`.
    ConsoleSize: args.size ? [args.size.rows, args.size.columns] : undefined,
    DetachKeys: detachKeys,
    AttachStdin: args.input,
    AttachStdout: true,
    AttachStderr: true,
  });
  const program = await engine.attach(exec, args.terminal);
  const disconnect = (): void => void program.destroy();
  channel.ended.addEventListener('abort', disconnect, { once: true });
  try {
    forwardInput(engine, exec, program, { channel, size: args.size });
    const isRunning = async (): Promise<boolean> => (await engine.exec(exec)).Running;
    await sendOutput(readOutput(program, isRunning), channel, args.terminal);
  } finally {
    channel.ended.removeEventListener('abort', disconnect);
    program.destroy();
    if (channel.ended.aborted && !(await terminateProgram(engine, summary.Id, { id, user })))
      log.warn({ task: args.task }, 'a program whose user went away may still run in this task');
  }
  await channel.write({ exitCode: await waitForExitCode(engine, exec) });
}

/** @throws CommandFailure NOT_ALLOWED */
function assertExecAllowed(
  { Config, HostConfig }: Awaited<ReturnType<Engine['containerDetails']>>,
  serviceRules: ServiceRules,
  permissions: HostAccessPermissions,
): void {
  const refuse = (reason: string): CommandFailure =>
    new CommandFailure('REFUSED', 'NOT_ALLOWED', `no program is run in this task: ${reason}`);
  const startupValues = [...(Config.Entrypoint ?? []), ...(Config.Cmd ?? []), ...(Config.Env ?? [])];
  if (
    startupValues.some((value) =>
      /skep-(?:server|agent)|\/skep\/.*\.cjs$|^SKEP_(?:DATA_DIR|AGENT_SERVER)=/.test(value),
    )
  )
    throw refuse('it is Skep itself');
  // Describes the container as a service spec, so that the same policy applies.
  const spec = {
    TaskTemplate: {
      ContainerSpec: { Mounts: HostConfig.Mounts, CapabilityAdd: HostConfig.CapAdd },
      Networks: [{ Target: HostConfig.NetworkMode }],
    },
  };
  try {
    serviceRules.check(spec, new Set(['host']), permissions, spec);
  } catch (error) {
    throw error instanceof CommandFailure ? refuse(error.message) : error;
  }
}

type TerminalSize = StreamArgs<'RunInTask'>['size'];

function forwardInput(
  engine: Engine,
  exec: string,
  program: Duplex,
  { channel, size: first }: { channel: Channel; size: TerminalSize },
): void {
  program.on('error', () => {});
  let resized = Promise.resolve();
  // The engine refuses a size until the program has its terminal.
  const resize = async (size: TerminalSize): Promise<void> => {
    for (let count = 0; size && count < maxAttempts && !channel.ended.aborted; count += 1)
      try {
        return await engine.resizeExec(exec, size.columns, size.rows);
      } catch {
        await delay(retryDelayMs);
      }
  };
  const setSize = (size: TerminalSize): void => {
    resized = resized.then(() => resize(size));
  };
  setSize(first);
  const pump = async (): Promise<void> => {
    for await (const data of channel.read()) {
      const item = parseShellInput(data);
      if (item === null) continue;
      if ('size' in item) setSize(item.size);
      else if (item.input === null) program.end();
      else if (!program.write(Buffer.from(item.input, 'base64')))
        await Promise.race([waitForDrain(program), ended(channel)]);
    }
  };
  void pump();
}

const waitForDrain = (stream: Duplex): Promise<void> =>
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
  let remainder: Buffer = Buffer.alloc(0);
  try {
    for await (const chunk of output) {
      const items: ShellOutput[] = [];
      const add = (stream: 1 | 2, bytes: Buffer): void =>
        void items.push({ stream, bytes: bytes.toString('base64') });
      if (isTerminal) add(1, chunk);
      else remainder = splitFrames(Buffer.concat([remainder, chunk]), add);
      for (const item of items) if (!(await channel.write(item))) return;
    }
  } catch (error) {
    if (!channel.ended.aborted) throw error;
  }
}

async function waitForExitCode(engine: Engine, exec: string): Promise<number> {
  for (let count = 0; count < maxAttempts; count += 1) {
    const { Running, ExitCode } = await engine.exec(exec);
    if (!Running && ExitCode != null) return ExitCode;
    await delay(retryDelayMs);
  }
  throw new CommandFailure('UNKNOWN', 'ENGINE_TIMEOUT', 'the engine does not tell how the program ended');
}
