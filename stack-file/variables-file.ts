// Parses a file of variables for interpolation, with the syntax of Compose's .env files. A service's `env_file`
// has other rules: see env-file.ts.
// https://docs.docker.com/compose/how-tos/environment-variables/variable-interpolation/#env-file-syntax
import { isSopsEncrypted, sopsWarning } from './sops.ts';
import { type Diagnostic, StackFileError } from './value.ts';
import type { VariableLookup } from './variables.ts';
import type { SourceFile } from './yaml.ts';

export type VariablesFile = {
  variables: Map<string, string>;
  /** What is valid in Compose, but may not be the value that was meant. */
  warnings: Diagnostic[];
};

const unsetMessage = 'uses a variable that is not set; for a literal $, put the value in single quotes';
const commentMessage =
  'ends at a #, which starts a comment; put the whole value in single quotes, or write a space after the #';
const bareNameMessage =
  'has no = and sets nothing; if it continues the value above, put the whole value in single quotes';

const escapes: Record<string, string> = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$$' };
const referencePattern = /\$(?:\$|([a-z_]\w*)|\{([a-z_]\w*)(?:(:?)([-+?])([^{}]*))?\}|\{)/gi;

/**
 * Messages never quote the text, which is often a password.
 * @throws Error
 */
const expandReferences = (text: string, name: string, lookup: VariableLookup, onUnset: () => void): string =>
  text.replace(referencePattern, (match, bare, braced, colon, operator, operand: string) => {
    if (match === '$$') return '$';
    if (match === '${') throw new Error('has a ${ that starts no variable; put the value in single quotes');
    const value = lookup(bare ?? braced, {
      path: [name],
      text,
      hasDefault: operator === '-' || operator === '+',
    });
    const isSet = value !== null && (value !== '' || !colon);
    if (operator === '+') return isSet ? operand : '';
    if (isSet) return value;
    if (operator === '-') return operand;
    if (operator === '?') throw new Error(`needs the variable ${braced}`);
    onUnset();
    return '';
  });

/** Returns -1 if the quote is not closed. */
const findClosingQuote = (text: string, start: number): number => {
  for (let index = start + 1; index < text.length; index += 1) {
    if (text[index] === text[start]) return index;
    if (text[index] === '\\') index += 1;
  }
  return -1;
};

const maxExpandedLength = 16 * 1_024 * 1_024;

/**
 * @param lookup resolves references in values before the file's own variables do
 * @param earlier the variables of earlier files, which this file overrides
 * @throws StackFileError with the line
 */
export const parseVariablesFile = (
  file: SourceFile,
  lookup: VariableLookup,
  earlier: ReadonlyMap<string, string> = new Map(),
): VariablesFile => {
  const text = file.text.replace(/^\ufeff/, '').replace(/\r\n?/g, '\n');
  const variables = new Map(earlier);
  const warnings: Diagnostic[] = [];
  let [offset, line, expandedLength] = [0, 1, 0];
  const findLineEnd = (from: number): number => {
    const end = text.indexOf('\n', from);
    return end === -1 ? text.length : end;
  };
  const toDiagnostic = (path: string, message: string): Diagnostic => ({
    file: file.name,
    line,
    path,
    message,
  });
  const expand = (name: string, value: string): string => {
    const findValue: VariableLookup = (key, use) => {
      const found = lookup(key, use) ?? variables.get(key) ?? null;
      expandedLength += found?.length ?? 0;
      if (expandedLength > maxExpandedLength) throw new Error('expands to more than 16 MiB');
      return found;
    };
    return expandReferences(value, name, findValue, () => {
      const last = warnings.at(-1);
      if (last?.line !== line || last.message !== unsetMessage)
        warnings.push(toDiagnostic(name, unsetMessage));
    });
  };
  /** Returns the end of the value's last line. */
  const readValue = (name: string, start: number): number => {
    const rest = text.slice(start, findLineEnd(start));
    const quoteIndex = start + rest.length - rest.trimStart().length;
    const quote = text[quoteIndex];
    if (quote !== '"' && quote !== "'") {
      const [comment = ''] = /\s#.*/s.exec(rest) ?? [];
      if (/^\s#+[^\s#]/.test(comment)) warnings.push(toDiagnostic(name, commentMessage));
      variables.set(name, expand(name, rest.slice(0, rest.length - comment.length).trim()));
      return start + rest.length;
    }
    const close = findClosingQuote(text, quoteIndex);
    if (close === -1) throw new Error(`has a ${quote} without its end`);
    const end = findLineEnd(close);
    const trailing = text.slice(close + 1, end);
    if (!/^\s*(#|$)/.test(trailing)) throw new Error(`has text after the closing ${quote}`);
    if (/^#+[^\s#]/.test(trailing)) warnings.push(toDiagnostic(name, commentMessage));
    const quoted = text.slice(quoteIndex + 1, close);
    const unescaped = (): string => quoted.replace(/\\(.)/gs, (match, char) => escapes[char] ?? match);
    variables.set(name, quote === "'" ? quoted.replaceAll("\\'", "'") : expand(name, unescaped()));
    return end;
  };
  if (isSopsEncrypted(text)) warnings.push(toDiagnostic('', sopsWarning));
  while (offset < text.length) {
    let end = findLineEnd(offset);
    const current = text.slice(offset, end);
    const [, bareName] = /^\s*(?:export\s+)?([\w.-]+)\s*$/.exec(current) ?? [];
    if (bareName !== undefined) {
      // A name alone takes its value from the environment. It may also be the rest of a wrapped key, so it is not shown.
      if (!variables.has(bareName) && lookup(bareName) === null)
        warnings.push(toDiagnostic('', bareNameMessage));
    } else if (!/^\s*(?:#|$)/.test(current)) {
      const [head, name = ''] = /^\s*(?:export\s+)?([\w.-]+)\s*[=:]/.exec(current) ?? [];
      try {
        if (head === undefined) throw new Error('expected NAME=VALUE');
        end = readValue(name, offset + head.length);
      } catch (error) {
        throw new StackFileError([toDiagnostic(name, (error as Error).message)]);
      }
    }
    line += text.slice(offset, end).split('\n').length;
    offset = end + 1;
  }
  return { variables, warnings };
};

/**
 * Parses files whose values the server stores. Stored values are never shown, so warnings count as errors.
 * A later file overrides an earlier one, and the environment supplies nothing.
 * @throws StackFileError with the lines
 */
export const parseStoredVariables = (files: readonly SourceFile[]): { name: string; value: string }[] => {
  let variables = new Map<string, string>();
  const problems = files.flatMap((file) => {
    const parsed = parseVariablesFile(file, () => null, variables);
    variables = parsed.variables;
    return parsed.warnings;
  });
  if (problems.length > 0) throw new StackFileError(problems);
  return [...variables].map(([name, value]) => ({ name, value }));
};
