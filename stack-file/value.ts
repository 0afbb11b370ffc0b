// The values of a parsed stack file, and the diagnostics reported about them.

/**
 * A YAML value as Docker sees it: integers are bigint, other numbers are number, and a date is the string
 * that Go prints for it.
 */
export type YamlValue =
  | null
  | boolean
  | string
  | bigint
  | number
  | { readonly date: string }
  | YamlValue[]
  | Map<string, YamlValue>;
export type Path = readonly (string | number)[];

/** A position in a file. Lines start at 1. */
export type SourceLocation = { file: string; line: number };
/** `path` uses Docker's notation, such as `services.web.ports.0`. */
export type Diagnostic = SourceLocation & { path: string; message: string };

/** Thrown for an invalid stack file, with all of its problems. */
export class StackFileError extends Error {
  readonly problems: readonly Diagnostic[];

  constructor(diagnostics: readonly Diagnostic[]) {
    const problems = diagnostics.toSorted((a, b) => compareUtf8(a.file, b.file) || a.line - b.line);
    super(problems.map(formatDiagnostic).join('\n'));
    this.name = 'StackFileError';
    this.problems = problems;
  }
}

export const formatDiagnostic = ({ file, line, path, message }: Diagnostic): string =>
  `${file}:${line}: ${path === '' ? '' : `${path}: `}${message}`;

/**
 * Merges identical diagnostics into the first one, because a file often has the same issue in every service.
 */
export const groupDuplicates = (diagnostics: readonly Diagnostic[]): Diagnostic[] => {
  const groups = new Map<string, Map<number, Diagnostic>>();
  for (const diagnostic of diagnostics) {
    const { file, line, path, message } = diagnostic;
    const kind = path.replace(/[.\d]+$/, '').replace(/^.*\./, '');
    const key = JSON.stringify([file, kind, message]);
    const group = groups.get(key) ?? new Map<number, Diagnostic>();
    groups.set(key, group.has(line) ? group : group.set(line, diagnostic));
  }
  return [...groups.values()].flatMap((group) => {
    const [first, ...others] = group.values();
    if (!first || others.length === 0) return first ?? [];
    const lines = others.slice(0, 3).map(({ line }) => line);
    const more = others.length > 3 ? ` and ${others.length - 3} more` : '';
    return { ...first, message: `${first.message}; also in line ${lines.join(', ')}${more}` };
  });
};

export const formatPath = (path: Path): string => path.join('.');

/** Compares strings in UTF-8 byte order, as Go does. */
export const compareUtf8 = (a: string, b: string): number => {
  if (a === b) return 0;
  const length = Math.min(a.length, b.length);
  let index = 0;
  while (index < length && a.charCodeAt(index) === b.charCodeAt(index)) index += 1;
  return index === length ? a.length - b.length : (a.codePointAt(index) ?? 0) - (b.codePointAt(index) ?? 0);
};
