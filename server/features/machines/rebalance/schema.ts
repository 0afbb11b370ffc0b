// The GraphQL schema for rebalancing.
import './schema/mutations.ts';
