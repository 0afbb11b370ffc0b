// What a server can open a channel (channel.ts) to an agent for: who may allow it, its arguments, and what is sent both ways.

import * as z from 'zod/mini';
import type { Channel } from './channel.ts';
import type { DeepReadonly } from './fixed.ts';

const text = z.string();
const yes = z.boolean();

/** As the engine writes it: `2026-12-23T23:15:20.123456789Z`, always this long, so that texts sort as times do. */
const moment = text.check(z.regex(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z$/));

/** A place in the log of one container: behind its last line. `count`: lines in a row that have this time. */
const position = z.object({ at: moment, count: z.int() });

/** Of a terminal. */
const size = z.object({ columns: z.int(), rows: z.int() });

export const streams = {
  /** The log of a task’s container on this host. */
  ReadLogs: {
    group: 'logs',
    args: z.object({
      task: text,
      /** Only lines behind it; then `tail` does not count. */
      after: z.nullish(position),
      /** The last lines, of those that fit; null: all. */
      tail: z.nullish(z.int()),
      /** From this time on. */
      since: z.nullish(moment),
      /** Before this time. */
      until: z.nullish(moment),
      /** Only lines with this text, in capitals or not. */
      contains: z.nullish(text),
      /** What the log driver adds to each line, before its text. */
      details: yes,
      /** Goes on until the container has ended. */
      follow: yes,
    }),
  },
  /**
   * A program in the container of a task that runs on this host. The agent’s last item has the exit
   * code. When the server ends the channel, the program is ended.
   */
  RunInTask: {
    group: 'exec',
    args: z.object({
      task: text,
      command: z.array(text).check(z.minLength(1)),
      terminal: yes,
      /** Of the terminal when the program starts. */
      size: z.nullish(size),
      /** Something is typed, or sent. */
      input: yes,
      /** NAME=value: may be secret. */
      env: z.array(text),
      user: z.nullish(text),
      folder: z.nullish(text),
      /** The caller may use what reaches into hosts, and what controls their engines. */
      mayPrivileged: yes,
      mayControlEngine: yes,
    }),
  },
} as const;

export type StreamName = keyof typeof streams;
export const streamNames = Object.keys(streams) as readonly StreamName[];
export type StreamArgs<Name extends StreamName> = DeepReadonly<z.infer<(typeof streams)[Name]['args']>>;
export type StreamBody = { [Name in StreamName]: { readonly kind: Name } & StreamArgs<Name> }[StreamName];

/** The arguments as they are to be; null: they are not, or the kind is unknown. */
export const readStream = (body: { kind: string }): StreamBody | null => {
  if (!Object.hasOwn(streams, body.kind)) return null;
  const kind = body.kind as StreamName;
  const { data } = streams[kind].args.safeParse(body);
  return data === undefined ? null : ({ kind, ...data } as StreamBody);
};

export type LogPosition = DeepReadonly<z.infer<typeof position>>;
/** Time, 1 for standard output or 2 for standard error, and text without its end of line. */
export type LogLine = readonly [at: string, stream: 1 | 2, text: string];
export type LogPiece = {
  readonly lines: readonly LogLine[];
  /** Behind the last line that was read, whether it fitted or not. */
  readonly position: LogPosition | null;
  /** All lines of before are sent: what follows is new. */
  readonly isLive: boolean;
  /** Lines before these are lost: the log was rotated before they could be read. */
  readonly hasGap: boolean;
};

/** `bytes` is in base64. */
const shellOutput = z.union([
  z.object({ stream: z.union([z.literal(1), z.literal(2)]), bytes: text }),
  z.object({ exitCode: z.int() }),
]);
export type ShellOutput = z.infer<typeof shellOutput>;
/** Returns null for anything else. */
export const readShellOutput = (data: unknown): ShellOutput | null =>
  shellOutput.safeParse(data).data ?? null;

/** `input` is in base64, or null at the end of the input. */
const shellInput = z.union([z.object({ input: z.nullable(text) }), z.object({ size })]);
export type ShellInput = z.infer<typeof shellInput>;
/** Returns null for anything else. */
export const readShellInput = (data: unknown): ShellInput | null => shellInput.safeParse(data).data ?? null;

/** The items that each side sends. */
type StreamItems = {
  ReadLogs: { agent: LogPiece; server: never };
  RunInTask: { agent: ShellOutput; server: ShellInput };
};
/** The agent's end of a stream. */
export type AgentChannel<Name extends StreamName> = Channel<StreamItems[Name]['agent']>;
/** The server's end of a stream. */
export type ServerChannel<Name extends StreamName> = Channel<StreamItems[Name]['server']>;

const isPosition = (value: unknown): boolean => value === null || position.safeParse(value).success;
const isLine = (line: unknown): boolean =>
  Array.isArray(line) &&
  typeof line[0] === 'string' &&
  (line[1] === 1 || line[1] === 2) &&
  typeof line[2] === 'string';

/** Null: it is none. By hand, since there may be a hundred thousand lines. */
export const readLogPiece = (data: unknown): LogPiece | null => {
  const piece = data as LogPiece | null | undefined;
  const isPiece = Array.isArray(piece?.lines) && piece.lines.every(isLine) && isPosition(piece.position);
  return isPiece ? piece : null;
};

/** The place behind these lines, from the place behind those before. */
export const behind = (position: LogPosition | null, lines: readonly LogLine[]): LogPosition | null => {
  const last = lines.at(-1);
  if (last === undefined) return position;
  const [at] = last;
  let count = 1;
  while (count < lines.length && lines.at(-1 - count)?.[0] === at) count += 1;
  return { at, count: count === lines.length && position?.at === at ? position.count + count : count };
};
