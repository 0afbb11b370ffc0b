// Implements Go templates for --format, as the Docker CLI accepts them:
// https://docs.docker.com/engine/cli/formatting/
import { usageError } from '../cli-error.ts';
import { formatGoValue } from './go-format.ts';
import { templateFunctions } from './template-functions.ts';

type Scope = { dot: unknown; variables: Map<string, unknown> };
type Renderer = (scope: Scope) => string;
type Evaluator = (scope: Scope) => unknown;

const templateError = (text: string): Error => new Error(text);

/** Each `json` in a pipeline can double its text, so a short template could otherwise fill the memory. */
const maxResultLength = 16 * 1_048_576;

const checkLength = (value: unknown): unknown => {
  if (typeof value === 'string' && value.length > maxResultLength)
    throw templateError(`a result is longer than ${maxResultLength} characters`);
  return value;
};

/**
 * V8 reports a stack overflow and an oversized string as a RangeError whose message does not name the cause.
 */
const describeError = (error: Error): string => {
  if (!(error instanceof RangeError)) return error.message;
  return error.message.includes('call stack')
    ? 'it is nested too deeply'
    : 'a width or a result is out of range';
};

const isTruthy = (value: unknown): boolean =>
  Array.isArray(value)
    ? value.length > 0
    : typeof value === 'object' && value !== null
      ? Object.keys(value).length > 0
      : Boolean(value);

/** Splits an action into strings, numbers, names and punctuation. */
const tokenize = (text: string): string[] => {
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|`[^`]*`|:=|[()|,]|[^\s()|,"`]+/g) ?? [];
  return tokens;
};

const getField = (root: unknown, path: string): unknown =>
  path
    .split('.')
    .filter(Boolean)
    .reduce<unknown>((value, name) => {
      if (value === null || value === undefined) return undefined;
      const record = Object(value) as Record<string, unknown>;
      // List rows are frozen and have a fixed set of fields, so an unknown field is an error.
      if (!(name in record) && Object.isFrozen(record))
        throw templateError(
          `unknown field .${name}; use ${Object.keys(record)
            .map((field) => `.${field}`)
            .join(', ')}`,
        );
      return record[name];
    }, root);

const parsePipeline = (tokens: string[]): Evaluator => {
  const parseOperand = (): Evaluator => {
    const token = tokens.shift() ?? '';
    if (token === '(') {
      const inner = parsePipeline(tokens);
      if (tokens.shift() !== ')') throw templateError('a bracket is not closed');
      const [next = ''] = tokens;
      if (!/^\.\w/.test(next)) return inner;
      tokens.shift();
      return (scope) => getField(inner(scope), next);
    }
    if (token.startsWith('"')) return () => JSON.parse(token);
    if (token.startsWith('`')) return () => token.slice(1, -1);
    if (/^-?\d/.test(token)) return () => Number(token);
    if (token === 'true' || token === 'false') return () => token === 'true';
    if (token === 'nil') return () => null;
    const [, variable, path = ''] = /^(\$\w*)?((?:\.\w*)*)$/.exec(token) ?? [];
    if (variable !== undefined) return ({ variables }) => getField(variables.get(variable), path);
    if (token.startsWith('.')) return ({ dot }) => getField(dot, path);
    throw templateError(`${JSON.stringify(token)} is not known`);
  };
  const parseCommand = (piped?: Evaluator): Evaluator => {
    const [name = ''] = tokens;
    const call = Object.hasOwn(templateFunctions, name) ? templateFunctions[name] : undefined;
    if (call) tokens.shift();
    const args: Evaluator[] = [];
    while (tokens.length > 0 && tokens[0] !== '|' && tokens[0] !== ')') args.push(parseOperand());
    if (piped) args.push(piped);
    if (call) return (scope) => checkLength(call(...args.map((arg) => arg(scope))));
    if (args.length !== 1) throw templateError(`${JSON.stringify(name)} is no function`);
    return args[0] as Evaluator;
  };
  let value = parseCommand();
  while (tokens[0] === '|') {
    tokens.shift();
    value = parseCommand(value);
  }
  return value;
};

/** An action that starts with `$x :=` stores its value in the variable and outputs nothing. */
const parseAction = (text: string): Evaluator => {
  const tokens = tokenize(text);
  const variable = tokens[1] === ':=' ? tokens.splice(0, 2)[0] : undefined;
  const value = parsePipeline(tokens);
  if (tokens.length > 0) throw templateError(`${JSON.stringify(tokens.join(' '))} is too much`);
  if (variable === undefined) return value;
  return (scope) => {
    scope.variables.set(variable, value(scope));
    return '';
  };
};

type Segment = { text: string } | { action: string };

const splitSegments = (template: string): Segment[] => {
  const segments: Segment[] = [];
  let rest = template;
  for (;;) {
    const [before = '', open] = rest.split(/\{\{/, 2);
    segments.push({ text: before });
    if (open === undefined) return segments;
    const end = /^((?:"(?:[^"\\]|\\.)*"|`[^`]*`|(?!\}\})[^"`])*)\}\}/s.exec(rest.slice(before.length + 2));
    if (!end) throw templateError('{{ has no }}');
    const [match, inside = ''] = end;
    rest = rest.slice(before.length + 2 + match.length);
    if (/^-\s/.test(inside)) segments[segments.length - 1] = { text: before.trimEnd() };
    if (/\s-$/.test(inside)) rest = rest.trimStart();
    segments.push({ action: inside.replace(/^-\s|\s-$/g, '').trim() });
  }
};

const parseList = (segments: Segment[], isInsideBlock: boolean): { nodes: Renderer[]; end: string } => {
  const nodes: Renderer[] = [];
  for (let segment = segments.shift(); segment; segment = segments.shift()) {
    if ('text' in segment) {
      const { text } = segment;
      nodes.push(() => text);
      continue;
    }
    const [, keyword = '', rest = ''] = /^(\S*)\s*(.*)$/s.exec(segment.action) ?? [];
    if (segment.action.startsWith('/*')) continue;
    if (keyword === 'end' || keyword === 'else') {
      if (!isInsideBlock) throw templateError(`{{${keyword}}} has no beginning`);
      return { nodes, end: segment.action };
    }
    if (keyword === 'if' || keyword === 'with' || keyword === 'range')
      nodes.push(parseBlock(keyword, rest, segments));
    else {
      const value = parseAction(segment.action);
      nodes.push((scope) => formatGoValue(value(scope)));
    }
  }
  if (isInsideBlock) throw templateError('{{end}} is missing');
  return { nodes, end: '' };
};

const parseBlock = (kind: string, condition: string, segments: Segment[]): Renderer => {
  const [, names = '', source = condition] = /^((?:\$\w+\s*,\s*)?\$\w+)\s*:=\s*(.*)$/s.exec(condition) ?? [];
  const value = parseAction(source);
  const variables = names.split(/\s*,\s*/).filter(Boolean);
  const { nodes, end } = parseList(segments, true);
  const [, elseIfCondition = ''] = /^else\s+if\s+(.*)$/s.exec(end) ?? [];
  const elseBranch: Renderer = elseIfCondition
    ? parseBlock('if', elseIfCondition, segments)
    : end === 'else'
      ? joinRenderers(parseList(segments, true).nodes)
      : () => '';
  const body = joinRenderers(nodes);
  return (scope) => {
    const result = value(scope);
    if (!isTruthy(result)) return elseBranch(scope);
    const renderBody = (dot: unknown, key: unknown): string => {
      const blockVariables = new Map(scope.variables);
      if (variables.length > 1) blockVariables.set(variables[0] ?? '', key);
      if (variables.length > 0) blockVariables.set(variables.at(-1) ?? '', dot);
      return body({ dot: kind === 'if' ? scope.dot : dot, variables: blockVariables });
    };
    if (kind !== 'range') return renderBody(result, null);
    const entries = Array.isArray(result) ? [...result.entries()] : Object.entries(Object(result)).sort();
    return entries.map(([key, item]) => renderBody(item, key)).join('');
  };
};

const joinRenderers =
  (nodes: readonly Renderer[]): Renderer =>
  (scope) =>
    nodes.map((node) => node(scope)).join('');

/**
 * @returns a function that renders a value
 * @throws CliError BAD_USAGE, which that function also throws for an unknown field
 */
export const parseTemplate = (template: string): ((value: unknown) => string) => {
  const withUsageError = <Result>(work: () => Result): Result => {
    try {
      return work();
    } catch (error) {
      throw usageError(
        `--format: ${describeError(error as Error)}.`,
        "Example: --format '{{.ID}} {{.Name}}'",
      );
    }
  };
  const render = withUsageError(() => joinRenderers(parseList(splitSegments(template), false).nodes));
  return (value) => withUsageError(() => render({ dot: value, variables: new Map([['$', value]]) }));
};
