// The text of a stack file as docker reads it: its first document, with merges, aliases and the line of each thing.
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
import { checkWrittenValues, composeDocuments, measureExpansion } from './bounded-yaml.ts';
import { type Budget, LimitError, stackLimits } from './limits.ts';
import { parsePlainScalar } from './scalar.ts';
import { type Path, StackFileError, type YamlValue } from './value.ts';

export type SourceFile = { name: string; text: string };
export type Source = {
  name: string;
  value: Map<string, YamlValue>;
  /** Of the value, or of what is nearest around it; `depth` says how much of the path there is. */
  find(path: Path): { line: number; depth: number };
};

type Lines = WeakMap<object, Map<string | number, number>>;

const kinds = {
  null: 'null',
  boolean: 'a boolean',
  bigint: 'a number',
  number: 'a number',
  object: 'a date',
};

/** What people copy along from web pages, with its line; the parser stumbles over it elsewhere. */
const copied = (text: string): { line: number; message: string } | null => {
  const lines = text.split('\n');
  const space = lines.findIndex((line) => /^[^#"']*(?:^\s*|:|-)\u00a0/.test(line));
  if (space !== -1) return { line: space + 1, message: 'has a no-break space; replace it with a space' };
  const fence = lines.findIndex((line) => line.startsWith('```'));
  return fence === -1 ? null : { line: fence + 1, message: '``` is no YAML; remove this line' };
};

const compose = (source: string, counter: LineCounter): Document.Parsed => {
  const text = source.replace(/\r(?!\n)/g, '\n');
  checkWrittenValues(text, stackLimits.writtenValues);
  // The composer's own look at each pair of keys takes seconds for some thousands of them.
  const options = { schema: 'failsafe', strict: true, uniqueKeys: false, stringKeys: false };
  const [document] = composeDocuments(text, options, { onNewLine: counter.addNewLine });
  return document as Document.Parsed;
};

/** @throws StackFileError with the line */
export const readYaml = (file: SourceFile, budget: Budget): Source => {
  const counter = new LineCounter();
  const lineAt = (node: unknown): number => counter.linePos((node as Node | null)?.range?.[0] ?? 0).line || 1;
  const refuse = (line: number, message: string): StackFileError =>
    new StackFileError([{ file: file.name, line, path: '', message }]);
  const lines: Lines = new WeakMap();
  let aliased = new Map<Alias, Node>();
  const follow = (node: unknown): unknown => (isAlias(node) ? aliased.get(node) : node);

  const scalar = (node: Scalar): YamlValue => {
    const text = node.source ?? String(node.value ?? '');
    const tag = node.tag?.replace('tag:yaml.org,2002:', '!!');
    if (tag === '!!binary')
      try {
        const bytes = atob(text.replace(/\s/g, ''));
        return new TextDecoder().decode(Uint8Array.from(bytes, (c) => c.charCodeAt(0)));
      } catch {
        throw refuse(lineAt(node), '!!binary needs a value in base64');
      }
    const isPlain = node.type === Scalar.PLAIN || node.type === undefined;
    const typed = tag !== undefined && ['!!int', '!!float', '!!bool', '!!null', '!!timestamp'].includes(tag);
    if (!typed && (!isPlain || tag !== undefined)) return text;
    try {
      return parsePlainScalar(text);
    } catch (error) {
      throw refuse(lineAt(node), (error as Error).message);
    }
  };

  const merged = (into: Map<string, YamlValue>, from: unknown): void => {
    const target = follow(from);
    if (isSeq(target)) {
      for (const each of target.items) {
        if (isSeq(follow(each))) throw refuse(lineAt(each), '<< needs a mapping or a list of mappings');
        merged(into, each);
      }
      return;
    }
    if (!isMap(target)) throw refuse(lineAt(from), '<< needs a mapping or a list of mappings');
    const found = mapping(target);
    for (const [key, value] of found) {
      if (into.has(key)) continue;
      into.set(key, value);
      lines.get(into)?.set(key, lines.get(found)?.get(key) ?? lineAt(from));
    }
  };

  const mapping = ({ items }: YAMLMap): Map<string, YamlValue> => {
    const result = new Map<string, YamlValue>();
    const own = new Map<string | number, number>();
    lines.set(result, own);
    const merges: unknown[] = [];
    for (const { key: written, value } of items) {
      const key = follow(written);
      const line = lineAt(written);
      if (isScalar(key) && key.source === '<<' && key.type === Scalar.PLAIN) {
        if (merges.length > 0) throw refuse(line, 'the key << is there twice');
        merges.push(value);
        continue;
      }
      const name = isScalar(key) ? scalar(key) : [];
      if (typeof name !== 'string') {
        const kind = kinds[(name === null ? 'null' : typeof name) as keyof typeof kinds];
        throw refuse(
          line,
          Array.isArray(name)
            ? 'a key must be a text'
            : `the key ${String((key as Scalar).source)} is ${kind}; put it in quotes`,
        );
      }
      const earlier = own.get(name);
      if (earlier !== undefined) throw refuse(line, `the key ${name} is already in line ${earlier}`);
      own.set(name, line);
      result.set(name, convert(value));
    }
    for (const from of merges) merged(result, from);
    return result;
  };

  const convert = (node: unknown): YamlValue => {
    if (isAlias(node)) {
      const target = aliased.get(node);
      if (target === undefined) throw refuse(lineAt(node), `unknown anchor ${node.source}`);
      return convert(target);
    }
    if (isMap(node)) return mapping(node as YAMLMap);
    if (isSeq(node)) {
      const result = node.items.map((item) => convert(item));
      lines.set(result, new Map(node.items.map((item, index) => [index, lineAt(item)])));
      return result;
    }
    return isScalar(node) ? scalar(node) : null;
  };

  /** The parser tells of it where it missed the other one, which may be at the end of the file. */
  const openQuote = (document: Document.Parsed): { line: number; message: string } | null => {
    const [wrong] = document.errors;
    const found: Scalar[] = [];
    visit(document, {
      Scalar: (_, node) => {
        if (/^QUOTE/.test(node.type ?? '') && node.range?.[1] === wrong?.pos[0]) found.push(node);
      },
    });
    const [open] = /^Missing closing/.test(wrong?.message ?? '') ? found : [];
    return open ? { line: lineAt(open), message: 'a quote begins in this line and has no end' } : null;
  };

  let value: YamlValue;
  try {
    const document = compose(file.text, counter);
    const [wrong] = document.errors;
    if (wrong) {
      const { line, message } = copied(file.text) ??
        openQuote(document) ?? { line: counter.linePos(wrong.pos[0]).line, message: wrong.message };
      throw refuse(line, message);
    }
    aliased = measureExpansion(document.contents, budget);
    value = convert(document.contents);
  } catch (error) {
    // The line counter has seen only what was parsed, and some limits are checked before that.
    if (error instanceof LimitError)
      throw refuse(file.text.slice(0, error.offset).split(/\r\n?|\n/).length, error.message);
    throw error;
  }
  if (value === null) throw refuse(1, 'the file is empty');
  if (!(value instanceof Map)) throw refuse(1, 'the top must be a mapping, such as services:');
  const top = value;
  return {
    name: file.name,
    value: top,
    find: (path) => {
      let [line, depth, at]: [number, number, YamlValue | undefined] = [1, 0, top];
      for (const part of path) {
        const found = typeof at === 'object' && at !== null ? lines.get(at)?.get(part) : undefined;
        if (found === undefined) break;
        line = found;
        depth += 1;
        at = at instanceof Map ? at.get(String(part)) : Array.isArray(at) ? at[Number(part)] : undefined;
      }
      return { line, depth };
    },
  };
};
