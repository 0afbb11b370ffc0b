// `skep exec`: runs a program in a task on any node, as `docker exec` does in a container.
import { spawnSync } from 'node:child_process';
import type { Command } from 'commander';
import type { WebSocket } from 'ws';
import { SkepUnreachable } from '../../client/errors.ts';
import { describeProxyResponse } from '../../client/request.ts';
import { CliError, usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { exitStatusFromError } from '../exit-codes.ts';
import { resolveCluster } from '../resolve-names.ts';
import { getPlaintextWarning } from '../settings.ts';
import type { Transport } from '../transport.ts';
import { collectText } from '../values.ts';

type ExecOptions = {
  interactive?: boolean;
  tty?: boolean;
  env?: string[];
  user?: string;
  workdir?: string;
  privileged?: boolean;
  reason?: string;
};
type ControlMessage = { exitCode?: number; error?: { code: string; message: string; hint: string | null } };

/** As in the Docker CLI, `NAME` without a value takes its value from the local environment. */
const resolveEnvEntry = (text: string, env: NodeJS.ProcessEnv): string[] =>
  text.includes('=') ? [text] : env[text] === undefined ? [] : [`${text}=${env[text]}`];

const unreachableError = (reason: string): CliError =>
  new CliError(
    'unreachable',
    'UNREACHABLE',
    `The server does not answer: ${reason}`,
    'Check the address: skep context show',
  );

const noExecEndpointError = (): CliError =>
  new CliError(
    'failed',
    'UNREACHABLE',
    'The server is too old for skep exec.',
    'Update the server. If it is behind a proxy, make that forward WebSockets to /exec',
  );

const connect = async (transport: Transport, key: string): Promise<WebSocket> => {
  const Socket = await transport.loadWebSocket();
  const address = new URL(transport.activeUrl().replace(/^http/, 'ws'));
  address.pathname = address.pathname.replace(/\/graphql$/, '/exec');
  const socket = new Socket(address, undefined, {
    headers: { authorization: `Bearer ${key}` },
    perMessageDeflate: false,
  });
  await new Promise<void>((resolve, reject) => {
    const onOpen = (): void => {
      // An error message can arrive together with the handshake, before a listener is attached.
      socket.pause();
      resolve();
    };
    socket
      .once('open', onOpen)
      .once('unexpected-response', (_, { statusCode: status = 0 }) => {
        const { webSocketBlocked } = transport;
        // Skep itself responds with 503 if it has too many connections.
        const proxyCause = status < 500 && describeProxyResponse(address, status);
        if (status === 404) reject(noExecEndpointError());
        else if (proxyCause) reject(new SkepUnreachable(`${proxyCause} (HTTP status ${status})`, { status }));
        else
          reject(
            webSocketBlocked.aborted ? webSocketBlocked.reason : unreachableError(`HTTP status ${status}`),
          );
      })
      .once('error', ({ message }) => reject(unreachableError(message)));
  });
  return socket;
};

type TerminalSize = { columns: number; rows: number };
const getTerminalSize = ({ columns, rows }: NodeJS.WriteStream): TerminalSize | undefined =>
  columns > 0 && rows > 0 ? { columns, rows } : undefined;

/**
 * Sends terminal size changes to the server.
 * @returns a function that stops it
 */
const forwardResizes = (socket: WebSocket): (() => void) => {
  const { stdout } = process;
  const sendSize = (): void => {
    const size = getTerminalSize(stdout);
    if (size) socket.send(JSON.stringify({ size }));
  };
  stdout.on('resize', sendSize);
  return () => void stdout.off('resize', sendSize);
};

/**
 * Sends standard input to the program.
 * @returns a function that stops it
 */
const forwardInput = (socket: WebSocket, isTerminal: boolean): (() => void) => {
  const { stdin } = process;
  if (isTerminal) {
    stdin.setRawMode(true);
    // Node's raw mode still converts LF to CRLF, which would garble the output of editors. Leaving raw mode
    // restores all settings.
    spawnSync('stty', ['-opost'], { stdio: ['inherit', 'ignore', 'ignore'] });
  }
  stdin
    .on('data', (bytes: Buffer) => {
      stdin.pause();
      socket.send(bytes, () => stdin.resume());
    })
    .once('end', () => socket.send(JSON.stringify({ input: null })));
  return () => {
    stdin.pause();
    if (isTerminal) stdin.setRawMode(false);
  };
};

/**
 * The server pings every 10 seconds. After this many checks without a ping, the connection counts as lost.
 */
const maxMissedPings = 4;
const forbiddenCloseCode = 4403;
const pingCheckIntervalMs = 10_000;

/**
 * Detects a silently dropped connection, which Ctrl-C could not end while the terminal is in raw mode.
 * @returns a function that stops it
 */
const monitorConnection = (socket: WebSocket): (() => void) => {
  let missedPings = 0;
  socket.on('ping', () => {
    missedPings = 0;
  });
  const timer = setInterval(() => {
    // While the socket is paused for backpressure, pings are queued behind the output.
    missedPings = socket.isPaused ? 0 : missedPings + 1;
    if (missedPings > maxMissedPings) socket.terminate();
  }, pingCheckIntervalMs);
  return () => clearInterval(timer);
};

/**
 * Writes the program's output until it exits.
 * @returns its exit code
 */
const forwardOutput = (socket: WebSocket): Promise<number> =>
  new Promise((resolve, reject) => {
    const onConnectionLost = (): void =>
      reject(new CliError('open', 'CONNECTION_LOST', 'The connection broke; the program is ended.'));
    socket.on('message', (data: Buffer, isBinary) => {
      if (isBinary) {
        const stream = data[0] === 2 ? process.stderr : process.stdout;
        if (stream.write(data.subarray(1))) return;
        socket.pause();
        stream.once('drain', () => socket.resume());
        return;
      }
      const { exitCode, error }: ControlMessage = JSON.parse(String(data));
      if (exitCode !== undefined) resolve(exitCode);
      else if (error)
        reject(new CliError(exitStatusFromError(error.code), error.code, error.message, error.hint));
    });
    socket.on('error', onConnectionLost).on('close', (code) => {
      if (code !== forbiddenCloseCode) return onConnectionLost();
      reject(
        new CliError(
          'denied',
          'FORBIDDEN',
          'The key or session has ended, or its grants changed; the program is ended.',
        ),
      );
    });
    socket.resume();
  });

export const addExec = (runtime: CliRuntime, program: Command): void => {
  addSubcommand<ExecOptions>(
    runtime,
    program,
    'exec <task> <command...>',
    {
      summary: 'Run a command in a running task, on whichever node it is',
      examples: [
        'exec -i -t web.1 sh',
        "exec --reason 'why is it slow' web.1 ps",
        'exec -i db.1 psql < query.sql',
      ],
    },
    (command) =>
      command
        .passThroughOptions()
        .option('-i, --interactive', 'send standard input to the command')
        .option('-t, --tty', 'give the command a terminal')
        .option('-e, --env <name=value>', 'set an environment variable; may be repeated', collectText)
        .option('-u, --user <user>', 'user name or id, and group: name[:group]')
        .option('-w, --workdir <folder>', 'working directory in the container')
        .option('--privileged', 'not supported: it would give full access to the host')
        .option('--reason <text>', 'reason, saved in the audit log'),
    async (session, [task = '', ...command], options) => {
      const { interactive: input = false, tty = false, env = [], user, workdir: folder, reason } = options;
      if (options.privileged)
        throw usageError(
          '--privileged is not supported: it would give the command full access to the host.',
          'Use docker exec --privileged on the host itself',
        );
      if (tty && input && !process.stdin.isTTY)
        throw usageError('Standard input is not a terminal.', 'Leave out -t');
      const { id: cluster } = await resolveCluster(session);
      const { url, key } = session.settings;
      const warning = getPlaintextWarning(url);
      if (warning !== null) session.err(warning);
      const socket = await connect(session.transport, key());
      const request = {
        cluster,
        task,
        command,
        terminal: tty,
        input,
        user,
        folder,
        reason,
        ...(tty ? { size: getTerminalSize(process.stdout) } : {}),
        env: [...env, ...(tty ? ['TERM'] : [])].flatMap((text) => resolveEnvEntry(text, runtime.env)),
      };
      const exited = forwardOutput(socket);
      socket.send(JSON.stringify(request));
      const cleanups = [
        monitorConnection(socket),
        ...(tty ? [forwardResizes(socket)] : []),
        ...(input ? [forwardInput(socket, tty)] : []),
      ];
      const onAbort = (): void => socket.terminate();
      session.signal.addEventListener('abort', onAbort, { once: true });
      try {
        runtime.exit.code = await exited;
        return 'succeeded';
      } finally {
        session.signal.removeEventListener('abort', onAbort);
        for (const cleanup of cleanups) cleanup();
        socket.close();
      }
    },
  );
};
