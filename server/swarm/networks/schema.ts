// GraphQL schema of networks: the type, its queries and its mutations.
import './schema/network.ts';
import './schema/queries.ts';
import './schema/mutations.ts';
