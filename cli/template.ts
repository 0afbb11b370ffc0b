// Go templates, as `docker … --format` takes them: https://docs.docker.com/engine/cli/formatting/
import { usageError } from './complaint.ts';
import { formatGoValue } from './go-text.ts';
import { functions } from './template-functions.ts';

type Scope = { dot: unknown; variables: Map<string, unknown> };
type Node = (scope: Scope) => string;
type Value = (scope: Scope) => unknown;

const wrong = (text: string): Error => new Error(text);

/** Each `json` in a pipeline can double its text, so a short template could otherwise fill the memory. */
const maxResultLength = 16 * 1_048_576;

const checkLength = (value: unknown): unknown => {
  if (typeof value === 'string' && value.length > maxResultLength)
    throw wrong(`a result is longer than ${maxResultLength} characters`);
  return value;
};

/** V8 reports an exhausted stack and a text that is too long with a RangeError, in words that name no cause. */
const messageOf = (error: Error): string => {
  if (!(error instanceof RangeError)) return error.message;
  return error.message.includes('call stack')
    ? 'it is nested too deeply'
    : 'a width or a result is out of range';
};

const isTrue = (value: unknown): boolean =>
  Array.isArray(value)
    ? value.length > 0
    : typeof value === 'object' && value !== null
      ? Object.keys(value).length > 0
      : Boolean(value);

/** Texts, numbers, names, and what stands in brackets. */
const wordsOf = (text: string): string[] => {
  const words = text.match(/"(?:[^"\\]|\\.)*"|`[^`]*`|:=|[()|,]|[^\s()|,"`]+/g) ?? [];
  return words;
};

const fieldOf = (from: unknown, path: string): unknown =>
  path
    .split('.')
    .filter(Boolean)
    .reduce<unknown>((value, name) => {
      if (value === null || value === undefined) return undefined;
      const found = Object(value) as Record<string, unknown>;
      // Rows of lists say which fields they have.
      if (!(name in found) && Object.isFrozen(found))
        throw wrong(
          `unknown field .${name}; use ${Object.keys(found)
            .map((one) => `.${one}`)
            .join(', ')}`,
        );
      return found[name];
    }, from);

const parsePipeline = (words: string[]): Value => {
  const operand = (): Value => {
    const word = words.shift() ?? '';
    if (word === '(') {
      const inner = parsePipeline(words);
      if (words.shift() !== ')') throw wrong('a bracket is not closed');
      const [next = ''] = words;
      if (!/^\.\w/.test(next)) return inner;
      words.shift();
      return (scope) => fieldOf(inner(scope), next);
    }
    if (word.startsWith('"')) return () => JSON.parse(word);
    if (word.startsWith('`')) return () => word.slice(1, -1);
    if (/^-?\d/.test(word)) return () => Number(word);
    if (word === 'true' || word === 'false') return () => word === 'true';
    if (word === 'nil') return () => null;
    const [, variable, path = ''] = /^(\$\w*)?((?:\.\w*)*)$/.exec(word) ?? [];
    if (variable !== undefined) return ({ variables }) => fieldOf(variables.get(variable), path);
    if (word.startsWith('.')) return ({ dot }) => fieldOf(dot, path);
    throw wrong(`${JSON.stringify(word)} is not known`);
  };
  const command = (piped?: Value): Value => {
    const [name = ''] = words;
    const call = Object.hasOwn(functions, name) ? functions[name] : undefined;
    if (call) words.shift();
    const args: Value[] = [];
    while (words.length > 0 && words[0] !== '|' && words[0] !== ')') args.push(operand());
    if (piped) args.push(piped);
    if (call) return (scope) => checkLength(call(...args.map((arg) => arg(scope))));
    if (args.length !== 1) throw wrong(`${JSON.stringify(name)} is no function`);
    return args[0] as Value;
  };
  let value = command();
  while (words[0] === '|') {
    words.shift();
    value = command(value);
  }
  return value;
};

/** @returns the value, after it was stored where `$x :=` stands before it */
const parseAction = (text: string): Value => {
  const words = wordsOf(text);
  const variable = words[1] === ':=' ? words.splice(0, 2)[0] : undefined;
  const value = parsePipeline(words);
  if (words.length > 0) throw wrong(`${JSON.stringify(words.join(' '))} is too much`);
  if (variable === undefined) return value;
  return (scope) => {
    scope.variables.set(variable, value(scope));
    return '';
  };
};

type Part = { text: string } | { action: string };

const partsOf = (template: string): Part[] => {
  const parts: Part[] = [];
  let rest = template;
  for (;;) {
    const [before = '', open] = rest.split(/\{\{/, 2);
    parts.push({ text: before });
    if (open === undefined) return parts;
    const end = /^((?:"(?:[^"\\]|\\.)*"|`[^`]*`|(?!\}\})[^"`])*)\}\}/s.exec(rest.slice(before.length + 2));
    if (!end) throw wrong('{{ has no }}');
    const [whole, inside = ''] = end;
    rest = rest.slice(before.length + 2 + whole.length);
    if (/^-\s/.test(inside)) parts[parts.length - 1] = { text: before.trimEnd() };
    if (/\s-$/.test(inside)) rest = rest.trimStart();
    parts.push({ action: inside.replace(/^-\s|\s-$/g, '').trim() });
  }
};

const parseList = (parts: Part[], isInside: boolean): { nodes: Node[]; end: string } => {
  const nodes: Node[] = [];
  for (let part = parts.shift(); part; part = parts.shift()) {
    if ('text' in part) {
      const { text } = part;
      nodes.push(() => text);
      continue;
    }
    const [, word = '', rest = ''] = /^(\S*)\s*(.*)$/s.exec(part.action) ?? [];
    if (part.action.startsWith('/*')) continue;
    if (word === 'end' || word === 'else') {
      if (!isInside) throw wrong(`{{${word}}} has no beginning`);
      return { nodes, end: part.action };
    }
    if (word === 'if' || word === 'with' || word === 'range') nodes.push(parseBlock(word, rest, parts));
    else {
      const value = parseAction(part.action);
      nodes.push((scope) => formatGoValue(value(scope)));
    }
  }
  if (isInside) throw wrong('{{end}} is missing');
  return { nodes, end: '' };
};

const parseBlock = (kind: string, condition: string, parts: Part[]): Node => {
  const [, names = '', source = condition] = /^((?:\$\w+\s*,\s*)?\$\w+)\s*:=\s*(.*)$/s.exec(condition) ?? [];
  const value = parseAction(source);
  const variables = names.split(/\s*,\s*/).filter(Boolean);
  const { nodes, end } = parseList(parts, true);
  const [, otherwise = ''] = /^else\s+if\s+(.*)$/s.exec(end) ?? [];
  const other: Node = otherwise
    ? parseBlock('if', otherwise, parts)
    : end === 'else'
      ? join(parseList(parts, true).nodes)
      : () => '';
  const body = join(nodes);
  return (scope) => {
    const found = value(scope);
    if (!isTrue(found)) return other(scope);
    const inner = (dot: unknown, key: unknown): string => {
      const own = new Map(scope.variables);
      if (variables.length > 1) own.set(variables[0] ?? '', key);
      if (variables.length > 0) own.set(variables.at(-1) ?? '', dot);
      return body({ dot: kind === 'if' ? scope.dot : dot, variables: own });
    };
    if (kind !== 'range') return inner(found, null);
    const entries = Array.isArray(found) ? [...found.entries()] : Object.entries(Object(found)).sort();
    return entries.map(([key, one]) => inner(one, key)).join('');
  };
};

const join =
  (nodes: readonly Node[]): Node =>
  (scope) =>
    nodes.map((node) => node(scope)).join('');

/** @returns what makes a text of a value. @throws Complaint BAD_USAGE, also later for an unknown field */
export const parseTemplate = (template: string): ((value: unknown) => string) => {
  const explain = <Result>(work: () => Result): Result => {
    try {
      return work();
    } catch (error) {
      throw usageError(`--format: ${messageOf(error as Error)}.`, "Example: --format '{{.ID}} {{.Name}}'");
    }
  };
  const run = explain(() => join(parseList(partsOf(template), false).nodes));
  return (value) => explain(() => run({ dot: value, variables: new Map([['$', value]]) }));
};
