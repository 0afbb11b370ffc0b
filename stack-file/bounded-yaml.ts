// Bounds the work of reading YAML: the text is measured before it is parsed, and aliases before they are expanded.
import {
  type Alias,
  Composer,
  CST,
  type Document,
  isAlias,
  isCollection,
  isNode,
  isPair,
  isScalar,
  Lexer,
  type Node,
  Parser,
} from 'yaml';
import { type Budget, LimitError, maxDepth } from './limits.ts';

const tooDeepError = (offset: number): LimitError =>
  new LimitError(`it is nested too deeply; the limit is ${maxDepth} levels`, offset);

/**
 * Counts list items, mapping entries, anchors and tags with the lexer alone, which is many times faster than the parser.
 * @throws LimitError
 */
export const checkWrittenValues = (text: string, maxValues: number): void => {
  if (text.length <= maxValues) return;
  let [values, flowDepth, offset] = [0, 0, 0];
  let isScalarText = false;
  for (const lexeme of new Lexer().lex(text)) {
    const type: string | null = isScalarText ? 'scalar-text' : CST.tokenType(lexeme);
    isScalarText = type === 'scalar';
    // These three are markers of the lexer, not part of the text.
    if (type !== 'scalar' && type !== 'doc-mode' && type !== 'flow-error-end') offset += lexeme.length;
    if (type === 'flow-seq-start' || type === 'flow-map-start') {
      flowDepth += 1;
      if (flowDepth > maxDepth) throw tooDeepError(offset);
    } else if (type === 'flow-seq-end' || type === 'flow-map-end') flowDepth = Math.max(0, flowDepth - 1);
    else if (type === 'flow-error-end') flowDepth = 0;
    else if (type === 'anchor' || type === 'tag') values += 1;
    else if (flowDepth > 0 ? type === 'comma' : type === 'seq-item-ind' || type === 'map-value-ind')
      values += 1;
    if (values > maxValues)
      throw new LimitError(`the file exceeds the limit of ${maxValues} values; split the stack`, offset);
  }
};

/**
 * Yields the parser's tokens up to the first error, because a text of closing brackets would produce one
 * error for each.
 * @param length parsing stops after the lexeme that exceeds this many characters
 * @throws LimitError before the recursive composer can overflow the stack
 */
function* parseTokens(
  text: string,
  length: number,
  onNewLine: (offset: number) => void,
): Generator<CST.Token> {
  const parser = new Parser(onNewLine);
  onNewLine(0);
  for (const lexeme of new Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) {
      yield token;
      if (token.type === 'error') return;
    }
    // The parser's stack also holds the document and the current scalar.
    if (parser.stack.length > maxDepth + 2) throw tooDeepError(parser.offset);
    if (parser.offset > length) break;
  }
  yield* parser.end();
}

type ComposerOptions = ConstructorParameters<typeof Composer>[0];

/** The lengths of the prefixes that are checked before a text that is at least four times as long. */
const prefixLengths = [16_384, 131_072];

/** Cutting a valid text off causes only a few errors for each level of nesting. */
const maxErrorsInPrefix = 5 * maxDepth;

const compose = (
  tokens: Iterable<CST.Token>,
  options: ComposerOptions,
  maxDocuments: number,
  endOffset: number,
) => {
  const documents: Document.Parsed[] = [];
  // Stack traces would be most of the cost of each syntax error. No other code runs while the limit is changed.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    for (const document of new Composer(options).compose(tokens, true, endOffset)) {
      documents.push(document);
      if (documents.length === maxDocuments) break;
    }
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
  return documents;
};

/**
 * Composes the first `maxDocuments` documents of a text, and at least one. The composer cannot stop at a syntax error
 * and creates an Error for each, so if a prefix is already full of them, only that prefix is returned.
 * @throws LimitError
 */
export const composeDocuments = (
  text: string,
  options: ComposerOptions,
  { maxDocuments = 1, onNewLine }: { maxDocuments?: number; onNewLine?: (offset: number) => void } = {},
): Document.Parsed[] => {
  let lastLineStart = -1;
  // The lines of a prefix are parsed more than once.
  const reportLineOnce = (offset: number): void => {
    if (offset <= lastLineStart) return;
    lastLineStart = offset;
    onNewLine?.(offset);
  };
  for (const length of prefixLengths.filter((prefixLength) => 4 * prefixLength <= text.length)) {
    const prefix = compose(parseTokens(text, length, reportLineOnce), options, 1, length);
    if ((prefix[0]?.errors.length ?? 0) > maxErrorsInPrefix) return prefix;
  }
  return compose(parseTokens(text, text.length, reportLineOnce), options, maxDocuments, text.length);
};

type Size = { values: number; characters: number; height: number };

/**
 * Charges the budget for the size that a document will have once its aliases and merges are expanded, without
 * expanding them.
 * @returns the target node of each alias whose anchor exists
 * @throws LimitError
 */
export const measureExpansion = (
  root: unknown,
  budget: Budget<'values' | 'characters'>,
): Map<Alias, Node> => {
  const anchors = new Map<string, Node>();
  const anchoredSizes = new Map<Node, Size>();
  const targets = new Map<Alias, Node>();

  const charge = (size: Size, depth: number, offset: number): Size => {
    if (depth + size.height > maxDepth) throw tooDeepError(offset);
    budget.spend('values', size.values, offset);
    budget.spend('characters', size.characters, offset);
    return size;
  };

  /** A key adds its characters, but does not count as a value. */
  const measure = (node: unknown, depth: number, isKey = false): Size => {
    if (!isNode(node)) return charge({ values: isKey ? 0 : 1, characters: 0, height: 0 }, depth, 0);
    const offset = node.range?.[0] ?? 0;
    if (isAlias(node)) {
      const target = anchors.get(node.source);
      if (!target) return charge({ values: 1, characters: 0, height: 0 }, depth, offset);
      targets.set(node, target);
      const size = anchoredSizes.get(target);
      // If the target is not measured yet, it contains this alias, so the expansion would be infinite.
      if (!size) throw tooDeepError(offset);
      return charge({ ...size, values: Math.max(1, size.values) }, depth, offset);
    }
    if (node.anchor) anchors.set(node.anchor, node);
    const size = isScalar(node)
      ? { values: isKey ? 0 : 1, characters: node.source?.length ?? 0, height: 0 }
      : { values: 1, characters: 0, height: 1 };
    charge(size, depth, offset);
    const add = (child: Size): void => {
      size.values += child.values;
      size.characters += child.characters;
      size.height = Math.max(size.height, child.height + 1);
    };
    if (isCollection(node))
      for (const item of node.items) {
        if (isPair(item)) add(measure(item.key, depth + 1, true));
        add(measure(isPair(item) ? item.value : item, depth + 1));
      }
    if (node.anchor) anchoredSizes.set(node, size);
    return size;
  };

  measure(root, 0);
  return targets;
};

/** YAML allows CR alone as a line break, which the library does not recognize. */
export const replaceLoneCarriageReturns = (text: string): string => text.replace(/\r(?!\n)/g, '\n');
