// Parses the text of a fleet document into plain values, with the line of each. The format is YAML 1.2, a
// superset of JSON.
import { type Document, isCollection, isMap, isPair, isScalar, LineCounter, visit } from 'yaml';
import {
  composeDocuments,
  measureExpansion,
  replaceLoneCarriageReturns,
} from '../../../../stack-file/bounded-yaml.ts';
import { createFleetBudget, fleetLimits, LimitError } from '../../../../stack-file/limits.ts';
import { findPasteArtifact } from '../../../../stack-file/yaml.ts';
import { Failure, invalidInput, type Remedy } from '../../../platform/failure.ts';

export type DocumentPath = readonly (string | number)[];

/** Limits alias expansion. More aliases than a handwritten document needs indicate a YAML bomb. */
const maxAliases = 100;

const formatPath = (path: DocumentPath): string =>
  path.reduce<string>(
    (text, segment) =>
      typeof segment === 'number' ? `${text}[${segment}]` : text === '' ? segment : `${text}.${segment}`,
    '',
  );

export type ParsedYaml = {
  value: unknown;
  /** Returns the line of the value, or of its nearest existing ancestor. */
  getLine(path: DocumentPath): number;
};

const invalidDocument = (message: string, hint: string | Remedy | null = null): Failure =>
  invalidInput('document', `document: ${message}`, hint);

/** Creates the failure for an invalid value at a path. */
export const invalidValueAt = (
  source: Pick<ParsedYaml, 'getLine'>,
  path: DocumentPath,
  message: string,
  hint: string | Remedy | null = null,
): Failure =>
  invalidDocument(
    `line ${source.getLine(path)}${path.length > 0 ? `, ${formatPath(path)}` : ''}: ${message}`,
    hint,
  );

const keyToString = (key: unknown): string => String(isScalar(key) ? key.value : key);

/** Returns the offset of the first duplicate key in a mapping, or null. */
const findDuplicateKey = (parsed: Document.Parsed): number | null => {
  let offset: number | null = null;
  visit(parsed, {
    Map: (_, { items }) => {
      const seenKeys = new Set<string>();
      for (const { key } of items) {
        const text = keyToString(key);
        if (seenKeys.has(text)) {
          offset = (isScalar(key) ? key.range?.[0] : null) ?? 0;
          return visit.BREAK;
        }
        seenKeys.add(text);
      }
      return undefined;
    },
  });
  return offset;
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
  // The library's own duplicate check compares every pair of keys, which takes seconds for a few thousand
  // keys.
  const options = { strict: true, uniqueKeys: false, logLevel: 'error' } as const;
  const [parsed, secondDocument] = composeDocuments(replaceLoneCarriageReturns(text), options, {
    maxDocuments: 2,
    onNewLine: lines.addNewLine,
  });
  if (!parsed) throw invalidDocument('it is empty');
  if (secondDocument)
    throw invalidDocument(
      `line ${lines.linePos(secondDocument.range[0]).line}: a second document begins here`,
      'send one document',
    );
  return parsed;
};

/** @throws Failure BAD_USER_INPUT with the line */
export const parseYaml = (text: string): ParsedYaml => {
  if (text.length > fleetLimits.fileCharacters)
    throw invalidDocument(`it has ${text.length} characters`, `use at most ${fleetLimits.fileCharacters}`);
  if (text.trim() === '') throw invalidDocument('the file is empty', 'check that it is the right file');
  const lines = new LineCounter();
  try {
    const parsed = compose(text, lines);
    // The parser reports a tag outside YAML's core schema only as a warning.
    const problem = parsed.errors[0] ?? parsed.warnings[0];
    const artifact = problem && findPasteArtifact(text);
    if (artifact) throw invalidDocument(`line ${artifact.line}: ${artifact.message}`);
    if (problem)
      throw invalidDocument(
        `line ${lines.linePos(problem.pos[0]).line}: ${problem.message}`,
        'use YAML 1.2 or JSON',
      );
    measureExpansion(parsed.contents, createFleetBudget());
    const collectionKey = findCollectionKey(parsed);
    if (collectionKey !== null)
      throw invalidDocument(
        `line ${lines.linePos(collectionKey).line}: a key must be text, not a list or mapping`,
        'put a template such as {{.Task.Slot}} in quotes',
      );
    const duplicateKey = findDuplicateKey(parsed);
    if (duplicateKey !== null)
      throw invalidDocument(`line ${lines.linePos(duplicateKey).line}: duplicate key`);
    const lineOf = (path: DocumentPath): number => {
      let node: unknown = parsed.contents;
      let offset = 0;
      for (const segment of path) {
        if (!isCollection(node)) break;
        const item: unknown = isMap(node)
          ? node.items.find(({ key }) => keyToString(key) === String(segment))
          : node.items[Number(segment)];
        if (item === undefined) break;
        const located = isPair(item) ? item.key : item;
        const range = isScalar(located) || isCollection(located) ? located.range : null;
        offset = range?.[0] ?? offset;
        node = isPair(item) ? item.value : item;
      }
      return lines.linePos(offset).line;
    };
    return { value: parsed.toJS({ maxAliasCount: maxAliases }), getLine: lineOf };
  } catch (error) {
    if (error instanceof Failure) throw error;
    if (error instanceof LimitError)
      throw invalidDocument(`line ${lines.linePos(error.offset).line}: ${error.message}`);
    if (error instanceof ReferenceError && /alias count/.test(error.message))
      throw invalidDocument(
        `it has too many aliases; the limit is ${maxAliases} for each anchor`,
        'write it without aliases',
      );
    // The library finds an unknown anchor or a wrong merge only while it converts the document.
    if (error instanceof Error && /^(Unresolved alias|Merge sources)/.test(error.message))
      throw invalidDocument(error.message, 'use YAML 1.2 or JSON');
    throw error;
  }
};
