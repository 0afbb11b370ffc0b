// The GraphQL schema for the replacement of a host.
import './schema/mutations.ts';
