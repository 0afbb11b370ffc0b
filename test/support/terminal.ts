// Runs the CLI in a resizable pseudo-terminal.
import { spawn } from 'node:child_process';
import { type CliRunner, skepFile, splitArgs } from './skep.ts';
import { until } from './until.ts';

type Size = [columns: number, rows: number];

export type Terminal = {
  type(text: string): void;
  resize(columns: number, rows: number): void;
  /** Returns the output so far. */
  output(): string;
  exitCode: Promise<number>;
};

/**
 * Node cannot allocate a pseudo-terminal, but Python can. The script reads its commands from standard input,
 * one JSON line each.
 */
const ptyScript = `
import fcntl, json, os, pty, select, struct, sys, termios
resize = lambda fd, size: fcntl.ioctl(fd, termios.TIOCSWINSZ, struct.pack('HHHH', size[1], size[0], 0, 0))
child, terminal = pty.fork()
if child == 0:
    resize(0, json.loads(sys.argv[1]))
    os.execvp(sys.argv[2], sys.argv[2:])
while True:
    ready = select.select([0, terminal], [], [])[0]
    try:
        if terminal in ready: os.write(1, os.read(terminal, 65536))
    except OSError: break
    if 0 in ready:
        line = json.loads(sys.stdin.buffer.raw.readline() or '{"type": ""}')
        if 'size' in line: resize(terminal, line['size'])
        else: os.write(terminal, line['type'].encode())
sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
`;

export const spawnInTerminal = (
  command: readonly string[],
  env: NodeJS.ProcessEnv,
  size: Size = [120, 24],
): Terminal => {
  const child = spawn('python3', ['-c', ptyScript, JSON.stringify(size), ...command], {
    env: { ...env, TERM: 'xterm' },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const send = (message: object): void => void child.stdin.write(`${JSON.stringify(message)}\n`);
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  return {
    type: (text) => send({ type: text }),
    resize: (columns, rows) => send({ size: [columns, rows] }),
    output: () => output,
    exitCode: new Promise((resolve, reject) => {
      child.once('error', reject).once('close', (code) => resolve(code ?? -1));
    }),
  };
};

export const runInTerminal = (skep: Pick<CliRunner, 'env'>, line: string, size?: Size): Terminal =>
  spawnInTerminal([process.execPath, skepFile, ...splitArgs(line)], skep.env, size);

/** Types the answer if the command asks whether to continue, and waits for its end. */
export const answerIfAsked = async (
  terminal: Terminal,
  answer: string,
): Promise<{ code: number; wasAsked: boolean; output: string }> => {
  let hasExited = false;
  const exitCode = terminal.exitCode.finally(() => {
    hasExited = true;
  });
  const hasPrompted = (): boolean => terminal.output().includes('Continue? [y/N]');
  await until(() => hasExited || hasPrompted(), 'the command asks or ends', 120_000);
  if (!hasExited) terminal.type(answer);
  return { code: await exitCode, wasAsked: hasPrompted(), output: terminal.output() };
};
