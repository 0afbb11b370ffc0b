// The GraphQL schema for the rebuild of a lost cluster.
import './schema/mutations.ts';
