// What a stack file is made of once its YAML is read, and what is said about it.

/** Of the YAML as docker sees it: integers are bigint, other numbers are number, and a date is Go's text of it. */
export type Value =
  | null
  | boolean
  | string
  | bigint
  | number
  | { readonly date: string }
  | Value[]
  | Map<string, Value>;
export type Path = readonly (string | number)[];

/** Where something stands. The line is 1 for the first one. */
export type Place = { file: string; line: number };
/** `path` as docker writes it, such as `services.web.ports.0`. */
export type Remark = Place & { path: string; message: string };

/** A stack file that is refused, with everything that is wrong in it. */
export class StackFileError extends Error {
  readonly problems: readonly Remark[];

  constructor(found: readonly Remark[]) {
    const problems = found.toSorted((a, b) => byBytes(a.file, b.file) || a.line - b.line);
    super(problems.map(remarkText).join('\n'));
    this.name = 'StackFileError';
    this.problems = problems;
  }
}

export const remarkText = ({ file, line, path, message }: Remark): string =>
  `${file}:${line}: ${path === '' ? '' : `${path}: `}${message}`;

/** What is said of many places once, with the first of them: a file has the same in each of its services. */
export const withoutRepeats = (remarks: readonly Remark[]): Remark[] => {
  const groups = new Map<string, Map<number, Remark>>();
  for (const remark of remarks) {
    const { file, line, path, message } = remark;
    const kind = path.replace(/[.\d]+$/, '').replace(/^.*\./, '');
    const key = JSON.stringify([file, kind, message]);
    const group = groups.get(key) ?? new Map<number, Remark>();
    groups.set(key, group.has(line) ? group : group.set(line, remark));
  }
  return [...groups.values()].flatMap((group) => {
    const [first, ...others] = group.values();
    if (!first || others.length === 0) return first ?? [];
    const lines = others.slice(0, 3).map(({ line }) => line);
    const more = others.length > 3 ? ` and ${others.length - 3} more` : '';
    return { ...first, message: `${first.message}; also in line ${lines.join(', ')}${more}` };
  });
};

export const pathText = (path: Path): string => path.join('.');

/** By code points of UTF-8, as Go compares texts. */
export const byBytes = (a: string, b: string): number => {
  if (a === b) return 0;
  const length = Math.min(a.length, b.length);
  let index = 0;
  while (index < length && a.charCodeAt(index) === b.charCodeAt(index)) index += 1;
  return index === length ? a.length - b.length : (a.codePointAt(index) ?? 0) - (b.codePointAt(index) ?? 0);
};
