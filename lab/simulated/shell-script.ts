// Predicts what a task's `sh -c` script prints and when it exits. It supports `echo`, `seq N`, `sleep`, `wait`,
// `exit N` and endless loops. Other commands succeed silently, and other blocks are skipped. A loop is read once
// and never run, so that no script can block the simulation.
import { getObject, getStrings, type JsonObject } from './json-fields.ts';
import { type ShellCommand, splitCommands } from './shell-commands.ts';

/** `offsetMs` counts from the start of the script. */
export type ScriptLine = { offsetMs: number; stream: 1 | 2; text: string };

export type ScriptRun = {
  /** The lines up to the end of the loop's first iteration. */
  lines: ScriptLine[];
  /** The lines from `firstIndex` on repeat every `periodMs`. */
  loop: { firstIndex: number; periodMs: number } | null;
  /** Null if the script runs until it is stopped, or if its end depends on an unsupported command. */
  exit: { code: number; afterMs: number } | null;
};

/** Further lines of a script are dropped. The repetitions of a loop do not count. */
const maxScriptLines = 100_000;
/** A loop that sleeps less than this for each of its lines is slowed down. */
const minMsPerLoopLine = 10;
/** About 30 years, which keeps all sums finite. */
const maxSleepMs = 1e12;

const msByUnit: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const blockStarts = new Set(['while', 'until', 'for', 'if', 'case']);
const blockEnds = new Set(['done', 'fi', 'esac']);
const leadingKeywords = new Set(['do', 'then', 'else', 'exec']);
const endlessConditions = new Set(['true', ':', 'sleep']);

/** An invalid duration takes no time, because `sleep` fails at once. */
const parseSleepMs = (duration = ''): number => {
  if (duration === 'infinity') return maxSleepMs;
  const [, amount = 0, unit = 's'] = /^([\d.]+)([smhd])?$/.exec(duration) ?? [];
  return Math.min(Math.round(Number(amount) * (msByUnit[unit] ?? 0)) || 0, maxSleepMs);
};

/** Returns the texts that `echo` or `seq` prints, at most `limit`. */
const listTexts = (name: string, args: readonly string[], limit: number): string[] => {
  if (name === 'echo') return limit > 0 ? [args.join(' ')] : [];
  return Array.from({ length: Math.min(Number(args[0]) || 0, limit) }, (_, index) => String(index + 1));
};

/** Returns null if the output goes to a file or a pipe. */
const findStream = ({ words, after }: ShellCommand): 1 | 2 | null => {
  if (after === '|' || words.some((word) => /^1?>(?!&2$)/.test(word))) return null;
  return words.some((word) => /^1?>&2$/.test(word)) ? 2 : 1;
};

const simulateScript = (script: string): ScriptRun => {
  const lines: ScriptLine[] = [];
  let nowMs = 0;
  let backgroundEndMs = 0;
  let loopStart: { index: number; ms: number } | null = null;
  let skippedDepth = 0;
  let isPredictable = true;
  for (const command of splitCommands(script)) {
    const start = command.words.findIndex((word) => !leadingKeywords.has(word));
    if (start < 0) continue;
    const words = command.words.slice(start).filter((word) => !/^\d?>/.test(word));
    if (skippedDepth === 0 && words[0] === 'while' && endlessConditions.has(words[1] ?? '')) {
      // An inner endless loop never returns to the outer one, so it replaces it.
      loopStart = { index: lines.length, ms: nowMs };
      words.shift();
    }
    const [name = '', ...args] = words;
    if (blockStarts.has(name)) {
      skippedDepth += 1;
      isPredictable = false;
    } else if (skippedDepth > 0) {
      if (blockEnds.has(name)) skippedDepth -= 1;
    } else if (name === 'done' && loopStart) {
      const count = lines.length - loopStart.index;
      const periodMs = Math.max(nowMs - loopStart.ms, count * minMsPerLoopLine);
      return { lines, loop: count > 0 ? { firstIndex: loopStart.index, periodMs } : null, exit: null };
    } else if (command.before === '||') {
      // The command before it has succeeded.
    } else if (name === 'echo' || name === 'seq') {
      const stream = findStream(command);
      if (stream === null) continue;
      for (const text of listTexts(name, args, maxScriptLines - lines.length))
        lines.push({ offsetMs: nowMs, stream, text });
    } else if (name === 'sleep') {
      const endMs = nowMs + parseSleepMs(args[0]);
      if (command.after === '&') backgroundEndMs = Math.max(backgroundEndMs, endMs);
      else nowMs = endMs;
    } else if (name === 'wait') {
      nowMs = Math.max(nowMs, backgroundEndMs);
    } else if (name === 'exit' && (isPredictable || command.before !== '&&')) {
      const hasCode = isPredictable && /^\d+$/.test(args[0] ?? '');
      return { lines, loop: null, exit: hasCode ? { code: Number(args[0]) % 256, afterMs: nowMs } : null };
    } else if (name !== ':' && name !== 'true') {
      isPredictable = false;
    }
  }
  return { lines, loop: null, exit: null };
};

/** A task whose command is not `sh -c SCRIPT` has an empty script. */
export const simulateTaskScript = (spec: JsonObject): ScriptRun => {
  const container = getObject(spec, 'ContainerSpec');
  const [shell, flag, script = ''] = [...getStrings(container, 'Command'), ...getStrings(container, 'Args')];
  return simulateScript(shell === 'sh' && flag === '-c' ? script : '');
};

/** Returns how many lines the script has printed after `elapsedMs`. */
export const countLines = ({ lines, loop }: ScriptRun, elapsedMs: number): number => {
  const countFirstLines = (ms: number): number => {
    const index = lines.findIndex(({ offsetMs }) => offsetMs > ms);
    return index < 0 ? lines.length : index;
  };
  const firstLoopLine = loop && lines[loop.firstIndex];
  if (!firstLoopLine || elapsedMs < firstLoopLine.offsetMs) return countFirstLines(elapsedMs);
  const iterations = Math.floor((elapsedMs - firstLoopLine.offsetMs) / loop.periodMs);
  return (
    iterations * (lines.length - loop.firstIndex) + countFirstLines(elapsedMs - iterations * loop.periodMs)
  );
};

/** @throws Error if the script never prints a line with this index. */
export const getLine = ({ lines, loop }: ScriptRun, index: number): ScriptLine => {
  const loopLength = lines.length - (loop?.firstIndex ?? 0);
  const iterations = loop ? Math.max(0, Math.floor((index - loop.firstIndex) / loopLength)) : 0;
  const line = lines[index - iterations * loopLength];
  if (!line) throw new Error(`the script has no line ${index}`);
  return { ...line, offsetMs: line.offsetMs + iterations * (loop?.periodMs ?? 0) };
};
