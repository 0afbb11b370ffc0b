// Runs the `console` blocks of a manual page, and compares the printed output with the page.
// docs/development/manual.md describes the format.
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { matchesOutput, parseConsoleBlock } from './console-block.ts';
import type { ManualShell } from './manual-shell.ts';
import { findSection, readSnippets } from './snippets.ts';

/** Without a terminal, `skep` prints a line for each step of its progress bar. Their number depends on timing. */
const progressLine = /^skep [a-z -]+: .*\b(?:QUEUED|RUNNING|waits)\b.*\n/gm;
/** The server of a test listens on loopback, unlike the one that the manual describes. */
const localOnlyWarning = /^Warning: .* \(LOCAL_ONLY\)\n/gm;

export type ConsoleOptions = {
  /** Runs only the commands below this heading, such as `## Leave`. Pass a literal: snippets.test.ts searches for it. */
  section?: string;
  /** Runs before each command that starts with the key, to prepare or await the state that the page describes. */
  before?: Readonly<Record<string, () => Promise<unknown>>>;
  /** Matches further text that differs between runs, such as the node that the scheduler chose. */
  varying?: readonly RegExp[];
};

/**
 * Runs the commands of a page in order, and saves its named files on the way. With `vitest --update`, it replaces
 * each output that differs.
 * @param page relative to the repository root. Pass a literal: snippets.test.ts searches for it.
 */
export const checkConsoleExamples = async (
  page: string,
  shell: ManualShell,
  { section, before = {}, varying = [] }: ConsoleOptions = {},
): Promise<void> => {
  const file = fileURLToPath(new URL(`../../${page}`, import.meta.url));
  const readLines = (): string[] => readFileSync(file, 'utf8').split('\n');
  const lines = readLines();
  const { start, end } = findSection(lines, section);
  const unusedHooks = new Set(Object.keys(before));

  const runBlock = async (block: string): Promise<string[]> => {
    const result: string[] = [];
    for (const { command, exitCode, output: expected } of parseConsoleBlock(block)) {
      for (const [prefix, hook] of Object.entries(before)) {
        if (!command.startsWith(prefix)) continue;
        unusedHooks.delete(prefix);
        await hook();
      }
      const { code, output: printed } = await shell.paste(command);
      const output = printed.replaceAll(progressLine, '').replaceAll(localOnlyWarning, '');
      expect.soft(code, `${page}: ${command}\n${output}`).toBe(exitCode);
      const shown = matchesOutput(expected, output, varying) ? expected : output.trimEnd();
      result.push(`$ ${command}`, ...(shown === '' ? [] : [shown.replaceAll(/[ \t]+$/gm, '')]));
    }
    return result;
  };

  const checked: string[] = [];
  let position = start;
  for (const { language, line, text } of readSnippets(page)) {
    if (line > end) break;
    const fileName = language === 'yaml' ? /^# (\S+\.ya?ml)\n/.exec(text)?.[1] : undefined;
    if (fileName !== undefined) shell.save(fileName, text);
    if (language !== 'console' || line <= start) continue;
    checked.push(...lines.slice(position, line), ...(await runBlock(text)));
    position = line + text.split('\n').length - 1;
  }
  expect(position, `${page} has a console block`).toBeGreaterThan(start);
  expect([...unusedHooks], `hooks that match no command of ${page}`).toEqual([]);
  checked.push(...lines.slice(position, end));
  if (expect.getState().snapshotState.snapshotUpdateState !== 'all') {
    expect(checked.join('\n'), page).toBe(lines.slice(start, end).join('\n'));
    return;
  }
  // A file snapshot would replace the whole page, and with it the updates of its other sections.
  const current = readLines();
  const range = findSection(current, section);
  writeFileSync(file, current.toSpliced(range.start, range.end - range.start, ...checked).join('\n'));
};
