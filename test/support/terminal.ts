// A terminal of a test: a program runs in it as in a person's, with a size that can change.
import { spawn } from 'node:child_process';
import { type CliRunner, skepFile, splitArgs } from './skep.ts';

export type Terminal = {
  type(text: string): void;
  resize(columns: number, rows: number): void;
  /** What was shown so far. */
  shown(): string;
  ended: Promise<number>;
};

/** Node has no terminals to give; Python has. Lines on standard input say what to do. */
const relay = `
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

export const typeInTerminal = (
  skep: CliRunner,
  line: string,
  size: [columns: number, rows: number],
): Terminal => {
  const command = [process.execPath, skepFile, ...splitArgs(line)];
  const child = spawn('python3', ['-c', relay, JSON.stringify(size), ...command], {
    env: { ...skep.env, TERM: 'xterm' },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const say = (told: object): void => void child.stdin.write(`${JSON.stringify(told)}\n`);
  let shown = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    shown += text;
  });
  return {
    type: (text) => say({ type: text }),
    resize: (columns, rows) => say({ size: [columns, rows] }),
    shown: () => shown,
    ended: new Promise((resolve, reject) => {
      child.once('error', reject).once('close', (code) => resolve(code ?? -1));
    }),
  };
};
