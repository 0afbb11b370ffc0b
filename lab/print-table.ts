// Prints a small table to a terminal.

/** Prints the rows below a header. Each column is as wide as its longest cell. */
export const printTable = (
  header: readonly string[],
  rows: readonly (readonly string[])[],
  print: (formatRow: string) => void,
): void => {
  const widths = header.map((title, column) =>
    Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)),
  );
  const formatRow = (cells: readonly string[]): string =>
    `  ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')}`.trimEnd();
  print(formatRow(header));
  print(formatRow(widths.map((width) => '─'.repeat(width))));
  for (const row of rows) print(formatRow(row));
};
