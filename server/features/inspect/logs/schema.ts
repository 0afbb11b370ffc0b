// The GraphQL schema for logs.
import './schema/logs.ts';
import './schema/queries.ts';
import './schema/subscription.ts';
