// Redaction of everything that server and agent store or show: audit records, operations, commands, events, journals,
// logs and errors. Redacting twice gives the same result, so it is applied when writing, and again when reading what
// earlier versions wrote.
import { applyRewrites, engineMessages, redactStackErrors, redactStackWarning } from './redact-messages.ts';
import { secretPatterns } from './secrets.ts';
import { getChildPosition, getPositionAtPath, type SpecPosition } from './sensitive-fields.ts';

export const redactedValue = '[redacted]';
/** The mask in the `old` and `new` of a change. Clients compare with it. */
export const hiddenValue = 'hidden';

type Fields = Record<string, unknown>;
type Visitor = {
  /** Replaces one sensitive value. `name` is that of its variable or option. */
  mask(value: string, name: string, isInChange: boolean): string;
  /** Whether other text is redacted too. */
  includeText: boolean;
};

const isPlainObject = (value: unknown): value is Fields =>
  typeof value === 'object' &&
  value !== null &&
  [Object.prototype, null].includes(Object.getPrototypeOf(value));

const textRewrites = [...engineMessages, ...secretPatterns];
/** A single test lets most strings skip all the replacements. */
const needsRewrite = new RegExp(textRewrites.map(([{ source }]) => source).join('|'));

/**
 * Removes tokens and keys from a text, the values in known engine errors, and each of `secrets`, also as it appears in a
 * JSON string or a URL.
 */
export function redactText(text: string, secrets: readonly string[] = []): string {
  const rewritten = needsRewrite.test(text) ? applyRewrites(text, textRewrites) : text;
  if (secrets.length === 0) return rewritten;
  return secrets
    .filter((secret) => secret !== '')
    .flatMap((secret) => [
      secret,
      JSON.stringify(secret).slice(1, -1),
      // Through a Buffer, because encodeURIComponent throws for half a surrogate pair.
      encodeURIComponent(Buffer.from(secret).toString()),
    ])
    .sort((a, b) => b.length - a.length)
    .reduce((result, secret) => result.replaceAll(secret, redactedValue), rewritten);
}

/** PARTIAL repeats the message of the first target that failed, also as its title. Its subjects have the codes. */
function mayQuoteStackFile({ code, hint, subjects }: Fields): boolean {
  if (code === 'BAD_USER_INPUT') return true;
  const first = Array.isArray(subjects) && subjects.find((subject) => subject?.code);
  if (first) return first.code === 'BAD_USER_INPUT';
  // The records of 0.3.0 and earlier have no subjects, and repeat the hint of that target.
  return String(hint).startsWith('correct the stack file');
}

/** Redacts a warning or a failure whose message comes from a stack file. */
function redactStackMessage(fields: Fields): Fields {
  const { code, message, title, detail } = fields;
  // A subject of PARTIAL repeats the message of its target.
  if (code === 'BAD_USER_INPUT' && typeof detail === 'string')
    return { ...fields, detail: redactStackErrors(detail) };
  if (typeof message !== 'string') return fields;
  if (code === 'STACK_FILE') return { ...fields, message: redactStackWarning(message) };
  if (!mayQuoteStackFile(fields)) return fields;
  return {
    ...fields,
    message: redactStackErrors(message),
    ...(typeof title === 'string' && { title: redactStackErrors(title) }),
  };
}

function visit(
  value: unknown,
  position: SpecPosition,
  name: string,
  isInChange: boolean,
  visitor: Visitor,
): unknown {
  if (Array.isArray(value)) return value.map((item) => visit(item, position, name, isInChange, visitor));
  if (isPlainObject(value)) return visitObject(value, position, isInChange, visitor);
  if (!position?.sensitive)
    return typeof value === 'string' && visitor.includeText ? redactText(value) : value;
  if (value === null || value === undefined || value === '') return value;
  if (position.kind !== 'list') return visitor.mask(String(value), name, isInChange);
  const [variable = '', ...rest] = String(value).split('=');
  if (rest.length === 0) return value;
  const masked = visitor.mask(rest.join('='), variable, isInChange);
  return masked === '' ? variable : `${variable}=${masked}`;
}

/** Copies only an object that changes: an operation with thousands of steps is redacted on every save. */
function visitObject(object: Fields, position: SpecPosition, isInChange: boolean, visitor: Visitor): Fields {
  const fields = visitor.includeText ? redactStackMessage(object) : object;
  const changedPath = typeof fields.path === 'string' && !position?.sensitive ? fields.path : null;
  let result = fields;
  for (const key of Object.keys(fields)) {
    const item = fields[key];
    const isChangedValue = changedPath !== null && (key === 'old' || key === 'new');
    // Outside of a spec, only an object can start one.
    const isOutside = position === undefined && typeof item !== 'object';
    const visited = isChangedValue
      ? visit(item, getPositionAtPath(changedPath), key, true, visitor)
      : visit(item, isOutside ? undefined : getChildPosition(position, key), key, isInChange, visitor);
    const name = visitor.includeText ? redactText(key) : key;
    if (visited === item && name === key) continue;
    if (result === object) result = { ...object };
    if (name !== key) delete result[key];
    result[name] = visited;
  }
  return result;
}

const defaultMask: Visitor['mask'] = (_value, _name, isInChange) =>
  isInChange ? hiddenValue : redactedValue;

/**
 * Returns a JSON value with these masked: the values of environment variables and driver options, tokens and
 * keys, and the values that known messages quote. Names are preserved, and the argument is not mutated.
 */
export const redact = <T>(value: T): T =>
  visit(value, undefined, '', false, { mask: defaultMask, includeText: true }) as T;

/**
 * Like `redact`, but masks only the sensitive fields. Use it for plans, commands and changes, whose other
 * text may be sent to an engine again and must stay exact.
 */
export const redactFields = <T>(value: T, mask?: string): T =>
  visit(value, undefined, '', false, {
    mask: mask === undefined ? defaultMask : () => mask,
    includeText: false,
  }) as T;

/** Redacts one line of JSON for a logger's destination, and returns it with its newline. */
export const redactLogLine = (line: string): string => `${JSON.stringify(redact(JSON.parse(line)))}\n`;

/** The values that `redactFields` would mask, each with the name of its variable or option. */
export function findSensitiveValues(source: unknown): [name: string, value: string][] {
  const found: [string, string][] = [];
  const mask: Visitor['mask'] = (value, name) => {
    found.push([name, value]);
    return value;
  };
  visit(source, undefined, '', false, { mask, includeText: false });
  return found;
}

/** Whether a stored plan, or a command made from it, has masks in place of values. It must not reach an engine. */
export const hasRedactedValues = (source: unknown): boolean =>
  findSensitiveValues(source).some(([, value]) => value === redactedValue);

/** Masking `error` or `10` wherever it appears would garble a message, and reveal the value by its context. */
const isOrdinaryWord = (text: string): boolean => text.length < 4 || /^(?:[a-z]{1,11}|\d{1,5})$/i.test(text);

/**
 * Finds the sensitive values of a spec or command that an engine's message quotes, to pass as `secrets` to
 * `redactText`. Drivers also quote parts, such as the host of a URL. Text that is visible elsewhere in the
 * spec does not count as secret.
 */
export function findQuotedValues(message: string, source: unknown): string[] {
  const values = findSensitiveValues(source);
  const isPartOfValue = (part: string): boolean => values.some(([, value]) => value.includes(part));
  const quoted = [
    ...values
      .flatMap(([name, value]) =>
        isOrdinaryWord(value)
          ? [`${name}=${value}`]
          : [value, ...value.split(',').filter((part) => !isOrdinaryWord(part))],
      )
      .filter((part) => message.includes(part) || message.includes(JSON.stringify(part).slice(1, -1))),
    ...message.split(/[^\w.+-]+/).filter((word) => !isOrdinaryWord(word) && isPartOfValue(word)),
    ...(message.match(/"[^"]{2,}"|'[^']{2,}'/g) ?? []).filter((text) => isPartOfValue(text.slice(1, -1))),
  ];
  if (quoted.length === 0) return [];
  const visible = JSON.stringify(redactFields(source, ''));
  return quoted.filter((part) => !visible.includes(part));
}
