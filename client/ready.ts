// Creates the package's predefined documents. It is separate from document.ts so that they do not import the
// GraphQL parser.
import type { TypedDocument } from './document.ts';

/** Returns a typed document whose `toString()` is the query text. */
export const ready = <Data, Variables>(text: string): TypedDocument<Data, Variables> => {
  const document: TypedDocument<Data, Variables> & { toString(): string } = { toString: () => text };
  return document;
};
