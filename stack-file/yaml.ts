// Parses the YAML of a stack file as Docker does: only its first document, with merges and aliases resolved
// and the line of each value recorded.
import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  Scalar,
  visit,
  type YAMLMap,
} from 'yaml';
import {
  checkWrittenValues,
  composeDocuments,
  measureExpansion,
  replaceLoneCarriageReturns,
} from './bounded-yaml.ts';
import { type Budget, LimitError, stackLimits } from './limits.ts';
import { parsePlainScalar } from './scalar.ts';
import { type Path, StackFileError, type YamlValue } from './value.ts';

export type SourceFile = { name: string; text: string };
export type ParsedFile = {
  name: string;
  value: Map<string, YamlValue>;
  /**
   * Returns the line of the value, or of its nearest ancestor. `depth` is the number of path segments that
   * exist.
   */
  find(path: Path): { line: number; depth: number };
};

type LineIndex = WeakMap<object, Map<string | number, number>>;

const kindLabels = {
  null: 'null',
  boolean: 'a boolean',
  bigint: 'a number',
  number: 'a number',
  object: 'a date',
};

/**
 * Finds characters that users paste from web pages by accident. The parser would report the error at another
 * line.
 */
export const findPasteArtifact = (text: string): { line: number; message: string } | null => {
  const lines = text.split('\n');
  const space = lines.findIndex((line) => /^[^#"']*(?:^\s*|:|-)\u00a0/.test(line));
  if (space !== -1) return { line: space + 1, message: 'has a no-break space; replace it with a space' };
  const fence = lines.findIndex((line) => line.startsWith('```'));
  return fence === -1 ? null : { line: fence + 1, message: '``` is no YAML; remove this line' };
};

const compose = (source: string, counter: LineCounter): Document.Parsed => {
  const text = replaceLoneCarriageReturns(source);
  checkWrittenValues(text, stackLimits.writtenValues);
  // The composer's own duplicate check compares each pair of keys, which takes seconds for a few thousand
  // keys.
  const options = { schema: 'failsafe', strict: true, uniqueKeys: false, stringKeys: false };
  const [document] = composeDocuments(text, options, { onNewLine: counter.addNewLine });
  return document as Document.Parsed;
};

/** @throws StackFileError with the line number */
export const readYaml = (file: SourceFile, budget: Budget): ParsedFile => {
  const counter = new LineCounter();
  const lineAt = (node: unknown): number => counter.linePos((node as Node | null)?.range?.[0] ?? 0).line || 1;
  const createError = (line: number, message: string): StackFileError =>
    new StackFileError([{ file: file.name, line, path: '', message }]);
  const lines: LineIndex = new WeakMap();
  let aliasTargets = new Map<Alias, Node>();
  const resolveAlias = (node: unknown): unknown => (isAlias(node) ? aliasTargets.get(node) : node);

  const convertScalar = (node: Scalar): YamlValue => {
    const text = node.source ?? String(node.value ?? '');
    const tag = node.tag?.replace('tag:yaml.org,2002:', '!!');
    if (tag === '!!binary')
      try {
        const bytes = atob(text.replace(/\s/g, ''));
        return new TextDecoder().decode(Uint8Array.from(bytes, (c) => c.charCodeAt(0)));
      } catch {
        throw createError(lineAt(node), '!!binary needs a value in base64');
      }
    const isPlain = node.type === Scalar.PLAIN || node.type === undefined;
    const hasTypeTag =
      tag !== undefined && ['!!int', '!!float', '!!bool', '!!null', '!!timestamp'].includes(tag);
    if (!hasTypeTag && (!isPlain || tag !== undefined)) return text;
    try {
      return parsePlainScalar(text);
    } catch (error) {
      throw createError(lineAt(node), (error as Error).message);
    }
  };

  const applyMerge = (into: Map<string, YamlValue>, from: unknown): void => {
    const target = resolveAlias(from);
    if (isSeq(target)) {
      for (const item of target.items) {
        if (isSeq(resolveAlias(item)))
          throw createError(lineAt(item), '<< needs a mapping or a list of mappings');
        applyMerge(into, item);
      }
      return;
    }
    if (!isMap(target)) throw createError(lineAt(from), '<< needs a mapping or a list of mappings');
    const merged = convertMapping(target);
    for (const [key, value] of merged) {
      if (into.has(key)) continue;
      into.set(key, value);
      lines.get(into)?.set(key, lines.get(merged)?.get(key) ?? lineAt(from));
    }
  };

  const convertMapping = ({ items }: YAMLMap): Map<string, YamlValue> => {
    const result = new Map<string, YamlValue>();
    const keyLines = new Map<string | number, number>();
    lines.set(result, keyLines);
    const merges: unknown[] = [];
    for (const { key: keyNode, value } of items) {
      const key = resolveAlias(keyNode);
      const line = lineAt(keyNode);
      if (isScalar(key) && key.source === '<<' && key.type === Scalar.PLAIN) {
        if (merges.length > 0) throw createError(line, 'the key << is there twice');
        merges.push(value);
        continue;
      }
      const name = isScalar(key) ? convertScalar(key) : [];
      if (typeof name !== 'string') {
        const kind = kindLabels[(name === null ? 'null' : typeof name) as keyof typeof kindLabels];
        throw createError(
          line,
          Array.isArray(name)
            ? 'a key must be a text'
            : `the key ${String((key as Scalar).source)} is ${kind}; put it in quotes`,
        );
      }
      const previousLine = keyLines.get(name);
      if (previousLine !== undefined)
        throw createError(line, `the key ${name} is already in line ${previousLine}`);
      keyLines.set(name, line);
      result.set(name, convert(value));
    }
    for (const from of merges) applyMerge(result, from);
    return result;
  };

  const convert = (node: unknown): YamlValue => {
    if (isAlias(node)) {
      const target = aliasTargets.get(node);
      if (target === undefined) throw createError(lineAt(node), `unknown anchor ${node.source}`);
      return convert(target);
    }
    if (isMap(node)) return convertMapping(node as YAMLMap);
    if (isSeq(node)) {
      const result = node.items.map((item) => convert(item));
      lines.set(result, new Map(node.items.map((item, index) => [index, lineAt(item)])));
      return result;
    }
    return isScalar(node) ? convertScalar(node) : null;
  };

  /**
   * The parser reports the position where it expected the closing quote, which may be the end of the file.
   */
  const findUnclosedQuote = (document: Document.Parsed): { line: number; message: string } | null => {
    const [firstError] = document.errors;
    const candidates: Scalar[] = [];
    visit(document, {
      Scalar: (_, node) => {
        if (/^QUOTE/.test(node.type ?? '') && node.range?.[1] === firstError?.pos[0]) candidates.push(node);
      },
    });
    const [unclosed] = /^Missing closing/.test(firstError?.message ?? '') ? candidates : [];
    return unclosed
      ? { line: lineAt(unclosed), message: 'a quote begins in this line and has no end' }
      : null;
  };

  let value: YamlValue;
  try {
    const document = compose(file.text, counter);
    const [firstError] = document.errors;
    if (firstError) {
      const { line, message } = findPasteArtifact(file.text) ??
        findUnclosedQuote(document) ?? {
          line: counter.linePos(firstError.pos[0]).line,
          message: firstError.message,
        };
      throw createError(line, message);
    }
    aliasTargets = measureExpansion(document.contents, budget);
    value = convert(document.contents);
  } catch (error) {
    // The line counter knows only the text that was parsed, and some limits are checked before parsing.
    if (error instanceof LimitError)
      throw createError(file.text.slice(0, error.offset).split(/\r\n?|\n/).length, error.message);
    throw error;
  }
  if (value === null) throw createError(1, 'the file is empty');
  if (!(value instanceof Map)) throw createError(1, 'the top must be a mapping, such as services:');
  const root = value;
  return {
    name: file.name,
    value: root,
    find: (path) => {
      let [line, depth, current]: [number, number, YamlValue | undefined] = [1, 0, root];
      for (const segment of path) {
        const found =
          typeof current === 'object' && current !== null ? lines.get(current)?.get(segment) : undefined;
        if (found === undefined) break;
        line = found;
        depth += 1;
        current =
          current instanceof Map
            ? current.get(String(segment))
            : Array.isArray(current)
              ? current[Number(segment)]
              : undefined;
      }
      return { line, depth };
    },
  };
};
