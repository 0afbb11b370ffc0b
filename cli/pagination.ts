// Fetches lists from paginated queries.
export type Page<Node> = {
  edges: readonly { node: Node }[];
  pageInfo: { hasNextPage: boolean; endCursor: string | null };
};

type FetchPage<Node> = (page: {
  first: number;
  after: string | null;
}) => Promise<Page<Node> | null | undefined>;

/** The largest page of operations, audit records and deliveries that the server returns. */
const maxPageSize = 100;

/**
 * Returns the first `count` nodes of a connection that `includes` accepts.
 * @param fetchPage returns null if the list does not exist
 */
export const fetchFirstNodes = async <Node>(
  count: number,
  fetchPage: FetchPage<Node>,
  includes: (node: Node) => boolean = () => true,
): Promise<Node[]> => {
  const nodes: Node[] = [];
  let after: string | null = null;
  do {
    const first: number = after === null ? Math.min(count, maxPageSize) : maxPageSize;
    const page: Page<Node> | null | undefined = await fetchPage({ first, after });
    if (!page) break;
    nodes.push(...page.edges.map(({ node }) => node).filter(includes));
    after = page.pageInfo.hasNextPage ? page.pageInfo.endCursor : null;
  } while (after !== null && nodes.length < count);
  return nodes.slice(0, count);
};

/** Like `fetchFirstNodes`, and also returns whether the connection has more than `count`. */
export const fetchLimitedNodes = async <Node>(
  count: number,
  fetchPage: FetchPage<Node>,
  includes?: (node: Node) => boolean,
): Promise<{ nodes: Node[]; hasMore: boolean }> => {
  const nodes = await fetchFirstNodes(count + 1, fetchPage, includes);
  return { nodes: nodes.slice(0, count), hasMore: nodes.length > count };
};

/**
 * Returns every node of a connection.
 * @param fetchPage returns the page after a cursor, or null if the list does not exist
 */
export const fetchAllPages = <Node>(
  fetchPage: (after: string | null) => Promise<Page<Node> | null>,
): Promise<Node[]> => fetchFirstNodes(Number.POSITIVE_INFINITY, ({ after }) => fetchPage(after));
