// Projection queries that the fast path caches in front of Yoga. Each can be built with extra root fields.

export type CachedQuery = { name: string; variables: readonly string[]; build(extraFields: string): string };

const nodeFields = `id hostname role observedRole availability status { state address message } downSince
  managerStatus { leader reachability address } labels { key value } engineLabels { key value }
  platform { os architecture } resources { cpus memoryBytes } engineVersion plugins { type name }
  joinedAt updatedAt version stale`;

export const cachedQueries: readonly CachedQuery[] = [
  {
    name: 'a page with all of each node',
    variables: ['first', 'orderBy'],
    build: (extraFields) =>
      `query($first: Int, $orderBy: NodeOrder) { nodes(first: $first, orderBy: $orderBy) {
        totalCount edges { cursor node { ${nodeFields} } } pageInfo { hasNextPage hasPreviousPage startCursor endCursor } } ${extraFields} }`,
  },
  {
    name: 'a filter, aliases, __typename, fields that merge, and what is selected by a variable',
    variables: ['filter', 'with'],
    build: (extraFields) =>
      `query Some($filter: NodeFilter, $with: Boolean! = true) {
        __typename
        some: nodes(filter: $filter, first: 2) { __typename edges { node { ...Named name: hostname labels @include(if: $with) { key } } } }
        some: nodes(filter: $filter, first: 2) { edges { node { id labels @include(if: $with) { value } } } }
        ${extraFields}
      }
      fragment Named on Node { id ... on Node @skip(if: $with) { availability } cluster { name counts { nodes ready } } }`,
  },
  {
    name: 'clusters with their nodes, and where the events stand',
    variables: ['first'],
    build: (extraFields) =>
      `query($first: Int) { clusters { id name state adoptedAt spec settings { taskHistoryLimit } nodes(first: $first) {
        totalCount eventCursor edges { node { id labels { key value } stale } } } } ${extraFields} }`,
  },
];

/**
 * Queries for service lists, as the console and `skep` send them, and with every cacheable field of a
 * service.
 */
export const cachedServiceQueries = (cluster: string): readonly CachedQuery[] => [
  {
    name: 'all of each service, with its tasks',
    variables: ['first'],
    build: (extraFields) =>
      `query($first: Int) { services(cluster: "${cluster}", first: $first) { totalCount stale observedAt
        pageInfo { hasNextPage endCursor } edges { cursor node { id name clusterId stack labels { key value } mode replicas
        image ports { target published protocol mode } updateStatus { state startedAt completedAt message } desiredTasks
        runningTasks canRollBack version createdAt updatedAt stale usage { tasks memoryUsedBytes }
        tasks { id nodeId slot image state desiredState message error exitCode outOfMemory createdAt updatedAt } } } } ${extraFields} }`,
  },
  {
    name: 'filters, aliases and fragments',
    variables: ['with'],
    build: (extraFields) =>
      `query($with: Boolean = false) {
        shop: services(cluster: "${cluster}", filter: { label: { key: "com.docker.stack.namespace", value: "shop" } }) {
          edges { node { ...Row labels @include(if: $with) { value } } } }
        rest: services(cluster: "${cluster}", filter: { name: "S", mode: [REPLICATED] }, allowStale: $with) { totalCount }
        ${extraFields}
      }
      fragment Row on Service { key: id name ... on Service @skip(if: $with) { stack runningTasks } }`,
  },
];
