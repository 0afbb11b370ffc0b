// GraphQL schema of join tokens. Their metadata is a field of Cluster.
import './schema/mutations.ts';
