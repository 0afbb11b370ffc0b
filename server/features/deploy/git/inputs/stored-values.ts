// Keeps stored variables out of messages. A stack file can put one anywhere, and the parser then splits, quotes or
// shortens it, so replacing the whole value is not enough.
import { type Diagnostic, formatPath } from '../../../../../stack-file/value.ts';
import type { VariableUse } from '../../../../../stack-file/variables.ts';

export const hiddenValue = '***';

export type StoredValueUse = {
  name: string;
  value: string;
  /** Such as `services.web`. Empty if a service only inherits the variable. */
  object: string;
  /** Such as `image` or `deploy.labels`. */
  field: string;
  /** The value becomes part of the name of a label or environment variable. */
  isInKey: boolean;
};

export const toStoredValueUse = (
  variable: { name: string; value: string },
  use: VariableUse | undefined,
): StoredValueUse => {
  const { path = [], text = '' } = use ?? {};
  return {
    ...variable,
    object: formatPath(path.slice(0, 2)),
    field: use ? formatPath(path.slice(2, path[2] === 'deploy' ? 4 : 3)) : 'environment',
    isInKey: typeof path.at(-1) === 'number' && /^[^=]*\$/.test(text),
  };
};

/** Plans and messages never show the values of environment variables, secrets and configs. */
export const isDisplayed = ({ object, field, isInKey }: StoredValueUse): boolean =>
  !object.startsWith('x-') && (isInKey || (field !== 'environment' && field !== 'content'));

const splitWords = (text: string): string[] => text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];

/** Shorter parts occur in any text by chance, so they count only as whole words. */
const minPartLength = 4;

export const replaceValues = (text: string, values: readonly string[]): string =>
  values
    .filter((value) => value !== '')
    .toSorted((a, b) => b.length - a.length)
    .flatMap((value) => [value, JSON.stringify(value).slice(1, -1)])
    .reduce((masked, value) => {
      if (value.length >= minPartLength) return masked.replaceAll(value, hiddenValue);
      const escaped = value.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');
      return masked.replace(new RegExp(`(?<![a-z0-9])${escaped}(?![a-z0-9])`, 'gi'), hiddenValue);
    }, text);

/** The value of a label stays whole. It often has a domain, whose parts are also the names of stacks. */
const maySplit = ({ field, isInKey }: StoredValueUse): boolean => isInKey || !field.endsWith('labels');

/** Returns null if a part of a value may remain. */
export const tryMask = (text: string, uses: readonly StoredValueUse[]): string | null => {
  if (uses.length === 0) return text;
  const values = [...new Set(uses.map(({ value }) => value))];
  const masked = replaceValues(text, values);
  const [lowerCased, words] = [masked.toLowerCase(), new Set(splitWords(masked))];
  const hasPart = uses
    .filter(maySplit)
    .flatMap(({ value }) => splitWords(value))
    .some((part) => (part.length < minPartLength ? words.has(part) : lowerCased.includes(part)));
  const hasShortValue = values.some(
    (value) => value !== '' && value.length < minPartLength && masked.includes(value),
  );
  return hasPart || hasShortValue || masked.includes('…') ? null : masked;
};

export const maskMessage = (message: string, uses: readonly StoredValueUse[]): string =>
  tryMask(message, uses) ??
  `the details are hidden, because they may show the value of ${[...new Set(uses.map(({ name }) => name))].join(' or ')}`;

const isWithin = (path: string, parent: string): boolean => `${path}.`.startsWith(`${parent}.`);

export const maskDiagnostic = (diagnostic: Diagnostic, allUses: readonly StoredValueUse[]): Diagnostic => {
  const { file, line, path, message } = diagnostic;
  const [section = ''] = path.split('.');
  const inField = allUses.filter(({ object, field }) =>
    isWithin(path, field ? `${object}.${field}` : object),
  );
  const inObject = allUses.filter(
    (use) => isDisplayed(use) && (isWithin(path, use.object) || path === section),
  );
  // A service names the networks, volumes, secrets and configs that other messages are about.
  const inReferences = allUses.filter(({ field }) => field === section);
  // The rest of the path can be a name from a list, which is interpolated.
  const keyUse = inField.find(({ isInKey }) => isInKey);
  // A title and next steps are left out, because they can repeat a value of the message.
  return {
    file,
    line,
    path: keyUse ? `${keyUse.object}.${keyUse.field}` : (tryMask(path, inReferences) ?? section),
    message: maskMessage(message, [...inField, ...inObject, ...inReferences]),
  };
};
