// Parses a `console` block of the manual, and compares documented output with printed output.

export type ConsoleCommand = { command: string; exitCode: number; output: string };

/** A command starts with `$ `, continues after a backslash, and may end with `# exits with 3`. */
export const parseConsoleBlock = (block: string): ConsoleCommand[] => {
  if (!block.startsWith('$ ')) throw new Error(`A console block must start with "$ ":\n${block}`);
  return block
    .split(/^\$ /m)
    .slice(1)
    .map((text) => {
      const [command = ''] = text.split(/(?<!\\)\n/, 1);
      const exitCode = Number(/# exits with (\d+)$/.exec(command)?.[1] ?? 0);
      return { command, exitCode, output: text.slice(command.length + 1).trimEnd() };
    });
};

const placeholders: readonly [pattern: RegExp, name: string][] = [
  [/\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, '<id>'],
  [/\b(?:[0-9a-f]{64}|[0-9a-z]{25})\b/g, '<id>'],
  // A short id has a digit, is a column of its own, or follows `(task `. Any other word of 12 letters is text.
  [/\b(?=[a-z]*\d)[0-9a-z]{12}\b|^[a-z]{12}(?= {2}|$)|(?<=\(task )[a-z]{12}\b/gm, '<id>'],
  [/\b(?:\d{4}-\d\d-\d\d[T ])?\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z| UTC)?/g, '<time>'],
  [
    /\b(?:\d+(?:\.\d+)?|(?:less than|about) an?) ?(?:ms|s|min|seconds?|minutes?)\b(?: \d+ ?s\b)?/gi,
    '<duration>',
  ],
];

const normalize = (text: string, varying: readonly RegExp[]): string =>
  [...placeholders, ...varying.map((pattern) => [new RegExp(pattern, 'gm'), '<varying>'] as const)]
    .reduce((result, [pattern, name]) => result.replaceAll(pattern, name), text)
    .split('\n')
    .map((line) => line.trim().replaceAll(/\s+/g, ' '))
    .filter((line) => line !== '')
    .map((line) => `${line}\n`)
    .join('');

/**
 * Ignores ids, times, durations and the amount of white space. In `documented`, `…` stands for any text within
 * a line, or on a line of its own for any number of lines.
 */
export const matchesOutput = (
  documented: string,
  printed: string,
  varying: readonly RegExp[] = [],
): boolean => {
  const pattern = normalize(documented, varying)
    .replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')
    .replaceAll(/^…\n/gm, '(?:.*\\n)*')
    .replaceAll('…', '.*');
  return new RegExp(`^${pattern}$`).test(normalize(printed, varying));
};
