// ${VARIABLES} in the values of a stack file, with docker's rules and traps:
// https://github.com/docker/cli/blob/master/cli/compose/template/template.go and ../loader/interpolate.go
import type { Path, Value } from './value.ts';

/** Null: there is none of this name. */
export type Lookup = (name: string) => string | null;
type Tell = (path: Path, message: string) => void;

const name = '[_a-z][_a-z0-9]*';
const reference = `${name}(?::?[-?][^}]*)?`;
const pattern = new RegExp(`\\$(?:(\\$)|(${reference})|\\{(${reference})\\}|)`, 'gi');
/** For the text after the last }. There `pattern` would search to the end for each ${, which is quadratic. */
const patternWithoutBraces = new RegExp(`\\$(?:(\\$)|(${reference})|((?!))|)`, 'gi');
/** A text can have thousands of errors, and each quotes it. */
const maxQuotedLength = 200;

/** Of all operators the first that is anywhere in the text counts, also one inside the name or the message. */
const operators = [':-', '-', ':?', '?'] as const;

const substituted = (text: string, lookup: Lookup, warn: (message: string) => void): string => {
  let problem: string | null = null;
  const replace = (found: string, escaped?: string, plain?: string, braced?: string): string => {
    if (escaped) return escaped;
    const expression = plain ?? braced;
    if (expression === undefined) {
      const quoted = text.length > maxQuotedLength ? `${text.slice(0, maxQuotedLength)}…` : text;
      problem = `invalid $ in ${JSON.stringify(quoted)}; write $$ for a dollar sign`;
      return '';
    }
    // docker forgets an error when another variable of the same text is fine.
    if (problem !== null) warn(`docker ignores this error, because another variable follows: ${problem}`);
    problem = null;
    const operator = operators.find((each) => expression.includes(each));
    if (operator === undefined) {
      const value = lookup(expression);
      if (value === null) warn(`the variable ${expression} is not set; it becomes empty`);
      return value ?? '';
    }
    const at = expression.indexOf(operator);
    const [variable, rest] = [expression.slice(0, at), expression.slice(at + operator.length)];
    if (!/^\w+$/.test(variable))
      warn(
        `docker takes the ${operator} in ${found} for an operator, and asks for a variable ${JSON.stringify(variable)}`,
      );
    if (plain !== undefined)
      warn(`without braces, ${found} is one variable with all that follows; write \${${variable}}`);
    if (rest.includes('${')) warn(`variables inside others are not replaced: ${found}`);
    const value = lookup(variable);
    const isThere = value !== null && (value !== '' || !operator.startsWith(':'));
    if (isThere) return value;
    if (operator.endsWith('-')) return rest;
    problem = `the variable ${variable} is required: ${rest}`;
    return '';
  };
  const end = text.lastIndexOf('}') + 1;
  const result =
    text.slice(0, end).replace(pattern, replace) + text.slice(end).replace(patternWithoutBraces, replace);
  if (problem !== null) throw new Error(problem);
  return result;
};

const integer = (text: string): bigint => {
  if (!/^[-+]?\d+$/.test(text)) throw new Error(`${JSON.stringify(text)} is not an integer`);
  return BigInt(text.replace('+', ''));
};
const float = (text: string): number => {
  if (text.trim() !== text || text === '' || !Number.isFinite(Number(text)))
    throw new Error(`${JSON.stringify(text)} is not a number`);
  return Number(text);
};
const boolean = (text: string): boolean => {
  if (/^(y|yes|true|on)$/i.test(text)) return true;
  if (/^(n|no|false|off)$/i.test(text)) return false;
  throw new Error(`${JSON.stringify(text)} is not a boolean; use true or false`);
};

/** What a text with a variable becomes, by its path; everywhere else it stays a text. */
const casts: readonly [RegExp, (text: string) => Value][] = [
  [
    /^services\.\*\.(?:(?:configs|secrets)\.\d+\.mode|healthcheck\.retries|deploy\.(?:replicas|(?:update|rollback)_config\.parallelism|restart_policy\.max_attempts|placement\.max_replicas_per_node)|ports\.\d+\.(?:target|published)|ulimits\.[^.]+(?:\.(?:hard|soft))?|oom_score_adj)$/,
    integer,
  ],
  [/^services\.\*\.deploy\.(?:update|rollback)_config\.max_failure_ratio$/, float],
  [
    /^services\.\*\.(?:healthcheck\.disable|privileged|read_only|stdin_open|tty|volumes\.\d+\.(?:read_only|volume\.nocopy))$/,
    boolean,
  ],
  [/^networks\.\*\.(?:external|internal|attachable)$/, boolean],
  [/^(?:volumes|secrets|configs)\.\*\.external$/, boolean],
];

/** Replaces them in place, and tells of all that cannot be. */
export const replaceVariables = (value: Value, path: Path, lookup: Lookup, tell: Tell, warn: Tell): Value => {
  if (typeof value === 'string') {
    if (!value.includes('$')) return value;
    try {
      const replaced = substituted(value, lookup, (message) => warn(path, message));
      if (replaced === value) return value;
      // A name may have dots of its own, and stands second.
      const place = path.map((part, index) => (index === 1 ? '*' : part)).join('.');
      const cast = casts.find(([at]) => at.test(place))?.[1];
      return cast ? cast(replaced) : replaced;
    } catch (error) {
      tell(path, (error as Error).message);
      return value;
    }
  }
  if (Array.isArray(value))
    value.forEach((each, index) => {
      value[index] = replaceVariables(each, [...path, index], lookup, tell, warn);
    });
  else if (value instanceof Map)
    for (const [key, each] of value)
      value.set(key, replaceVariables(each, [...path, key], lookup, tell, warn));
  return value;
};
