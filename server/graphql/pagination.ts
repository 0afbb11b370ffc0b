// Pages of Relay connections. A page size outside the limits is an error; it is never changed silently.
// https://relay.dev/graphql/connections.htm
import { Failure } from '../platform/failure.ts';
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

/** @throws Failure BAD_USER_INPUT outside 1 to `most`. */
export const pageSize = (name: 'first' | 'last', size: number, most: number): number => {
  if (size < 1 || size > most)
    throw new Failure(
      'BAD_USER_INPUT',
      `${name} is ${size}, but must be between 1 and ${most}`,
      'request more pages instead',
    );
  return size;
};

const otherCursor = (): Failure =>
  new Failure(
    'BAD_USER_INPUT',
    'this cursor does not belong to this list',
    'use endCursor or startCursor from a page',
  );
const encode = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');
const decode = (cursor: string): unknown => {
  try {
    return JSON.parse(Buffer.from(cursor, 'base64url').toString());
  } catch {
    throw otherCursor();
  }
};

export const pageOf = <T>(
  items: readonly T[],
  cursorOf: (item: T) => string,
  more: { next: boolean; previous: boolean },
): Page<T> => {
  // Computed only when selected: most queries do not.
  const ofEdge = {
    get cursor() {
      return cursorOf((this as Edge<T>).node);
    },
  };
  const edges = items.map((node): Edge<T> => Object.assign(Object.create(ofEdge), { node }));
  return {
    edges,
    pageInfo: {
      get startCursor() {
        return edges[0]?.cursor ?? null;
      },
      get endCursor() {
        return edges.at(-1)?.cursor ?? null;
      },
      hasNextPage: more.next,
      hasPreviousPage: more.previous,
    },
  };
};

/** The field `totalCount` of a connection whose pages {@link pageOfSorted} makes. */
export const counted = {
  description: 'Number of all matches.',
  resolve: (page: unknown): number => (page as { totalCount: number }).totalCount,
};
/** The field `eventCursor` of a connection whose pages have one. */
export const followed = {
  description: 'Subscribe with this cursor to get every change after this answer, none missed or repeated.',
  resolve: (page: unknown): string => (page as { eventCursor: string }).eventCursor,
};

/** What a page of a list in memory is asked for with. */
export type PageArgs = { first?: number | null | undefined; after?: string | null | undefined };

/**
 * A page of a sorted list in memory, with the number of all. The cursor is key and id.
 * @throws Failure BAD_USER_INPUT when `first` is outside 1 to 1,000.
 */
export const pageOfSorted = <T extends { id: string }>(
  sorted: readonly T[],
  { getKey, descending }: Order<T>,
  { first, after }: PageArgs,
): Page<T> & { totalCount: number } => {
  const size = pageSize('first', first ?? 50, 1_000);
  const compare = createComparator(descending);
  let start = 0;
  if (after != null) {
    const at = decode(after);
    if (!Array.isArray(at) || at.length !== 2) throw otherCursor();
    start = sorted.findIndex((item) => compare(getKey(item), item.id, at[0], at[1]) > 0);
    if (start === -1) start = sorted.length;
  }
  const page = pageOf(sorted.slice(start, start + size), (item) => encode([getKey(item), item.id]), {
    next: start + size < sorted.length,
    previous: start > 0,
  });
  return { ...page, totalCount: sorted.length };
};

export type KeysetArgs = {
  first?: number | null;
  after?: string | null;
  last?: number | null;
  before?: string | null;
};

/**
 * A page of a table in descending order of a key.
 * @param read rows with keys between the bounds (exclusive), in the given order, at most `take`.
 */
export const keysetPage = async <T, Key extends string | number>(
  { first, after, last, before }: KeysetArgs,
  most: number,
  keyOf: (item: T) => Key,
  isKey: (value: unknown) => value is Key,
  read: (range: {
    above: Key | null;
    below: Key | null;
    order: 'asc' | 'desc';
    take: number;
  }) => Promise<T[]>,
): Promise<Page<T>> => {
  if (first != null && last != null)
    throw new Failure('BAD_USER_INPUT', 'first and last cannot be used together', 'leave one out');
  const key = (cursor: string | null | undefined): Key | null => {
    if (cursor == null) return null;
    const value = decode(cursor);
    if (!isKey(value)) throw otherCursor();
    return value;
  };
  const backwards = last != null;
  const size = pageSize(backwards ? 'last' : 'first', last ?? first ?? 50, most);
  // Newest first: rows after a cursor have smaller keys.
  const range = { below: key(after), above: key(before) };
  const rows = await read({ ...range, order: backwards ? 'asc' : 'desc', take: size + 1 });
  const more = rows.length > size;
  const items = rows.slice(0, size);
  if (backwards) items.reverse();
  return pageOf(items, (item) => encode(keyOf(item)), {
    next: backwards ? before != null : more,
    previous: backwards ? more : after != null,
  });
};
