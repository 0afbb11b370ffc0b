// The text of a fleet document, as plain values and with the line of each. YAML 1.2, of which JSON is a part.
import { type Document, isCollection, isMap, isPair, isScalar, LineCounter, visit } from 'yaml';
import { composeDocuments, measureExpansion } from '../../../stack-file/bounded-yaml.ts';
import { createFleetBudget, fleetLimits, LimitError } from '../../../stack-file/limits.ts';
import { Failure } from '../../platform/failure.ts';

export type Path = readonly (string | number)[];

/** An alias stands for what was written once; more of them than a person writes are a bomb. */
const maxAliases = 100;

export const pathText = (path: Path): string =>
  path.reduce<string>(
    (text, part) => (typeof part === 'number' ? `${text}[${part}]` : text === '' ? part : `${text}.${part}`),
    '',
  );

export type Read = {
  value: unknown;
  /** Of the value, or of what is nearest around it. */
  lineOf(path: Path): number;
};

const refusal = (message: string, hint: string | null = null): Failure =>
  new Failure('BAD_USER_INPUT', `document: ${message}`, hint);

/** What stands at a path is not as it should be. */
export const wrongAt = (
  read: Pick<Read, 'lineOf'>,
  path: Path,
  what: string,
  hint: string | null = null,
): Failure =>
  refusal(`line ${read.lineOf(path)}${path.length > 0 ? `, ${pathText(path)}` : ''}: ${what}`, hint);

const textOf = (key: unknown): string => String(isScalar(key) ? key.value : key);

/** Where a key of a map stands again; null: nowhere. */
const keyTwice = (parsed: Document.Parsed): number | null => {
  let at: number | null = null;
  visit(parsed, {
    Map: (_, { items }) => {
      const known = new Set<string>();
      for (const { key } of items) {
        const text = textOf(key);
        if (known.has(text)) {
          at = (isScalar(key) ? key.range?.[0] : null) ?? 0;
          return visit.BREAK;
        }
        known.add(text);
      }
      return undefined;
    },
  });
  return at;
};

/**
 * The offset of the first list or mapping that is used as a key, or null. The library would convert such a key to text,
 * whose length doubles with each level of keys inside it.
 */
const findCollectionKey = (parsed: Document.Parsed): number | null => {
  let offset: number | null = null;
  visit(parsed, {
    Pair: (_, { key }) => {
      if (!isCollection(key)) return undefined;
      offset = key.range?.[0] ?? 0;
      return visit.BREAK;
    },
  });
  return offset;
};

const compose = (text: string, lines: LineCounter): Document.Parsed => {
  // The composer’s own look at each pair of keys takes seconds for some thousands of them.
  const options = { strict: true, uniqueKeys: false, logLevel: 'error' } as const;
  const [parsed, another] = composeDocuments(text, options, { maxDocuments: 2, onNewLine: lines.addNewLine });
  if (!parsed) throw refusal('it is empty');
  if (another)
    throw refusal(
      `line ${lines.linePos(another.range[0]).line}: a second document begins here`,
      'send one document',
    );
  return parsed;
};

/** @throws Failure BAD_USER_INPUT with the line */
export const readText = (text: string): Read => {
  if (text.length > fleetLimits.fileCharacters)
    throw refusal(`it has ${text.length} characters`, `use at most ${fleetLimits.fileCharacters}`);
  const lines = new LineCounter();
  try {
    const parsed = compose(text, lines);
    // A tag that is not of YAML’s core is a warning to the parser.
    const wrong = parsed.errors[0] ?? parsed.warnings[0];
    if (wrong)
      throw refusal(`line ${lines.linePos(wrong.pos[0]).line}: ${wrong.message}`, 'use YAML 1.2 or JSON');
    measureExpansion(parsed.contents, createFleetBudget());
    const collectionKey = findCollectionKey(parsed);
    if (collectionKey !== null)
      throw refusal(
        `line ${lines.linePos(collectionKey).line}: a key must be text, not a list or mapping`,
        'put a template such as {{.Task.Slot}} in quotes',
      );
    const again = keyTwice(parsed);
    if (again !== null) throw refusal(`line ${lines.linePos(again).line}: duplicate key`);
    const lineOf = (path: Path): number => {
      let node: unknown = parsed.contents;
      let at = 0;
      for (const part of path) {
        if (!isCollection(node)) break;
        const item: unknown = isMap(node)
          ? node.items.find(({ key }) => textOf(key) === String(part))
          : node.items[Number(part)];
        if (item === undefined) break;
        const named = isPair(item) ? item.key : item;
        const range = isScalar(named) || isCollection(named) ? named.range : null;
        at = range?.[0] ?? at;
        node = isPair(item) ? item.value : item;
      }
      return lines.linePos(at).line;
    };
    return { value: parsed.toJS({ maxAliasCount: maxAliases }), lineOf };
  } catch (error) {
    if (error instanceof Failure) throw error;
    if (error instanceof LimitError)
      throw refusal(`line ${lines.linePos(error.offset).line}: ${error.message}`);
    if (error instanceof ReferenceError && /alias count/.test(error.message))
      throw refusal(
        `it has too many aliases; the limit is ${maxAliases} for each anchor`,
        'write it without aliases',
      );
    // The library finds an unknown anchor or a wrong merge only while it converts the document.
    if (error instanceof Error && /^(Unresolved alias|Merge sources)/.test(error.message))
      throw refusal(error.message, 'use YAML 1.2 or JSON');
    throw error;
  }
};
