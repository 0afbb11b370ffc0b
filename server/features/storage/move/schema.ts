// The GraphQL schema for moving a service with its data.
import './schema/mutations.ts';
import './schema/service-move.ts';
