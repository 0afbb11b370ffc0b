// Interpolates ${VARIABLES} in the values of a stack file, with Docker's rules and quirks:
// https://github.com/docker/cli/blob/master/cli/compose/template/template.go and ../loader/interpolate.go
import type { Path, YamlValue } from './value.ts';

/** Where a file refers to a variable. `text` is the whole value as written. */
export type VariableUse = { path: Path; text: string; hasDefault: boolean };
/**
 * Returns null if the variable is not set.
 * @param use absent if the file does not ask for the variable, and only inherits it if it is set
 */
export type VariableLookup = (name: string, use?: VariableUse) => string | null;
type Report = (path: Path, message: string) => void;

const namePattern = '[_a-z][_a-z0-9]*';
const referencePattern = `${namePattern}(?::?[-?][^}]*)?`;
const pattern = new RegExp(`\\$(?:(\\$)|(${referencePattern})|\\{(${referencePattern})\\}|)`, 'gi');
/**
 * Used for the text after the last }, where `pattern` would search to the end for each ${, which is
 * quadratic.
 */
const patternWithoutBraces = new RegExp(`\\$(?:(\\$)|(${referencePattern})|((?!))|)`, 'gi');
/** A text can have thousands of errors, and each quotes it. */
const maxQuotedLength = 200;

/**
 * The first of these operators that occurs anywhere in the expression applies, even inside the name or the
 * message.
 */
const operators = [':-', '-', ':?', '?'] as const;

const interpolate = (
  text: string,
  path: Path,
  lookup: VariableLookup,
  warn: (message: string) => void,
): string => {
  let problem: string | null = null;
  const replace = (match: string, escaped?: string, unbraced?: string, braced?: string): string => {
    if (escaped) return escaped;
    const expression = unbraced ?? braced;
    if (expression === undefined) {
      const quoted = text.length > maxQuotedLength ? `${text.slice(0, maxQuotedLength)}…` : text;
      problem = `invalid $ in ${JSON.stringify(quoted)}; write $$ for a dollar sign`;
      return '';
    }
    // Docker discards an error if a later variable in the same string is valid.
    if (problem !== null) warn(`docker ignores this error, because another variable follows: ${problem}`);
    problem = null;
    const operator = operators.find((item) => expression.includes(item));
    if (operator === undefined) {
      const value = lookup(expression, { path, text, hasDefault: false });
      if (value === null) warn(`the variable ${expression} is not set; it becomes empty`);
      return value ?? '';
    }
    const operatorIndex = expression.indexOf(operator);
    const [variable, rest] = [
      expression.slice(0, operatorIndex),
      expression.slice(operatorIndex + operator.length),
    ];
    if (!/^\w+$/.test(variable))
      warn(
        `docker takes the ${operator} in ${match} for an operator, and asks for a variable ${JSON.stringify(variable)}`,
      );
    if (unbraced !== undefined)
      warn(`without braces, ${match} is one variable with all that follows; write \${${variable}}`);
    if (rest.includes('${')) warn(`variables inside others are not replaced: ${match}`);
    const value = lookup(variable, { path, text, hasDefault: operator.endsWith('-') });
    const isSet = value !== null && (value !== '' || !operator.startsWith(':'));
    if (isSet) return value;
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

const castInteger = (text: string): bigint => {
  if (!/^[-+]?\d+$/.test(text)) throw new Error(`${JSON.stringify(text)} is not an integer`);
  return BigInt(text.replace('+', ''));
};
const castFloat = (text: string): number => {
  if (text.trim() !== text || text === '' || !Number.isFinite(Number(text)))
    throw new Error(`${JSON.stringify(text)} is not a number`);
  return Number(text);
};
const castBoolean = (text: string): boolean => {
  if (/^(y|yes|true|on)$/i.test(text)) return true;
  if (/^(n|no|false|off)$/i.test(text)) return false;
  throw new Error(`${JSON.stringify(text)} is not a boolean; use true or false`);
};

/** The type that an interpolated string is cast to, by path. At all other paths it stays a string. */
const casts: readonly [RegExp, (text: string) => YamlValue][] = [
  [
    /^services\.\*\.(?:(?:configs|secrets)\.\d+\.mode|healthcheck\.retries|deploy\.(?:replicas|(?:update|rollback)_config\.parallelism|restart_policy\.max_attempts|placement\.max_replicas_per_node)|ports\.\d+\.(?:target|published)|ulimits\.[^.]+(?:\.(?:hard|soft))?|oom_score_adj)$/,
    castInteger,
  ],
  [/^services\.\*\.deploy\.(?:update|rollback)_config\.max_failure_ratio$/, castFloat],
  [
    /^services\.\*\.(?:healthcheck\.disable|privileged|read_only|stdin_open|tty|volumes\.\d+\.(?:read_only|volume\.nocopy))$/,
    castBoolean,
  ],
  [/^networks\.\*\.(?:external|internal|attachable)$/, castBoolean],
  [/^(?:volumes|secrets|configs)\.\*\.external$/, castBoolean],
];

/** Replaces variables in place, and reports each value that cannot be interpolated. */
export const replaceVariables = (
  value: YamlValue,
  path: Path,
  lookup: VariableLookup,
  report: Report,
  warn: Report,
): YamlValue => {
  if (typeof value === 'string') {
    if (!value.includes('$')) return value;
    try {
      const replaced = interpolate(value, path, lookup, (message) => warn(path, message));
      if (replaced === value) return value;
      // The second segment is an object name, which may itself contain dots.
      const genericPath = path.map((part, index) => (index === 1 ? '*' : part)).join('.');
      const cast = casts.find(([pathPattern]) => pathPattern.test(genericPath))?.[1];
      return cast ? cast(replaced) : replaced;
    } catch (error) {
      report(path, (error as Error).message);
      return value;
    }
  }
  if (Array.isArray(value))
    value.forEach((item, index) => {
      value[index] = replaceVariables(item, [...path, index], lookup, report, warn);
    });
  else if (value instanceof Map)
    for (const [key, item] of value)
      value.set(key, replaceVariables(item, [...path, key], lookup, report, warn));
  return value;
};
