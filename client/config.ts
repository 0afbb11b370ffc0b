// Configuration for other GraphQL tools: the caches of Apollo Client, urql and Relay, and generators of types.
export { createApolloCacheConfig } from './cache/apollo.ts';
export { createGraphcacheConfig } from './cache/graphcache.ts';
export { createRelayConfig } from './cache/relay.ts';

/** The `scalars` option of GraphQL Code Generator, and `customScalarTypes` of the Relay compiler. */
export const scalars = { DateTime: 'string', JSON: 'unknown', NodeRef: 'string' } as const;
