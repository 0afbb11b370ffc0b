// The documents that the client accepts: typed documents from a code generator, and plain strings.
import { type DocumentNode, print } from 'graphql';

/**
 * A document that carries the types of its data and variables. It is compatible with graphql-codegen's
 * TypedDocumentNode and TypedDocumentString, and with this package's predefined documents.
 */
export type TypedDocument<Data, Variables> = { __apiType?: (variables: Variables) => Data };

const isDocumentNode = (document: object): document is DocumentNode =>
  'kind' in document && document.kind === 'Document';

/** Returns the query text to send. */
export const printDocument = (document: TypedDocument<never, never> | string): string => {
  if (typeof document === 'string') return document;
  return isDocumentNode(document) ? print(document) : String(document);
};
