// Pagination for Relay connections. A page size outside the limits is an error and is never clamped. See
// https://relay.dev/graphql/connections.htm
import { type Failure, invalidInput } from '../platform/failure.ts';
import { createComparator, type Order } from '../platform/order.ts';

type Edge<T> = { readonly cursor: string; readonly node: T };

export type Page<T> = {
  edges: Edge<T>[];
  pageInfo: {
    startCursor: string | null;
    endCursor: string | null;
    hasNextPage: boolean;
    hasPreviousPage: boolean;
  };
};

/**
 * An empty page is allowed by default, so that a client can ask for only `totalCount` or `pageInfo`.
 * @throws Failure BAD_USER_INPUT if the size is not between `minSize` and `maxSize`.
 */
export const validatePageSize = (
  name: 'first' | 'last',
  size: number,
  maxSize: number,
  minSize: number = 0,
): number => {
  if (size < minSize || size > maxSize)
    throw invalidInput(
      name,
      `${name} is ${size}, but must be between ${minSize} and ${maxSize}`,
      size > maxSize ? 'request more pages instead' : null,
    );
  return size;
};

const invalidCursorError = (argument: string): Failure =>
  invalidInput(
    argument,
    'this cursor does not belong to this list',
    'use endCursor or startCursor from a page',
  );
const encodeCursor = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');
const decodeCursor = (argument: string, cursor: string): unknown => {
  try {
    return JSON.parse(Buffer.from(cursor, 'base64url').toString());
  } catch {
    throw invalidCursorError(argument);
  }
};

const createPage = <T>(
  items: readonly T[],
  getCursor: (item: T) => string,
  hasMore: { next: boolean; previous: boolean },
): Page<T> => {
  // Cursors are computed lazily, because most queries do not select them.
  const edgePrototype = {
    get cursor() {
      return getCursor((this as Edge<T>).node);
    },
  };
  const edges = items.map((node): Edge<T> => Object.assign(Object.create(edgePrototype), { node }));
  return {
    edges,
    pageInfo: {
      get startCursor() {
        return edges[0]?.cursor ?? null;
      },
      get endCursor() {
        return edges.at(-1)?.cursor ?? null;
      },
      hasNextPage: hasMore.next,
      hasPreviousPage: hasMore.previous,
    },
  };
};

/** Options for the `totalCount` field of a connection that uses {@link paginateSorted}. */
export const totalCountField = {
  description: 'Number of all matches.',
  resolve: (page: unknown): number => (page as { totalCount: number }).totalCount,
};
/** Options for the `eventCursor` field of a connection whose pages include an event cursor. */
export const eventCursorField = {
  description: 'Subscribe with this cursor to get every change after this answer, none missed or repeated.',
  resolve: (page: unknown): string => (page as { eventCursor: string }).eventCursor,
};

/** The pagination arguments for an in-memory list. */
export type PageArgs = { first?: number | null | undefined; after?: string | null | undefined };

/**
 * Returns a page of a sorted in-memory list, with the total count. A cursor encodes the sort key and the id.
 * @throws Failure BAD_USER_INPUT if `first` is not between 0 and 1,000.
 */
export const paginateSorted = <T extends { id: string }>(
  sorted: readonly T[],
  { getKey, descending }: Order<T>,
  { first, after }: PageArgs,
): Page<T> & { totalCount: number } => {
  const size = validatePageSize('first', first ?? 50, 1_000);
  const compare = createComparator(descending);
  let start = 0;
  if (after != null) {
    const position = decodeCursor('after', after);
    if (!Array.isArray(position) || position.length !== 2) throw invalidCursorError('after');
    start = sorted.findIndex((item) => compare(getKey(item), item.id, position[0], position[1]) > 0);
    if (start === -1) start = sorted.length;
  }
  const page = createPage(
    sorted.slice(start, start + size),
    (item) => encodeCursor([getKey(item), item.id]),
    {
      next: start + size < sorted.length,
      previous: start > 0,
    },
  );
  return { ...page, totalCount: sorted.length };
};

export type KeysetArgs = {
  first?: number | null;
  after?: string | null;
  last?: number | null;
  before?: string | null;
};

/**
 * Returns a page of a table in descending key order.
 * @param read returns at most `take` rows with keys between the exclusive bounds, in the requested order.
 */
export const paginateByKeyset = async <T, Key extends string | number>(
  { first, after, last, before }: KeysetArgs,
  maxSize: number,
  getKey: (item: T) => Key,
  isKey: (value: unknown) => value is Key,
  read: (range: {
    above: Key | null;
    below: Key | null;
    order: 'asc' | 'desc';
    take: number;
  }) => Promise<T[]>,
): Promise<Page<T>> => {
  if (first != null && last != null)
    throw invalidInput('last', 'first and last cannot be used together', 'leave one out');
  const decodeKey = (argument: string, cursor: string | null | undefined): Key | null => {
    if (cursor == null) return null;
    const value = decodeCursor(argument, cursor);
    if (!isKey(value)) throw invalidCursorError(argument);
    return value;
  };
  const backwards = last != null;
  const size = validatePageSize(backwards ? 'last' : 'first', last ?? first ?? 50, maxSize);
  // The newest rows come first, so the rows after a cursor have smaller keys.
  const range = { below: decodeKey('after', after), above: decodeKey('before', before) };
  const rows = await read({ ...range, order: backwards ? 'asc' : 'desc', take: size + 1 });
  const hasMore = rows.length > size;
  const items = rows.slice(0, size);
  if (backwards) items.reverse();
  return createPage(items, (item) => encodeCursor(getKey(item)), {
    next: backwards ? before != null : hasMore,
    previous: backwards ? hasMore : after != null,
  });
};
