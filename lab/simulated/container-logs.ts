// Implements GET /containers/{id}/logs by simulating the output of a task's shell script. It supports `echo`,
// `seq`, `sleep` and an endless loop.
import type { ServerResponse } from 'node:http';
import { requireContainerTask } from './containers.ts';
import { formatGoTime } from './identifiers.ts';
import { getObject, getStrings } from './json-fields.ts';
import type { Engine, Task, World } from './model.ts';
import { parseFlag } from './query.ts';

type LogLine = { at: string; ms: number; stream: 1 | 2; text: string };

/** Yields each line that the script prints, with its offset in milliseconds from the start of the task. */
function* simulateScript(script: string): Generator<{ ms: number; stream: 1 | 2; text: string }> {
  const loop = /while (?:true|:); do (.*?);? done/.exec(script);
  const splitStatements = (text: string): string[] => text.split(/;|&&/).map((part) => part.trim());
  let ms = 0;
  for (const statement of splitStatements(loop ? script.slice(0, loop.index) : script)) {
    yield* runStatement(statement);
  }
  const body = splitStatements(loop?.[1] ?? '');
  // Searching a silent loop for its next line would block the process for seconds.
  const isSilent = !body.some((statement) => /^(?:echo|seq)\b/.test(statement));
  while (!isSilent && ms < 1e9) for (const statement of body) yield* runStatement(statement);

  function* runStatement(statement: string): Generator<{ ms: number; stream: 1 | 2; text: string }> {
    const [command = '', ...rest] = statement.split(' ');
    const text = rest.join(' ');
    if (command === 'sleep') ms += Number(text) * 1_000 || 0;
    else if (command === 'echo')
      yield {
        ms,
        stream: text.endsWith('>&2') ? 2 : 1,
        text: text.replace(/ *>&2$/, '').replaceAll(/['"]/g, ''),
      };
    else if (command === 'seq')
      for (let n = 1; n <= Number(text); n += 1) yield { ms, stream: 1, text: String(n) };
  }
  // A script's loop must contain a `sleep`, or time would never advance.
}

function* generateLogLines(task: Task): Generator<LogLine> {
  const container = getObject(task.spec, 'ContainerSpec');
  const [shell, flag, script = ''] = [...getStrings(container, 'Command'), ...getStrings(container, 'Args')];
  if (shell !== 'sh' || flag !== '-c') return;
  const start = Date.parse(task.createdAt);
  const end = task.state === 'running' ? Number.POSITIVE_INFINITY : Date.parse(task.stateAt);
  let count = 0n;
  for (const { ms, stream, text } of simulateScript(script)) {
    if (start + ms > end) return;
    count += 1n;
    yield { at: formatGoTime(BigInt(start + ms) * 1_000_000n + count), ms: start + ms, stream, text };
  }
}

const encodeLogFrame = ({ at, stream, text }: LogLine): Buffer => {
  const body = Buffer.from(`${at} ${text}\n`);
  const header = Buffer.alloc(8);
  header[0] = stream;
  header.writeUInt32BE(body.length, 4);
  return Buffer.concat([header, body]);
};

/**
 * Represents a line that was corrupted by a full disk. Engines since 23.0 end their response there, as if the
 * log had ended.
 */
const corruptLineMarker = 'DAMAGED';

/** @throws ApiError 404 if the container does not exist. */
export const streamLogs = (
  { clock }: World,
  engine: Engine,
  id: string,
  query: URLSearchParams,
  response: ServerResponse,
): void => {
  const task = requireContainerTask(engine, id);
  const lines = generateLogLines(task);
  const now = clock.now().getTime();
  const since = Number(query.get('since') ?? 0) * 1_000;
  let next = lines.next();
  let pastLines: LogLine[] = [];
  const tail = /^\d+$/.test(query.get('tail') ?? '') ? Number(query.get('tail')) : Number.POSITIVE_INFINITY;
  for (; !next.done && next.value.ms <= now; next = lines.next()) {
    pastLines.push(next.value);
    if (pastLines.length > 2 * tail + 1_000) pastLines = pastLines.slice(-tail);
  }
  response.writeHead(200, { 'Content-Type': 'application/vnd.docker.multiplexed-stream' });
  response.flushHeaders();
  const selected = tail === 0 ? [] : pastLines.slice(-tail).filter(({ ms }) => ms >= Math.floor(since));
  const end = selected.findIndex(({ text }) => text === corruptLineMarker);
  response.write(Buffer.concat(selected.slice(0, end < 0 ? undefined : end).map(encodeLogFrame)));
  if (end >= 0 || !parseFlag(query, 'follow') || task.state !== 'running') {
    response.end();
    return;
  }
  let cancel = (): void => undefined;
  const poll = (): void => {
    if (task.state !== 'running') {
      response.end();
      return;
    }
    const until = clock.now().getTime();
    for (; !next.done && next.value.ms <= until; next = lines.next())
      response.write(encodeLogFrame(next.value));
    cancel = clock.after(100, poll);
  };
  poll();
  response.on('close', () => cancel());
};
