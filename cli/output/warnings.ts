// Prints the warnings of a change, each once, although its dry run, progress and result all contain them.
import { toCliWording } from '../cli-wording.ts';
import type { Session } from '../session.ts';

type Warning = { code: string; message: string };

/** The lines that were already printed for one change. */
export type PrintedWarnings = Set<string>;

const formatWarning = ({ code, message }: Warning): string => `Warning: ${toCliWording(message)} (${code})`;

export const printWarnings = (
  { quiet, err }: Pick<Session, 'quiet' | 'err'>,
  warnings: readonly Warning[],
  printed: PrintedWarnings = new Set(),
): void => {
  if (quiet) return;
  for (const line of warnings.map(formatWarning).filter((line) => !printed.has(line))) {
    printed.add(line);
    err(line);
  }
};
