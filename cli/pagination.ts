// Fetches complete lists from paginated queries.
type Page<Node> = {
  edges: readonly { node: Node }[];
  pageInfo: { hasNextPage: boolean; endCursor: string | null };
};

/**
 * Returns every node of a connection.
 * @param fetchPage returns the page after a cursor, or null if the list does not exist
 */
export const fetchAllPages = async <Node>(
  fetchPage: (after: string | null) => Promise<Page<Node> | null>,
): Promise<Node[]> => {
  const nodes: Node[] = [];
  let after: string | null = null;
  do {
    const page: Page<Node> | null = await fetchPage(after);
    if (page === null) break;
    nodes.push(...page.edges.map(({ node }) => node));
    after = page.pageInfo.hasNextPage ? page.pageInfo.endCursor : null;
  } while (after !== null);
  return nodes;
};
