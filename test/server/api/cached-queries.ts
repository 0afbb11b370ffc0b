// Queries of the projection, which the lane before yoga holds: as they are, or with something beside.

export type HeldQuery = { name: string; variables: readonly string[]; of(beside: string): string };

const node = `id hostname role observedRole availability status { state address message } downSince
  managerStatus { leader reachability address } labels { key value } engineLabels { key value }
  platform { os architecture } resources { cpus memoryBytes } engineVersion plugins { type name }
  joinedAt updatedAt version stale`;

export const heldQueries: readonly HeldQuery[] = [
  {
    name: 'a page with all of each node',
    variables: ['first', 'orderBy'],
    of: (beside) =>
      `query($first: Int, $orderBy: NodeOrder) { nodes(first: $first, orderBy: $orderBy) {
        totalCount edges { cursor node { ${node} } } pageInfo { hasNextPage hasPreviousPage startCursor endCursor } } ${beside} }`,
  },
  {
    name: 'a filter, aliases, __typename, fields that merge, and what is selected by a variable',
    variables: ['filter', 'with'],
    of: (beside) =>
      `query Some($filter: NodeFilter, $with: Boolean! = true) {
        __typename
        some: nodes(filter: $filter, first: 2) { __typename edges { node { ...Named name: hostname labels @include(if: $with) { key } } } }
        some: nodes(filter: $filter, first: 2) { edges { node { id labels @include(if: $with) { value } } } }
        ${beside}
      }
      fragment Named on Node { id ... on Node @skip(if: $with) { availability } cluster { name counts { nodes ready } } }`,
  },
  {
    name: 'clusters with their nodes, and where the events stand',
    variables: ['first'],
    of: (beside) =>
      `query($first: Int) { clusters { id name state adoptedAt spec settings { taskHistoryLimit } nodes(first: $first) {
        totalCount eventCursor edges { node { id labels { key value } stale } } } } ${beside} }`,
  },
];

/** Lists of services, as the console and `skep` ask for them, and with all that is held of each. */
export const heldServices = (cluster: string): readonly HeldQuery[] => [
  {
    name: 'all of each service, with its tasks',
    variables: ['first'],
    of: (beside) =>
      `query($first: Int) { services(cluster: "${cluster}", first: $first) { totalCount stale observedAt
        pageInfo { hasNextPage endCursor } edges { cursor node { id name clusterId stack labels { key value } mode replicas
        image ports { target published protocol mode } updateStatus { state startedAt completedAt message } desiredTasks
        runningTasks canRollBack version createdAt updatedAt stale usage { tasks memoryUsedBytes }
        tasks { id nodeId slot image state desiredState message error exitCode outOfMemory createdAt updatedAt } } } } ${beside} }`,
  },
  {
    name: 'filters, aliases and fragments',
    variables: ['with'],
    of: (beside) =>
      `query($with: Boolean = false) {
        shop: services(cluster: "${cluster}", filter: { label: { key: "com.docker.stack.namespace", value: "shop" } }) {
          edges { node { ...Row labels @include(if: $with) { value } } } }
        rest: services(cluster: "${cluster}", filter: { name: "S", mode: [REPLICATED] }, allowStale: $with) { totalCount }
        ${beside}
      }
      fragment Row on Service { key: id name ... on Service @skip(if: $with) { stack runningTasks } }`,
  },
];
