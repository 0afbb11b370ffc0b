// Parses a document and validates it against the limits and the schema, for both HTTP and WebSockets.
import {
  type DocumentNode,
  GraphQLError,
  type GraphQLSchema,
  Lexer,
  parse,
  Source,
  TokenKind,
  validate,
} from 'graphql';
import { LRUCache } from 'lru-cache';
import { checkDocumentLimits, documentLimits } from './document-limits.ts';
import { findUnsupportedFeatures } from './unsupported-features.ts';

/** The document may only be executed if `errors` is empty. */
type ValidatedDocument = { document: DocumentNode; errors: readonly GraphQLError[] };

/** @throws GraphQLError when the text cannot be parsed or is too large */
export type ReadDocument = (text: string) => ValidatedDocument;

const createInputError = (message: string): GraphQLError =>
  new GraphQLError(message, { extensions: { code: 'BAD_USER_INPUT' } });

/**
 * Counts tokens and brackets before parsing. The parser recurses for each bracket, so a few thousand would
 * overflow the stack.
 */
const checkTokenLimits = (text: string): void => {
  const lexer = new Lexer(new Source(text));
  let tokens = 0;
  let nesting = 0;
  while (lexer.advance().kind !== TokenKind.EOF) {
    const { kind } = lexer.token;
    tokens += 1;
    if (kind === TokenKind.BRACE_L || kind === TokenKind.BRACKET_L || kind === TokenKind.PAREN_L)
      nesting += 1;
    if (kind === TokenKind.BRACE_R || kind === TokenKind.BRACKET_R || kind === TokenKind.PAREN_R)
      nesting -= 1;
    if (tokens > documentLimits.tokens)
      throw createInputError(`the query has more than ${documentLimits.tokens} tokens`);
    if (nesting > documentLimits.nesting)
      throw createInputError(`the query has brackets nested deeper than ${documentLimits.nesting}`);
  }
};

/**
 * Clients send the same few documents repeatedly. A parsed document takes about 130 bytes per character, so
 * `characters`, the total length of all cached texts, bounds the memory.
 */
const cacheLimits = { documents: 500, characters: 262_144, maxDocumentLength: 8_192 } as const;

export const createReadDocument = (schema: GraphQLSchema): ReadDocument => {
  const cache = new LRUCache<string, ValidatedDocument>({
    max: cacheLimits.documents,
    maxSize: cacheLimits.characters,
    sizeCalculation: (_validated, { length }) => length,
  });

  const parseAndValidate: ReadDocument = (text) => {
    checkTokenLimits(text);
    const document = parse(text);
    let errors: readonly GraphQLError[] = checkDocumentLimits(document);
    if (errors.length === 0) errors = findUnsupportedFeatures(document);
    if (errors.length === 0)
      errors = validate(schema, document, undefined, { maxErrors: documentLimits.errors });
    // graphql appends an extra error to report that it reached the limit.
    return { document, errors: errors.slice(0, documentLimits.errors) };
  };

  return (text) => {
    const cached = cache.get(text);
    if (cached) return cached;
    const validated = parseAndValidate(text);
    if (text.length <= cacheLimits.maxDocumentLength) cache.set(text, validated);
    return validated;
  };
};
