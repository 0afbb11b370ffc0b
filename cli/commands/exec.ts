// `skep exec`: a program in a task, wherever it runs, as `docker exec` does in a container.
import { spawnSync } from 'node:child_process';
import type { Command } from 'commander';
import type { WebSocket } from 'ws';
import { addSubcommand, type CliRuntime, repeatableOption } from '../command.ts';
import { CliError, usageError } from '../complaint.ts';
import { exitStatusFromError } from '../exit-codes.ts';
import { resolveCluster } from '../find.ts';
import { getPlaintextWarning } from '../settings.ts';
import type { Transport } from '../transport.ts';

type Options = {
  interactive?: boolean;
  tty?: boolean;
  env?: string[];
  user?: string;
  workdir?: string;
  privileged?: boolean;
  reason?: string;
};
type Told = { exitCode?: number; error?: { code: string; message: string; hint: string | null } };

/** `NAME` alone takes the value from here, as docker does. */
const withValue = (text: string, env: NodeJS.ProcessEnv): string[] =>
  text.includes('=') ? [text] : env[text] === undefined ? [] : [`${text}=${env[text]}`];

const noAnswer = (reason: string): CliError =>
  new CliError(
    'unreachable',
    'UNREACHABLE',
    `The server does not answer: ${reason}`,
    'Check the address: skep context show',
  );

const noShellEndpoint = (): CliError =>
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
    const opened = (): void => {
      // A refusal can come with the greeting, before anybody listens.
      socket.pause();
      resolve();
    };
    socket
      .once('open', opened)
      .once('unexpected-response', (_, { statusCode }) => {
        const { webSocketBlocked } = transport;
        if (statusCode === 404) reject(noShellEndpoint());
        else
          reject(webSocketBlocked.aborted ? webSocketBlocked.reason : noAnswer(`HTTP status ${statusCode}`));
      })
      .once('error', ({ message }) => reject(noAnswer(message)));
  });
  return socket;
};

type Size = { columns: number; rows: number };
const terminalSize = ({ columns, rows }: NodeJS.WriteStream): Size | undefined =>
  columns > 0 && rows > 0 ? { columns, rows } : undefined;

/** @returns ends it */
const followSize = (socket: WebSocket): (() => void) => {
  const { stdout } = process;
  const tell = (): void => {
    const size = terminalSize(stdout);
    if (size) socket.send(JSON.stringify({ size }));
  };
  stdout.on('resize', tell);
  return () => void stdout.off('resize', tell);
};

/** What is typed or piped goes to the program. @returns ends that */
const sendInput = (socket: WebSocket, isTerminal: boolean): (() => void) => {
  const { stdin } = process;
  if (isTerminal) {
    stdin.setRawMode(true);
    // Node’s raw mode still makes \r\n of \n, which would garble what editors show. Ending it restores all.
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

/** Pings of the server come every 10 seconds; checks without one in between until it is taken for gone. */
const maxSilent = 4;
const checkMs = 10_000;

/** A connection can be lost without a word; a terminal in raw mode would then hear no Ctrl-C. @returns ends it */
const watchServer = (socket: WebSocket): (() => void) => {
  let silent = 0;
  socket.on('ping', () => {
    silent = 0;
  });
  const timer = setInterval(() => {
    // While the output is not taken, pings wait behind it.
    silent = socket.isPaused ? 0 : silent + 1;
    if (silent > maxSilent) socket.terminate();
  }, checkMs);
  return () => clearInterval(timer);
};

/** @returns the program’s exit code */
const attend = (socket: WebSocket): Promise<number> =>
  new Promise((resolve, reject) => {
    const lost = (): void =>
      reject(new CliError('open', 'CONNECTION_LOST', 'The connection broke; the program is ended.'));
    socket.on('message', (data: Buffer, isBinary) => {
      if (isBinary) {
        const stream = data[0] === 2 ? process.stderr : process.stdout;
        if (stream.write(data.subarray(1))) return;
        socket.pause();
        stream.once('drain', () => socket.resume());
        return;
      }
      const { exitCode, error }: Told = JSON.parse(String(data));
      if (exitCode !== undefined) resolve(exitCode);
      else if (error)
        reject(new CliError(exitStatusFromError(error.code), error.code, error.message, error.hint));
    });
    socket.on('error', lost).on('close', lost);
    socket.resume();
  });

export const addExec = (setting: CliRuntime, program: Command): void => {
  addSubcommand<Options>(
    setting,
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
        .addOption(repeatableOption('-e, --env <name=value>', 'set an environment variable; may be repeated'))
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
      const asked = {
        cluster,
        task,
        command,
        terminal: tty,
        input,
        user,
        folder,
        reason,
        ...(tty ? { size: terminalSize(process.stdout) } : {}),
        env: [...env, ...(tty ? ['TERM'] : [])].flatMap((text) => withValue(text, setting.env)),
      };
      const ended = attend(socket);
      socket.send(JSON.stringify(asked));
      const stops = [
        watchServer(socket),
        ...(tty ? [followSize(socket)] : []),
        ...(input ? [sendInput(socket, tty)] : []),
      ];
      const leave = (): void => socket.terminate();
      session.signal.addEventListener('abort', leave, { once: true });
      try {
        setting.exit.code = await ended;
        return 'succeeded';
      } finally {
        session.signal.removeEventListener('abort', leave);
        for (const stop of stops) stop();
        socket.close();
      }
    },
  );
};
